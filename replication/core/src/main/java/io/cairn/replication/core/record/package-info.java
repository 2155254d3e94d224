/**
 * Internal: the format of the log: a record is a group of operations, and has the same bytes in
 * memory, on disk and on the wire.
 */
@NullMarked
package io.cairn.replication.core.record;

import org.jspecify.annotations.NullMarked;
