package io.cairn.timing;

import java.util.Collection;

/**
 * A summary of several measurements of the same quantity. A quantile between two measurements is
 * interpolated.
 */
public record Spread(
    double min, double lowerQuartile, double median, double upperQuartile, double max) {
  /**
   * Summarises the measurements.
   *
   * @throws IllegalArgumentException if there are none
   */
  public static Spread of(Collection<? extends Number> values) {
    if (values.isEmpty()) {
      throw new IllegalArgumentException("no values");
    }
    double[] sorted = values.stream().mapToDouble(Number::doubleValue).sorted().toArray();
    return new Spread(
        sorted[0],
        quantile(sorted, 0.25),
        quantile(sorted, 0.5),
        quantile(sorted, 0.75),
        sorted[sorted.length - 1]);
  }

  private static double quantile(double[] sorted, double share) {
    double position = share * (sorted.length - 1);
    int below = (int) position;
    double weight = position - below;
    return weight == 0 ? sorted[below] : (1 - weight) * sorted[below] + weight * sorted[below + 1];
  }

  public double range() {
    return max - min;
  }
}
