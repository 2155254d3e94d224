/**
 * Internal: positions that say how far a reader has seen each range of keys. Sessions, write ids,
 * scanned ranges and cursors all use them. Clients run this code too.
 */
@NullMarked
package io.cairn.replication.core.position;

import org.jspecify.annotations.NullMarked;
