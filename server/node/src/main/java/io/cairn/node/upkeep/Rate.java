package io.cairn.node.upkeep;

/**
 * How fast a counter grows: a mean over about {@value #SECONDS} seconds, which smooths short peaks.
 *
 * @param count what was counted until the last measurement
 * @param nanos when that was, by {@link System#nanoTime}
 * @param perSecond the mean
 */
record Rate(long count, long nanos, double perSecond) {
  static final int SECONDS = 16;

  /** Before the first measurement. */
  static final Rate NONE = new Rate(-1, 0, 0);

  /**
   * Returns the rate after another measurement. The rate restarts at 0 if the counter was reset.
   */
  Rate next(long newCount, long nowNanos) {
    double seconds = (nowNanos - nanos) / 1e9;
    if (count < 0 || newCount < count || seconds <= 0) {
      return new Rate(newCount, nowNanos, 0);
    }
    double newest = (newCount - count) / seconds;
    double weight = Math.min(1, seconds / SECONDS);
    return new Rate(newCount, nowNanos, perSecond + weight * (newest - perSecond));
  }
}
