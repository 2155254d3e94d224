package io.cairn.node.metrics;

import io.cairn.node.flow.LimitCounts;
import io.cairn.replication.core.replica.Effect;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The metrics of one shard. Each stage of a write (queue, append, fsync, follower, apply, reply) is
 * timed once per group of operations, so the cost does not grow with their number.
 */
public final class ShardMetrics {
  private static final Duration[] LATENCIES = {
    Duration.ofNanos(10_000),
    Duration.ofNanos(25_000),
    Duration.ofNanos(50_000),
    Duration.ofNanos(100_000),
    Duration.ofNanos(250_000),
    Duration.ofNanos(500_000),
    Duration.ofMillis(1),
    Duration.ofNanos(2_500_000),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(100),
    Duration.ofMillis(500),
    Duration.ofSeconds(2)
  };

  private final boolean hasOwnHistograms;
  private final LimitCounts limits;
  private final Timer queue;
  private final Timer append;
  private final Timer sync;
  private final Timer follower;
  private final Timer apply;
  private final Timer reply;
  private final DistributionSummary groupOperations;
  private final DistributionSummary groupBytes;
  private final DistributionSummary groupRecords;
  private final Counter cutOff;
  private final Counter offersPlaced;
  private final Counter offersSuperseded;
  private final Counter offersOutOfReach;
  private final Counter elections;
  private final Counter isrProposals;
  private final Counter snapshotsSent;
  private final Counter snapshotsReceived;
  private final Counter expired;
  private final AtomicLong expiryLagMillis = new AtomicLong();

  /**
   * @param hasOwnHistograms false to share them with other such shards
   */
  ShardMetrics(MeterRegistry registry, LimitCounts limits, int shard, boolean hasOwnHistograms) {
    this.limits = limits;
    this.hasOwnHistograms = hasOwnHistograms;
    String number = Integer.toString(shard);
    String histograms = hasOwnHistograms ? number : "other";
    queue = stage(registry, histograms, "queue");
    append = stage(registry, histograms, "append");
    sync = stage(registry, histograms, "fsync");
    follower = stage(registry, histograms, "follower");
    apply = stage(registry, histograms, "apply");
    reply = stage(registry, histograms, "reply");
    cutOff =
        counter(
            registry,
            "cairn.cut.off.operations",
            "Operations truncated from this log because a new leader did not have them",
            number);
    offersPlaced = offered(registry, number, "placed");
    offersSuperseded = offered(registry, number, "superseded");
    offersOutOfReach = offered(registry, number, "out-of-reach");
    elections = counter(registry, "cairn.elections", "Times that this node became leader", number);
    isrProposals =
        counter(
            registry,
            "cairn.insync.proposals",
            "Changes of the in-sync replicas that this node proposed as leader",
            number);
    snapshotsSent =
        counter(registry, "cairn.snapshots.sent", "Snapshots sent to other nodes", number);
    snapshotsReceived =
        counter(
            registry,
            "cairn.snapshots.received",
            "Snapshots from other nodes that replaced the store",
            number);
    expired = counter(registry, "cairn.expired.keys", "Keys that have expired", number);
    Gauge.builder("cairn.expiry.lag", () -> expiryLagMillis.get() / 1000.0)
        .description("How long the keys that are being deleted now are past their expiry time")
        .tag("shard", number)
        .baseUnit("seconds")
        .register(registry);
    groupOperations =
        DistributionSummary.builder("cairn.group.operations")
            .description("Operations made durable by one fsync")
            .tag("shard", histograms)
            .serviceLevelObjectives(1, 4, 16, 64, 256, 1024, 4096)
            .register(registry);
    groupBytes =
        DistributionSummary.builder("cairn.group.bytes")
            .description("Bytes made durable by one fsync")
            .tag("shard", histograms)
            .baseUnit("bytes")
            .serviceLevelObjectives(1 << 10, 1 << 13, 1 << 16, 1 << 19, 1 << 22)
            .register(registry);
    groupRecords =
        DistributionSummary.builder("cairn.group.records")
            .description("Log records made durable by one fsync")
            .tag("shard", histograms)
            .serviceLevelObjectives(1, 2, 4, 8)
            .register(registry);
  }

  /** Returns the counts of the whole node. */
  public LimitCounts limits() {
    return limits;
  }

  boolean hasOwnHistograms() {
    return hasOwnHistograms;
  }

  private static Counter counter(
      MeterRegistry registry, String name, String meaning, String shard) {
    return Counter.builder(name).description(meaning).tag("shard", shard).register(registry);
  }

  private static Counter offered(MeterRegistry registry, String shard, String outcome) {
    return Counter.builder("cairn.cut.off.offered")
        .description("Writes truncated from this log and resubmitted to the new leader, by outcome")
        .tag("shard", shard)
        .tag("outcome", outcome)
        .register(registry);
  }

  private static Timer stage(MeterRegistry registry, String shard, String stage) {
    return Timer.builder("cairn.stage")
        .description("Time that a group of operations spends in a stage of the write path")
        .tag("shard", shard)
        .tag("stage", stage)
        .serviceLevelObjectives(LATENCIES)
        .register(registry);
  }

  /** Records how long the first proposal of a batch waited for the replica thread. */
  public void queued(long nanos) {
    queue.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void appended(long nanos) {
    append.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void synced(long nanos) {
    sync.record(nanos, TimeUnit.NANOSECONDS);
  }

  /** Records how long a group that was durable on the leader still waited for the followers. */
  public void replicated(long nanos) {
    follower.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void applied(long nanos) {
    apply.record(nanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Records the time from the replica's decision until the last answer of the batch is handed to
   * the network.
   */
  public void replied(long nanos) {
    reply.record(nanos, TimeUnit.NANOSECONDS);
  }

  public void cutOff(int operations) {
    cutOff.increment(operations);
  }

  /**
   * Counts the outcomes of operations that were truncated from this replica's log and then offered
   * to the new leader.
   */
  public void offered(Effect.OfferSettled settled) {
    offersPlaced.increment(settled.placed().size());
    offersSuperseded.increment(settled.superseded().size());
    offersOutOfReach.increment(settled.outOfReach().size());
  }

  public void elected() {
    elections.increment();
  }

  public void isrProposed() {
    isrProposals.increment();
  }

  public void snapshotSent() {
    snapshotsSent.increment();
  }

  public void snapshotReceived() {
    snapshotsReceived.increment();
  }

  /**
   * @param lateMillis how far expiry lags behind; 0 if no key is overdue
   */
  public void expired(int keys, long lateMillis) {
    expired.increment(keys);
    expiryLagMillis.set(lateMillis);
  }

  /** Records the size of the group of records that one fsync made durable. */
  public void group(int records, int operations, long bytes) {
    groupRecords.record(records);
    groupOperations.record(operations);
    groupBytes.record((double) bytes);
  }
}
