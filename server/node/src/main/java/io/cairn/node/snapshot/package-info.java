/**
 * Internal: copies of stores, for replicas that cannot catch up because the leader has trimmed its
 * log.
 *
 * <ol>
 *   <li>Such a replica stops. {@link io.cairn.node.snapshot.SnapshotFetcher} asks the leader for a
 *       copy of its store, or another in-sync replica.
 *   <li>On that node, {@link io.cairn.node.snapshot.SnapshotSource} makes the copy, keeps the log
 *       that follows it, and sends the files in chunks, on a connection that carries nothing else.
 *   <li>On the receiver, {@link io.cairn.node.snapshot.ReceivedSnapshot} writes them to the shard's
 *       folder. An interrupted copy continues where it stopped, also after a restart. {@link
 *       io.cairn.node.snapshot.CopyDiskSpace} deletes the old store first if the disk is too small
 *       for both.
 *   <li>When the copy is complete, the shard is reopened ({@code Shards.reopen}). First, {@code
 *       ReceivedSnapshot.install} replaces its log and store, also after a crash.
 *   <li>The replica joins the leader like any other, and gets the rest from the log.
 * </ol>
 */
@NullMarked
package io.cairn.node.snapshot;

import org.jspecify.annotations.NullMarked;
