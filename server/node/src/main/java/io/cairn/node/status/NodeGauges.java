package io.cairn.node.status;

import io.cairn.node.admin.NodeView;
import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.flow.Admission;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.Engines;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.upkeep.Upkeep;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.BackupStatus;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleBiFunction;

/** Registers the gauges: values that are read only when the metrics are requested. */
public final class NodeGauges {
  private final NodeMetrics metrics;

  public NodeGauges(NodeMetrics metrics) {
    this.metrics = metrics;
  }

  public void register(
      NodeView node, ClusterNode cluster, Shards shards, Upkeep upkeep, Admission admission) {
    metrics.gauge(
        "cairn.in.flight",
        "bytes",
        "Bytes of requests being served",
        admission,
        Admission::inFlightBytes);
    metrics.gauge(
        "cairn.unread",
        "bytes",
        "Bytes in flight that wait for a slow reader, and do not count against the limit",
        admission,
        Admission::unreadBytes);
    metrics.gauge(
        "cairn.problems",
        "",
        "Number of problems that cairn status reports for the node",
        node,
        n -> n.findProblems().all().size());
    metrics.gauge(
        "cairn.access.differs",
        "",
        "1 while the node's access file persistently differs from a quorum member's",
        cluster,
        c -> c.accessFiles().problems().isEmpty() ? 0 : 1);
    metrics.gauge(
        "cairn.disk.free",
        "bytes",
        "Free space on the disk of the data directory",
        upkeep,
        u -> u.usage().disk().freeBytes());
    metrics.gauge(
        "cairn.disk.size",
        "bytes",
        "Size of the disk of the data directory",
        upkeep,
        u -> u.usage().disk().totalBytes());
    metrics.gauge(
        "cairn.disk.sick",
        "",
        "1 while the disk is considered unhealthy because fsyncs or reads are too slow",
        upkeep,
        u -> u.disk().isSick() ? 1 : 0);
    backups(node);
    rowCache(shards.engines());
    shards.whenHeld(
        shard -> {
          offsets(shard);
          sizes(shard, upkeep);
          replicas(shard);
        });
  }

  private void rowCache(Engines engines) {
    metrics.counter(
        "cairn.row.cache.hits",
        "Reads served from the row cache",
        engines,
        e -> e.rowCacheStatistics().hits());
    metrics.counter(
        "cairn.row.cache.misses",
        "Reads that missed the row cache",
        engines,
        e -> e.rowCacheStatistics().misses());
    metrics.gauge(
        "cairn.row.cache.size",
        "bytes",
        "Memory that the row cache has taken so far",
        engines,
        e -> e.rowCacheStatistics().bytes());
  }

  private void backups(NodeView node) {
    metrics.gauge(
        "cairn.backup.age",
        "seconds",
        "Age of the latest restore point; NaN if the cluster knows of no backup",
        node,
        n -> ageSeconds(n.backupStatus()));
    metrics.gauge(
        "cairn.backup.overdue",
        "",
        "1 while the next restore point is overdue",
        node,
        n -> n.backupStatus().getLastCut().getOverdue() ? 1 : 0);
    metrics.gauge(
        "cairn.restores.unfinished",
        "",
        "Restores that are running, or were interrupted",
        node,
        n -> n.backupStatus().getUnfinishedRestoresCount());
  }

  private static double ageSeconds(BackupStatus status) {
    return status.hasLastCut() ? status.getLastCut().getAgeMillis() / 1_000.0 : Double.NaN;
  }

  private void offsets(Shard shard) {
    int number = shard.number();
    metrics.shardGauge(
        number,
        "cairn.log.start.offset",
        "",
        "The oldest offset that the log still has",
        shard,
        s -> s.log().startOffset());
    metrics.shardGauge(
        number,
        "cairn.log.end.offset",
        "",
        "The offset that the next operation will get",
        shard,
        s -> s.status().logEndOffset());
    metrics.shardGauge(
        number,
        "cairn.durable.offset",
        "",
        "Everything below this offset is on this node's disk",
        shard,
        s -> s.status().durableEndOffset());
    metrics.shardGauge(
        number,
        "cairn.high.watermark",
        "",
        "Everything below this offset is committed",
        shard,
        s -> s.status().highWatermark());
    metrics.shardGauge(
        number,
        "cairn.applied.offset",
        "",
        "Everything below this offset is in the store",
        shard,
        s -> s.status().appliedOffset());
    metrics.shardGauge(
        number,
        "cairn.flushed.offset",
        "",
        "Everything below this offset is in the store's files",
        shard,
        s -> s.status().flushedOffset());
    metrics.shardGauge(
        number,
        "cairn.epoch",
        "",
        "Epoch of the shard's leadership",
        shard,
        s -> s.status().epoch());
  }

  private void sizes(Shard shard, Upkeep upkeep) {
    int number = shard.number();
    metrics.shardGauge(
        number,
        "cairn.log.size",
        "bytes",
        "Bytes of the log on disk",
        shard,
        s -> s.log().sizeBytes());
    metrics.shardGauge(
        number,
        "cairn.store.size",
        "bytes",
        "Bytes of the store on disk",
        shard,
        s -> upkeep.disk().statistics(s).diskBytes());
    metrics.shardGauge(
        number,
        "cairn.store.memory",
        "bytes",
        "Bytes in the store's memtables",
        shard,
        s -> upkeep.disk().statistics(s).memoryBytes());
    metrics.shardGauge(
        number,
        "cairn.store.backlog",
        "",
        "Files waiting for compaction; backpressure starts at 8",
        shard,
        upkeep.disk()::backlog);
    metrics.shardGauge(
        number,
        "cairn.store.keys",
        "",
        "Estimated number of keys in the store",
        shard,
        s -> upkeep.estimatedKeys(number));
    metrics.shardGauge(
        number,
        "cairn.disk.stalled",
        "",
        "1 while an fsync of the log is taking longer than log.slow-sync",
        shard,
        s -> s.isDiskStalled() ? 1 : 0);
  }

  private void replicas(Shard shard) {
    int number = shard.number();
    metrics.shardGauge(
        number,
        "cairn.leads",
        "",
        "1 while this node leads the shard",
        shard,
        s -> s.status().leader() == s.nodeId() ? 1 : 0);
    metrics.shardGauge(
        number,
        "cairn.insync.replicas",
        "",
        "In-sync replicas of the shard, as far as this node knows",
        shard,
        s -> s.status().isr().size());
    metrics.shardGauge(
        number,
        "cairn.under.min.insync",
        "",
        "1 while this node leads the shard and too few replicas are in sync for STRONG writes",
        shard,
        s -> s.status().lacksInSync() ? 1 : 0);
    metrics.shardGauges(
        number,
        "cairn.follower.lag.operations",
        "On the leader: operations that the follower has not acknowledged",
        "follower",
        () -> perFollower(shard, NodeGauges::lagOperations));
    metrics.shardGauges(
        number,
        "cairn.follower.lag.seconds",
        "On the leader: how long the follower has been behind",
        "follower",
        () -> perFollower(shard, NodeGauges::lagSeconds));
  }

  private static Map<String, Double> perFollower(
      Shard shard, ToDoubleBiFunction<ReplicaStatus, ReplicaStatus.Follower> value) {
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
