package io.cairn.node.shard;

import java.util.concurrent.TimeUnit;

/**
 * The backoff before a failed store is reopened. The first attempt is made at once. The pause
 * doubles each time that an attempt fails, or the store fails again soon after it.
 */
final class ReopenBackoff {
  private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A store that works for this long after an attempt has recovered. */
  private static final long RECOVERED_NANOS = TimeUnit.SECONDS.toNanos(10);

  private long attemptedNanos;
  private long dueNanos;
  private long pauseNanos;

  ReopenBackoff(long nowNanos) {
    attemptedNanos = nowNanos - RECOVERED_NANOS;
  }

  void onFailure(long nowNanos) {
    pauseNanos =
        nowNanos - attemptedNanos >= RECOVERED_NANOS
            ? 0
            : Math.clamp(2 * pauseNanos, MIN_NANOS, MAX_NANOS);
    dueNanos = nowNanos + pauseNanos;
  }

  boolean isOver(long nowNanos) {
    return nowNanos - dueNanos >= 0;
  }

  void onAttemptEnded(long nowNanos) {
    attemptedNanos = nowNanos;
  }
}
