package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.Stage;
import io.cairn.node.trace.Stalls;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.concurrent.TimeUnit;

/**
 * Records the <i>stalls</i> of a replica: the periods in which it waits long for an fsync or for a
 * follower. A call that turns out slow looks them up to explain its time. The stalls are derived
 * from the offsets in the replica's status, each time that the replica has processed its events (a
 * <i>turn</i>) and at each tick (50 ms). It also feeds the metric of how long commits wait for
 * followers.
 *
 * <p>Used by the thread that runs the replica. Any thread may read {@link #disk} and {@link
 * #followers}.
 */
final class ReplicaStalls {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(Shards.TICK_MILLIS);

  /** An fsync counts as a stall from this duration on. */
  private static final long SLOW_SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * A stall that is still going on at a tick is recorded as ending this far in the future, so that
   * it covers the time until the next tick, even if that is late.
   */
  private static final long AHEAD_NANOS = 2 * TICK_NANOS;

  /**
   * A follower counts as stalled from this lag on. Under load, a healthy one is often one tick
   * behind.
   */
  private static final int STALLED_TICKS = 2;

  final Stalls disk = new Stalls(Stage.FSYNC);
  final Stalls followers = new Stalls(Stage.FOLLOWER);

  private final ReplicaStatus status;
  private final ShardMetrics metrics;

  /** Since when appended records have waited for the next fsync to end; 0 if all are durable. */
  private long syncingSinceNanos;

  /** The log's durable end at the last turn. */
  private long durableEndOffset;

  /**
   * Since when the records below {@link #replicatingOffset} have been durable on this leader but
   * not committed, so that they wait only for followers; 0 if no such wait is being timed.
   */
  private long replicatingSinceNanos;

  private long replicatingOffset;

  ReplicaStalls(ReplicaStatus status, ShardMetrics metrics) {
    this.status = status;
    this.metrics = metrics;
  }

  /** Called after the replica was stepped, and before its answers leave. */
  void onTurn(long nowNanos) {
    long durable = status.durableEndOffset();
    if (durable != durableEndOffset) {
      maybeNoteSync(nowNanos, nowNanos);
      durableEndOffset = durable;
      syncingSinceNanos = 0;
    }
    if (status.logEndOffset() == durable) {
      syncingSinceNanos = 0;
    } else if (syncingSinceNanos == 0) {
      syncingSinceNanos = nowNanos;
    }
    timeFollowers(nowNanos, durable);
  }

  /**
   * Times the wait from when records are durable here until they are committed. Only one wait is
   * timed at once, so the samples do not overlap, and add up to the time for which commits waited
   * for followers.
   */
  private void timeFollowers(long nowNanos, long durable) {
    boolean leads = status.role() == ReplicaStatus.Role.LEADER;
    long committed = status.highWatermark();
    if (replicatingSinceNanos != 0 && (!leads || committed >= replicatingOffset)) {
      metrics.replicated(nowNanos - replicatingSinceNanos);
      replicatingSinceNanos = 0;
    }
    if (replicatingSinceNanos == 0 && leads && committed < durable) {
      replicatingSinceNanos = nowNanos;
      replicatingOffset = durable;
    }
  }

  /** Notes the stalls that still last, for the calls that time out meanwhile. */
  void onTick(long nowNanos) {
    maybeNoteSync(nowNanos, nowNanos + AHEAD_NANOS);
    ReplicaStatus.Follower slowest = null;
    for (ReplicaStatus.Follower follower : status.followers()) {
      if (follower.inSync() && (slowest == null || follower.lagTicks() > slowest.lagTicks())) {
        slowest = follower;
      }
    }
    if (slowest != null && slowest.lagTicks() >= STALLED_TICKS) {
      // The lag counts from the first tick after the follower has stopped.
      long sinceNanos = nowNanos - (slowest.lagTicks() + 1) * TICK_NANOS;
      followers.add(sinceNanos, nowNanos + AHEAD_NANOS, slowest.ackedOffset(), slowest.nodeId());
    }
  }

  private void maybeNoteSync(long nowNanos, long untilNanos) {
    if (syncingSinceNanos != 0 && nowNanos - syncingSinceNanos >= SLOW_SYNC_NANOS) {
      disk.add(syncingSinceNanos, untilNanos, durableEndOffset, Breakdown.NO_PEER);
    }
  }
}
