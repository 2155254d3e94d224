package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The position of a change feed in one shard. It means the same on every replica, because all of
 * them have the same committed log.
 *
 * @param epoch the epoch of the record before the offset; 0 at the start of the log
 * @param offset the feed has sent every change below this offset
 * @param copyFrom null if the feed has nothing left to copy. Otherwise the feed is still copying
 *     the store, and has copied the keys below this key.
 * @param isBehindDivision true if the shard was divided at the offset, and the feed has a separate
 *     position for the keys that moved to the new shard. False if that was not checked yet.
 */
public record FeedPosition(
    long epoch, long offset, @Nullable Key copyFrom, boolean isBehindDivision) {

  public FeedPosition(long epoch, long offset, @Nullable Key copyFrom) {
    this(epoch, offset, copyFrom, false);
  }

  /** Returns a copy of this position, marked as past the shard division at its offset. */
  public FeedPosition behindDivision() {
    return new FeedPosition(epoch, offset, copyFrom, true);
  }

  /**
   * Returns why a feed cannot continue from here, or null if it can.
   *
   * @param history the epochs of the replica's log
   * @param highWatermark the replica's high watermark, read before the history
   */
  @Nullable Obstacle obstacleOrNull(List<EpochStart> history, long highWatermark) {
    if (!history.isEmpty() && offset < history.get(0).startOffset()) {
      return Obstacle.TRIMMED;
    }
    if (offset > highWatermark) {
      // Epochs never decrease in the log. If a newer epoch is committed below the offset, the
      // feed's
      // last change was replaced. Uncommitted records prove nothing.
      boolean replaced = EpochHistory.epochBefore(history, highWatermark) > epoch;
      return replaced ? Obstacle.DIVERGED : Obstacle.AHEAD;
    }
    return EpochHistory.epochBefore(history, offset) == epoch ? null : Obstacle.DIVERGED;
  }

  /** Why a replica cannot continue a feed. */
  public enum Obstacle {
    /** The replica does not know yet that the feed's last change is committed. */
    AHEAD,
    /** The log no longer has the next change. */
    TRIMMED,
    /** The feed has changes that were lost when an operator forced a leader. */
    DIVERGED,
    /**
     * The shard was divided at this position, and some of the keys belong to another shard from
     * here on.
     */
    DIVIDED,
    /**
     * Another shard that held some of the feed's keys was merged into this shard at this position.
     * The feed must first finish the log of that shard, and then continues here.
     */
    MERGED
  }
}
