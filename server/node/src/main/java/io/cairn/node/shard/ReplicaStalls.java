package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.trace.Breakdown;
import io.cairn.node.trace.Stage;
import io.cairn.node.trace.Stalls;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.concurrent.TimeUnit;

/**
 * Notes when a replica waits long for its disk or for a follower, by watching its status. Used by
 * the thread that runs the replica, except for the stalls, which any thread reads.
 */
final class ReplicaStalls {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(Shards.TICK_MILLIS);
  private static final long SLOW_SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A stall that a tick finds counts as lasting until the next tick, which may be late. */
  private static final long AHEAD_NANOS = 2 * TICK_NANOS;

  /** Under load, a healthy follower is often one tick behind. */
  private static final int STALLED_TICKS = 2;

  final Stalls disk = new Stalls(Stage.FSYNC);
  final Stalls followers = new Stalls(Stage.FOLLOWER);

  private final ReplicaStatus status;
  private final ShardMetrics metrics;

  /** Since when the log has had more than its durable end; 0 if it has not. */
  private long syncingSinceNanos;

  private long durableEndOffset;

  /** Since when the group that ends at {@link #replicatingOffset} has lacked only followers. */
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

  /** Times one group at a time, so the sum is the time for which commits waited for followers. */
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
    ReplicaStatus.Follower last = null;
    for (ReplicaStatus.Follower follower : status.followers()) {
      if (follower.inSync() && (last == null || follower.lagTicks() > last.lagTicks())) {
        last = follower;
      }
    }
    if (last != null && last.lagTicks() >= STALLED_TICKS) {
      // The lag counts from the first tick after the follower has stopped.
      long sinceNanos = nowNanos - (last.lagTicks() + 1) * TICK_NANOS;
      followers.add(sinceNanos, nowNanos + AHEAD_NANOS, last.ackedOffset(), last.nodeId());
    }
  }

  private void maybeNoteSync(long nowNanos, long untilNanos) {
    if (syncingSinceNanos != 0 && nowNanos - syncingSinceNanos >= SLOW_SYNC_NANOS) {
      disk.add(syncingSinceNanos, untilNanos, durableEndOffset, Breakdown.NO_PEER);
    }
  }
}
