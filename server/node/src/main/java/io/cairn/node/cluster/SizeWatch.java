package io.cairn.node.cluster;

import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.upkeep.Upkeep;
import io.cairn.replication.core.cluster.Usage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes the division of shards that this node leads and that have grown too large, one at a
 * time. Used by the thread that measures them.
 */
final class SizeWatch {
  private static final Logger LOG = LoggerFactory.getLogger(SizeWatch.class);

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Shards shards;
  private final Upkeep upkeep;
  private final BiConsumer<Integer, MetadataChange> proposals;
  private long lastNanos = System.nanoTime();

  /**
   * @param proposals proposes a change for a shard
   */
  SizeWatch(Shards shards, Upkeep upkeep, BiConsumer<Integer, MetadataChange> proposals) {
    this.shards = shards;
    this.upkeep = upkeep;
    this.proposals = proposals;
  }

  void check() {
    long now = System.nanoTime();
    if (now - lastNanos < PERIOD_NANOS || upkeep.isFull()) {
      return;
    }
    lastNanos = now;
    Usage usage = upkeep.usage();
    ClusterMetadata metadata = shards.table().metadata();
    List<ShardMetadata> led =
        metadata.shards().values().stream()
            .filter(agreed -> isLed(shards.openOrNull(agreed.shard())))
            .toList();
    if (led.stream().anyMatch(agreed -> agreed.keys().splitAt() != null)) {
      return;
    }
    led.stream()
        .filter(agreed -> agreed.pending() == null && isLarge(metadata, agreed, usage))
        .max(Comparator.comparing(agreed -> bytes(usage, agreed)))
        .ifPresent(agreed -> divide(metadata, agreed, bytes(usage, agreed)));
  }

  private static boolean isLed(@Nullable Shard shard) {
    return shard != null && shard.status().role() == ReplicaStatus.Role.LEADER;
  }

  private static long bytes(Usage usage, ShardMetadata agreed) {
    return usage.shard(agreed.shard()).bytes();
  }

  private static boolean isLarge(ClusterMetadata metadata, ShardMetadata agreed, Usage usage) {
    long splitBytes = (long) metadata.settings().get(ClusterSetting.SPLIT_SIZE) << 20;
    return usage.disk().isTooLarge(agreed.shard(), bytes(usage, agreed), splitBytes);
  }

  private void divide(ClusterMetadata metadata, ShardMetadata agreed, long bytes) {
    Shard shard = shards.openOrNull(agreed.shard());
    try {
      byte[] middle =
          shard == null ? null : shard.store().middleOrNull(Shards.rangeOf(metadata, agreed));
      if (middle != null) {
        LOG.info("Shard {} has {} MiB, and is to be divided", agreed.shard(), bytes >> 20);
        proposals.accept(agreed.shard(), new SplitChange.PlanSplit(agreed.shard(), Key.of(middle)));
      }
    } catch (StoreClosedException | StoreException failed) {
      LOG.info("Shard {} is not divided now: {}", agreed.shard(), failed.getMessage());
    }
  }
}
