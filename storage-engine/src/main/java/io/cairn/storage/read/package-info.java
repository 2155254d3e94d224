/**
 * Internal: reads of an open store: gets through the row cache, cursors on snapshots, and the
 * ranges of tombstones that cursors skip.
 */
@NullMarked
package io.cairn.storage.read;

import org.jspecify.annotations.NullMarked;
