package io.cairn.node.snapshot;

import io.cairn.node.shard.Shards;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Removes the keys that a split has given to another shard before a shard is copied. On the source,
 * both parts share their files. A receiver would need the whole space for each part, and more space
 * to drop the other part's keys. Only one thread at a time may call {@link #maybeDrop}.
 */
final class SplitLeftovers {
  /**
   * Leftovers that are smaller than the shard's own data divided by this number are not worth a
   * compaction.
   */
  private static final int MIN_PART = 8;

  private static final long NO_SPLIT = -1;

  private final Supplier<ClusterMetadata> metadata;
  private final LongSupplier freeBytes;

  /** By shard, the offset of the last split whose remains were dropped. */
  private final Map<Integer, Long> dropped = new HashMap<>();

  SplitLeftovers(Supplier<ClusterMetadata> metadata, LongSupplier freeBytes) {
    this.metadata = metadata;
    this.freeBytes = freeBytes;
  }

  /**
   * Compacts the remains away. Tries once for each split, so that a store which cannot do it is
   * still copied.
   */
  void maybeDrop(int shard, KeyValueStore store) {
    long split = lastSplitBefore(shard, store.appliedOffset());
    ClusterMetadata now = metadata.get();
    ShardMetadata agreed = now.shards().get(shard);
    if (agreed == null || split == dropped.getOrDefault(shard, NO_SPLIT)) {
      return;
    }
    dropped.put(shard, split);
    ScanRange own = Shards.rangeOf(now, agreed);
    long ownBytes = store.bytesIn(own);
    if (store.bytesIn(ScanRange.all()) - ownBytes > ownBytes / MIN_PART) {
      store.reclaimOutside(own, freeBytes.getAsLong() / 2);
    }
  }

  /** True if a store has dropped keys for a split between these two applied offsets. */
  boolean isSplitBetween(int shard, long earlierOffset, long laterOffset) {
    return lastSplitBefore(shard, laterOffset) >= earlierOffset;
  }

  /** Returns the offset of the last split that has made or divided the shard. */
  private long lastSplitBefore(int shard, long appliedOffset) {
    long last = NO_SPLIT;
    for (ShardMetadata part : metadata.get().shards().values()) {
      Origin origin = part.keys().origin();
      if (origin != null
          && (part.shard() == shard || origin.shard() == shard)
          && origin.endOffset() < appliedOffset) {
        last = Math.max(last, origin.endOffset());
      }
    }
    return last;
  }
}
