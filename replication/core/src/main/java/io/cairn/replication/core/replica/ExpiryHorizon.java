package io.cairn.replication.core.replica;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Finds the time up to which reads treat keys as expired, without waiting for the {@link
 * ExpirySweep}. A clock alone cannot tell, because a key's renewal may not have reached this
 * replica. So a time counts only once the replica has all writes that were accepted before it.
 */
final class ExpiryHorizon {
  /** A sweep that keeps up has deleted a key by then, so that reads have no extra work. */
  private static final long GRACE_MILLIS = 500;

  /** Limits the number of candidate times for a shard that commits nothing. */
  private static final int MAX_CANDIDATES = 32;

  private final ReplicaStatus status;
  private final ShardClock clock;
  private final Deque<ReplicaStatus.Due> candidates = new ArrayDeque<>();
  private final int nodeId;
  private long epoch;

  ExpiryHorizon(int nodeId, ReplicaStatus status, ShardClock clock) {
    this.nodeId = nodeId;
    this.status = status;
    this.clock = clock;
  }

  /**
   * @param acceptedEndOffset the end of the log and of the writes that are on their way into it
   * @param isWritable false if no key can be deleted now; reads then show what is there
   */
  void onTick(long nowNanos, long acceptedEndOffset, boolean isWritable) {
    // Nothing is committed without an in-sync replica. Any other knows only how old its data is.
    boolean isCurrent = status.isr().contains(nodeId) && !status.isIsolated();
    boolean isKnown =
        isWritable && !clock.isGuess() && (isCurrent || status.isFresh(Long.MAX_VALUE, nowNanos));
    if (!isKnown || epoch != status.epoch()) {
      epoch = status.epoch();
      candidates.clear();
      status.overdue = ReplicaStatus.NOTHING_OVERDUE;
    }
    if (isKnown && candidates.size() < MAX_CANDIDATES) {
      long millis = clock.at(isCurrent ? nowNanos : status.freshSinceNanos(nowNanos));
      if (candidates.isEmpty() && status.overdue().millis() == 0) {
        // Takes effect immediately, so that a new leader does not show long-expired keys at first.
        candidates.add(new ReplicaStatus.Due(epoch, millis - GRACE_MILLIS, acceptedEndOffset));
      }
      candidates.add(new ReplicaStatus.Due(epoch, millis, acceptedEndOffset));
    }
    while (!candidates.isEmpty()
        && candidates.getFirst().millis() <= clock.atTick() - GRACE_MILLIS
        && candidates.getFirst().endOffset() <= status.highWatermark()) {
      status.overdue = candidates.removeFirst();
    }
  }
}
