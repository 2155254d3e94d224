/** Internal: reads the data directories of stopped nodes, and changes nothing in them. */
@NullMarked
package io.cairn.backup.stopped;

import org.jspecify.annotations.NullMarked;
