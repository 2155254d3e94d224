package io.cairn.replication.core.metadata;

import io.cairn.replication.core.record.KeySelection;
import org.jspecify.annotations.Nullable;

/**
 * A shard that is gone. A neighbour has its keys now.
 *
 * @param shard its number, which no other shard gets
 * @param keys the keys that it had
 * @param origin where it was split from another shard, or null; see {@link ShardKeys}
 * @param lastEpoch the epoch of the last record of its log
 * @param endOffset the end of its log
 * @param into the neighbour
 * @param sinceEpoch the first epoch in which the neighbour owns the keys
 */
public record MergedShard(
    int shard,
    KeySelection.Range keys,
    ShardKeys.@Nullable Origin origin,
    long lastEpoch,
    long endOffset,
    int into,
    long sinceEpoch) {}
