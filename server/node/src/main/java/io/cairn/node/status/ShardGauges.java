package io.cairn.node.status;

import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleBiFunction;

/** Registers the gauges of one shard. */
record ShardGauges(NodeMetrics metrics, PeriodicTasks upkeep, Shard shard) {

  void register() {
    offsets();
    sizes();
    replicas();
  }

  private void offsets() {
    gauge(
        "cairn.log.start.offset",
        "The oldest offset that the log still has",
        () -> shard.log().startOffset());
    gauge(
        "cairn.log.end.offset",
        "The offset that the next operation will get",
        () -> shard.status().logEndOffset());
    gauge(
        "cairn.durable.offset",
        "Everything below this offset is on this node's disk",
        () -> shard.status().durableEndOffset());
    gauge(
        "cairn.high.watermark",
        "Everything below this offset is committed",
        () -> shard.status().highWatermark());
    gauge(
        "cairn.applied.offset",
        "Everything below this offset is in the store",
        () -> shard.status().appliedOffset());
    gauge(
        "cairn.flushed.offset",
        "Everything below this offset is in the store's files",
        () -> shard.status().flushedOffset());
    gauge("cairn.epoch", "Epoch of the shard's leadership", () -> shard.status().epoch());
  }

  private void sizes() {
    bytes("cairn.log.size", "Bytes of the log on disk", () -> shard.log().sizeBytes());
    bytes(
        "cairn.store.size",
        "Bytes of the store on disk",
        () -> upkeep.disk().statistics(shard).diskBytes());
    bytes(
        "cairn.store.memory",
        "Bytes in the store's memtables",
        () -> upkeep.disk().statistics(shard).memoryBytes());
    gauge(
        "cairn.store.backlog",
        "Files waiting for compaction; backpressure starts at 8",
        () -> upkeep.disk().backlog(shard));
    gauge(
        "cairn.store.keys",
        "Estimated number of keys in the store",
        () -> upkeep.estimatedKeys(shard.number()));
    gauge(
        "cairn.disk.stalled",
        "1 while an fsync of the log is taking longer than log.slow-sync",
        () -> shard.isDiskStalled() ? 1 : 0);
  }

  private void replicas() {
    gauge(
        "cairn.leads",
        "1 while this node leads the shard",
        () -> shard.status().leader() == shard.nodeId() ? 1 : 0);
    gauge(
        "cairn.insync.replicas",
        "In-sync replicas of the shard, as far as this node knows",
        () -> shard.status().isr().size());
    gauge(
        "cairn.under.min.insync",
        "1 while this node leads the shard and too few replicas are in sync for STRONG writes",
        () -> shard.status().lacksInSync() ? 1 : 0);
    metrics.shardGauges(
        shard.number(),
        "cairn.follower.lag.operations",
        "On the leader: operations that the follower has not acknowledged",
        "follower",
        () -> perFollower(ShardGauges::lagOperations));
    metrics.shardGauges(
        shard.number(),
        "cairn.follower.lag.seconds",
        "On the leader: how long the follower has been behind",
        "follower",
        () -> perFollower(ShardGauges::lagSeconds));
  }

  private void gauge(String name, String meaning, DoubleSupplier value) {
    metrics.shardGauge(shard.number(), name, "", meaning, value);
  }

  private void bytes(String name, String meaning, DoubleSupplier value) {
    metrics.shardGauge(shard.number(), name, "bytes", meaning, value);
  }

  private Map<String, Double> perFollower(
      ToDoubleBiFunction<ReplicaStatus, ReplicaStatus.Follower> value) {
    Map<String, Double> values = new TreeMap<>();
    ReplicaStatus status = shard.status();
    for (ReplicaStatus.Follower follower : status.followers()) {
      values.put(Integer.toString(follower.nodeId()), value.applyAsDouble(status, follower));
    }
    return values;
  }

  private static double lagOperations(ReplicaStatus status, ReplicaStatus.Follower follower) {
    return Math.max(0, status.logEndOffset() - follower.ackedOffset());
  }

  private static double lagSeconds(ReplicaStatus status, ReplicaStatus.Follower follower) {
    return lagOperations(status, follower) == 0
        ? 0
        : follower.lagTicks() * Shards.TICK_MILLIS / 1_000.0;
  }
}
