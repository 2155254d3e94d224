/** Internal: copies data that a node cannot open as it is into a new data directory. */
@NullMarked
package io.cairn.backup.migration;

import org.jspecify.annotations.NullMarked;
