package io.cairn.node.kv.expiry;

import java.util.concurrent.TimeUnit;

/**
 * Limits the rate at which a shard acknowledges puts with a time to live while its expiry sweep is
 * behind: to half the rate at which the sweep handles keys. The backlog then shrinks however fast
 * the writers are, and slower writers notice nothing. Not thread-safe.
 */
final class SweepRate {
  static final long LATE_MILLIS = 500;
  static final double NO_LIMIT = 0;

  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private boolean isLate;
  private long sinceNanos;
  private long handled;
  private double putsPerSecond = NO_LIMIT;

  /**
   * Returns the puts that may be confirmed in a second, or {@link #NO_LIMIT}.
   *
   * @param deadlines handled since the last call
   */
  double onSwept(int deadlines, long lateMillis, long nowNanos) {
    handled += deadlines;
    boolean wasLate = isLate;
    isLate = lateMillis > LATE_MILLIS;
    if (!isLate || !wasLate) {
      putsPerSecond = NO_LIMIT;
    } else if (deadlines > 0 && nowNanos - sinceNanos >= WINDOW_NANOS) {
      putsPerSecond = handled * 1e9 / (nowNanos - sinceNanos) / 2;
    } else {
      return putsPerSecond;
    }
    handled = 0;
    sinceNanos = nowNanos;
    return putsPerSecond;
  }
}
