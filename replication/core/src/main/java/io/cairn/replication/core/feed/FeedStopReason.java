package io.cairn.replication.core.feed;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.position.Bound;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reason why a replica cannot continue a change feed. */
public enum FeedStopReason {
  /** The replica does not know yet that the feed's last change is committed. */
  AHEAD,
  /** The log no longer has the next change. */
  TRIMMED,
  /** The feed has changes that were lost by a forced leader or a restored backup. */
  DIVERGED,
  /** Some of the feed's keys belong to another shard from here on. */
  SPLIT,
  /**
   * The shard takes over watched keys here. The feed must first finish the log of the shard that
   * had them.
   */
  MERGED;

  /**
   * Returns why a feed cannot continue from a bound, as far as the epochs tell; null if it can.
   *
   * @param history the epochs of the replica's log
   * @param highWatermark the replica's high watermark, read before the history
   */
  static @Nullable FeedStopReason atOrNull(
      Bound bound, List<EpochStart> history, long highWatermark) {
    if (!history.isEmpty() && bound.offset() < history.getFirst().startOffset()) {
      return TRIMMED;
    }
    if (bound.offset() > highWatermark) {
      // Epochs never decrease in the log. If a newer epoch is committed below the offset, the
      // feed's last change was replaced. Uncommitted records prove nothing.
      return EpochHistory.epochBefore(history, highWatermark) > bound.epoch() ? DIVERGED : AHEAD;
    }
    return EpochHistory.epochBefore(history, bound.offset()) == bound.epoch() ? null : DIVERGED;
  }
}
