/**
 * Internal: reads metadata that only old releases wrote. It stays for as long as their data must
 * open.
 *
 * <ul>
 *   <li>Release 0.1 is older than the feature levels. {@link
 *       io.cairn.replication.metadata.legacy.FirstRules} judges the changes that it left in the
 *       Raft log, and {@link io.cairn.replication.metadata.legacy.HashedShards} reads its hashed
 *       shards.
 *   <li>A Raft log may have the changes {@code SET_MIN_INSYNC_REPLICAS} and {@code SET_READ_LEASE}
 *       of release 0.1. {@code ChangeMessages} decodes them along with today's.
 *   <li>The rules that depend on the feature level are listed in {@code
 *       io.cairn.replication.core.legacy}.
 * </ul>
 */
@NullMarked
package io.cairn.replication.metadata.legacy;

import org.jspecify.annotations.NullMarked;
