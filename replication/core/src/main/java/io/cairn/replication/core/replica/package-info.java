/**
 * Internal: one replica of a shard as a single-threaded state machine ({@link
 * io.cairn.replication.core.replica.Replica}). Time and the results of IO come in as inputs, and
 * effects say what to do.
 *
 * <p>A node uses the public classes. The others are the parts of a replica:
 *
 * <ul>
 *   <li>Always: {@code LogState}, {@code TruncatedWrites}, {@code LeasePromises}, and {@code
 *       Recovery} at the start.
 *   <li>While it follows: {@code Follower}.
 *   <li>While it leads: {@code Leader} with {@code LeaderWrites}, {@code LeaderReads}, {@code
 *       Followers}, {@code InSyncReplicas}, {@code IncomingOffer}, {@code KeyHandoff} and {@code
 *       IncomingCopy}.
 * </ul>
 */
@NullMarked
package io.cairn.replication.core.replica;

import org.jspecify.annotations.NullMarked;
