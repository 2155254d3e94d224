@NullMarked
package io.cairn.backup.legacy;

import org.jspecify.annotations.NullMarked;
