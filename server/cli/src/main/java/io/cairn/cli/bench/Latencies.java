package io.cairn.cli.bench;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Latency histogram from 1 us to 2 days with 3 significant digits. Always uses about 250 KB. Not
 * thread-safe.
 */
final class Latencies {

  private static final long SMALLEST_NANOS = 1_000;
  private static final long LARGEST_NANOS = TimeUnit.DAYS.toNanos(2);

  private final Histogram histogram = new Histogram(SMALLEST_NANOS, LARGEST_NANOS, 3);

  void record(long nanos) {
    histogram.recordValue(Math.max(0, Math.min(nanos, LARGEST_NANOS)));
  }

  void add(Latencies others) {
    histogram.add(others.histogram);
  }

  long count() {
    return histogram.getTotalCount();
  }

  /** Returns the mean; 0 if nothing was recorded. */
  long meanNanos() {
    return count() == 0 ? 0 : Math.round(histogram.getMean());
  }

  /**
   * Returns a percentile; 0 if nothing was recorded.
   *
   * @param percent from 0 to 100
   */
  long percentileNanos(double percent) {
    return count() == 0 ? 0 : histogram.getValueAtPercentile(percent);
  }

  /** Returns the maximum; 0 if nothing was recorded. */
  long maxNanos() {
    return count() == 0 ? 0 : histogram.getMaxValue();
  }
}
