/**
 * Internal: the interface to a replica's log ({@link io.cairn.replication.core.log.ReplicaLog}),
 * and data structures about its records that do not know the protocol.
 */
@NullMarked
package io.cairn.replication.core.log;

import org.jspecify.annotations.NullMarked;
