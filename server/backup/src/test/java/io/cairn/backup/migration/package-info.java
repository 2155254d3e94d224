@NullMarked
package io.cairn.backup.migration;

import org.jspecify.annotations.NullMarked;
