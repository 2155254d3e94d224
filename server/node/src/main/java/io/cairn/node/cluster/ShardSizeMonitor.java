package io.cairn.node.cluster;

import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.placement.SplitPlanner;
import io.cairn.replication.core.record.Key;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes a split of the shards that {@link SplitPlanner} finds too large, and reports those that
 * lack the disk space for it. Used only by the thread that measures the shards' sizes, which calls
 * {@link #check} after each measurement.
 */
final class ShardSizeMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ShardSizeMonitor.class);

  /** The shortest time between two checks. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final int nodeId;
  private final Shards shards;
  private final PeriodicTasks upkeep;
  private final BiConsumer<Integer, MetadataChange> proposals;
  private volatile List<String> problems = List.of();
  private long lastNanos = System.nanoTime();

  /**
   * @param proposals proposes a change for a shard
   */
  ShardSizeMonitor(
      int nodeId,
      Shards shards,
      PeriodicTasks upkeep,
      BiConsumer<Integer, MetadataChange> proposals) {
    this.nodeId = nodeId;
    this.shards = shards;
    this.upkeep = upkeep;
    this.proposals = proposals;
  }

  void check() {
    long now = System.nanoTime();
    if (now - lastNanos < PERIOD_NANOS) {
      return;
    }
    lastNanos = now;
    NodeUsage usage = upkeep.usage();
    ClusterMetadata metadata = shards.table().metadata();
    SplitPlanner splits = new SplitPlanner(metadata, nodeId, usage.disk(), gatheredBytes());
    ToLongFunction<ShardMetadata> bytes = agreed -> usage.shard(agreed.shard()).bytes();
    long owedBytes = owedBytes(usage);
    problems = Stream.ofNullable(splits.problemOrNull(bytes, owedBytes)).toList();
    ShardMetadata large = splits.nextOrNull(bytes, owedBytes);
    if (large != null && !upkeep.isFull()) {
      divide(metadata, large, bytes.applyAsLong(large));
    }
  }

  /**
   * Returns a sentence about the largest shard that is due for a split but lacks the disk space, if
   * there is one ({@link SplitPlanner#problemOrNull}). May be called from any thread.
   */
  List<String> problems() {
    return problems;
  }

  /**
   * Returns, by shard, the size of the overwritten values that its store keeps between compactions.
   * They do not make a shard due for a split, because only live data does.
   */
  private Map<Integer, Long> gatheredBytes() {
    Map<Integer, Long> bytes = new HashMap<>();
    for (Shard shard : shards.held()) {
      try {
        bytes.put(shard.number(), shard.store().gatheredBytes());
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("Shard {} is not measured: {}", shard.number(), failed.getMessage());
      }
    }
    return bytes;
  }

  /**
   * Estimates the disk space that earlier splits have yet to take. Both parts of a split share the
   * old files at first, and each marks the other's keys as deleted ({@code clearedBytes}). To get
   * rid of those keys, a store may have to rewrite its own into new files. The estimate for a store
   * is the smaller of its size and its cleared bytes, so it is 0 once those keys are gone.
   */
  private long owedBytes(NodeUsage usage) {
    long bytes = 0;
    for (Shard shard : shards.held()) {
      KeyValueStore store = shard.storeOrNull();
      if (store != null) {
        bytes += Math.min(usage.shard(shard.number()).bytes(), store.clearedBytes());
      }
    }
    return bytes;
  }

  /**
   * Proposes to split a shard at its middle key.
   *
   * @param agreed the shard as the metadata describes it
   */
  private void divide(ClusterMetadata metadata, ShardMetadata agreed, long bytes) {
    Shard shard = shards.openOrNull(agreed.shard());
    try {
      byte[] middle =
          shard == null ? null : shard.store().middleOrNull(Shards.rangeOf(metadata, agreed));
      // Another replica may have proposed the same meanwhile.
      if (middle != null && agreed.equals(shards.table().metadata().shards().get(agreed.shard()))) {
        LOG.info("Shard {} has {} MiB, and is to be divided", agreed.shard(), bytes >> 20);
        proposals.accept(agreed.shard(), new SplitChange.PlanSplit(agreed.shard(), Key.of(middle)));
      }
    } catch (StoreClosedException | StoreException failed) {
      LOG.info("Shard {} is not divided now: {}", agreed.shard(), failed.getMessage());
    }
  }
}
