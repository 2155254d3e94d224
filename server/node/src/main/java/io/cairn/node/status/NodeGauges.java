package io.cairn.node.status;

import io.cairn.node.flow.Admission;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.shard.Engines;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.v1.AsideReason;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.LinkState;
import io.cairn.v1.NodeLink;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** Registers the node's gauges: values that are read only when the metrics are requested. */
public record NodeGauges(NodeMetrics metrics, NodeView node) {

  public void register(Admission admission) {
    bytes("cairn.in.flight", "Bytes of requests being served", admission::inFlightBytes);
    bytes(
        "cairn.unread",
        "Bytes in flight that wait for a slow reader, and do not count against the limit",
        admission::unreadBytes);
    gauge(
        "cairn.node.id",
        "The node's number, which other nodes use in the labels peer and follower",
        () -> node.identity().nodeId());
    gauge(
        "cairn.serving",
        "1 while the node can serve calls, as /servez reports",
        () -> node.healthReporter().servingProblems().isEmpty() ? 1 : 0);
    gauge(
        "cairn.problems",
        "Number of problems that cairn status reports for the node",
        () -> node.findProblems().all().size());
    gauge(
        "cairn.access.differs",
        "1 while the node's access file persistently differs from a quorum member's",
        () -> node.cluster().accessFiles().problems().isEmpty() ? 0 : 1);
    disk(node.upkeep());
    backups();
    rowCache(node.shards().engines());
    links();
    node.shards().whenHeld(shard -> new ShardGauges(metrics, node.upkeep(), shard).register());
  }

  private void disk(PeriodicTasks upkeep) {
    bytes(
        "cairn.disk.free",
        "Free space on the disk of the data directory",
        () -> upkeep.usage().disk().freeBytes());
    bytes(
        "cairn.disk.size",
        "Size of the disk of the data directory",
        () -> upkeep.usage().disk().totalBytes());
    gauge(
        "cairn.disk.sick",
        "1 while the disk is considered unhealthy because fsyncs or reads are too slow",
        () -> upkeep.disk().isSick() ? 1 : 0);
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
    bytes(
        "cairn.row.cache.size",
        "Memory that the row cache has taken so far",
        () -> engines.rowCacheStatistics().bytes());
  }

  private void backups() {
    metrics.gauge(
        "cairn.backup.age",
        "seconds",
        "Age of the latest restore point; NaN if the cluster knows of no backup",
        () -> ageSeconds(node.backupStatus()));
    gauge(
        "cairn.backup.overdue",
        "1 while the next restore point is overdue",
        () -> node.backupStatus().getLastCut().getOverdue() ? 1 : 0);
    gauge(
        "cairn.restores.unfinished",
        "Restores that are running, or were interrupted",
        () -> node.backupStatus().getUnfinishedRestoresCount());
  }

  private static double ageSeconds(BackupStatus status) {
    return status.hasLastCut() ? status.getLastCut().getAgeMillis() / 1_000.0 : Double.NaN;
  }

  private void links() {
    metrics.gauges(
        "cairn.standing.aside",
        "1 while this cause (broken_link, slow_link or sick_disk) makes the node stand aside wherever it can",
        "cause",
        this::perCause);
    metrics.gauges(
        "cairn.link.up",
        "1 while this node and the peer reach each other on all ports",
        "peer",
        () -> perPeer(link -> link.getState() == LinkState.LINK_STATE_UP ? 1 : 0));
    metrics.gauges(
        "cairn.link.round.trip.seconds",
        "Round trip to the peer; NaN if it is not measured",
        "peer",
        () -> perPeer(NodeGauges::roundTripSeconds));
    metrics.gauges(
        "cairn.link.losses",
        "Retransmitted probes and broken connections in the last 15 seconds",
        "peer",
        () -> perPeer(NodeLink::getLosses));
  }

  private Map<String, Double> perCause() {
    AsideReason reason = node.networkStatus().getAsideMap().get(node.identity().nodeId());
    return Map.of(
        "broken_link", reason == AsideReason.ASIDE_REASON_BROKEN_LINK ? 1.0 : 0.0,
        "slow_link", reason == AsideReason.ASIDE_REASON_SLOW_LINK ? 1.0 : 0.0,
        "sick_disk", reason == AsideReason.ASIDE_REASON_SICK_DISK ? 1.0 : 0.0);
  }

  private Map<String, Double> perPeer(ToDoubleFunction<NodeLink> value) {
    return node.networkStatus().getLinksList().stream()
        .collect(Collectors.toMap(link -> Integer.toString(link.getPeer()), value::applyAsDouble));
  }

  private static double roundTripSeconds(NodeLink link) {
    return link.getRoundTripMicros() == 0 ? Double.NaN : link.getRoundTripMicros() / 1e6;
  }

  private void gauge(String name, String meaning, DoubleSupplier value) {
    metrics.gauge(name, "", meaning, value);
  }

  private void bytes(String name, String meaning, DoubleSupplier value) {
    metrics.gauge(name, "bytes", meaning, value);
  }
}
