@NullMarked
package io.cairn.backup.year;

import org.jspecify.annotations.NullMarked;
