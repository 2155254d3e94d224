package io.cairn.rig.load;

import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Latency histogram from 1 us to 2 days with 3 significant digits. Always uses about 250 KB. Not
 * thread-safe.
 */
public final class Latencies {

  private static final long SMALLEST_NANOS = 1_000;
  private static final long LARGEST_NANOS = TimeUnit.DAYS.toNanos(2);

  private final Histogram histogram = new Histogram(SMALLEST_NANOS, LARGEST_NANOS, 3);

  public void record(long nanos) {
    histogram.recordValue(Math.clamp(nanos, 0, LARGEST_NANOS));
  }

  public void add(Latencies others) {
    histogram.add(others.histogram);
  }

  public long count() {
    return histogram.getTotalCount();
  }

  /** Returns the number of latencies that are longer than this. */
  public long countAbove(long nanos) {
    return count() - histogram.getCountBetweenValues(0, nanos);
  }

  /** Returns the mean; 0 if nothing was recorded. */
  public long meanNanos() {
    return count() == 0 ? 0 : Math.round(histogram.getMean());
  }

  /**
   * Returns a percentile; 0 if nothing was recorded.
   *
   * @param percent from 0 to 100
   */
  public long percentileNanos(double percent) {
    return count() == 0 ? 0 : histogram.getValueAtPercentile(percent);
  }

  /** Returns the maximum; 0 if nothing was recorded. */
  public long maxNanos() {
    return count() == 0 ? 0 : histogram.getMaxValue();
  }
}
