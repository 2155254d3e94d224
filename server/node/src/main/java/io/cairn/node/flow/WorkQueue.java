package io.cairn.node.flow;

import io.cairn.api.StandingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the calls that a backlog would serve too late: those whose deadline has passed, and those
 * that the rule of {@link StandingQueue} sheds. Not thread-safe.
 */
public final class WorkQueue extends StandingQueue {
  private final Limit limit;

  public WorkQueue(Limit limit) {
    this.limit = limit;
  }

  /**
   * Returns the limit that refuses a call; null if it may {@link #enter}.
   *
   * @param deadlineNanos {@link Long#MAX_VALUE} for a call that is never refused
   */
  public @Nullable Limit refusalOrNull(long size, long deadlineNanos, long nowNanos) {
    if (deadlineNanos == Long.MAX_VALUE) {
      return null;
    }
    long leftNanos = deadlineNanos - nowNanos;
    return leftNanos <= 0 ? Limit.DEADLINE : refuses(size, leftNanos, nowNanos) ? limit : null;
  }
}
