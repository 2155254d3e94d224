package io.cairn.compare.client;

import java.util.Locale;

/**
 * A client's results in one measurement window.
 *
 * @param operations number of operations answered in the window
 * @param p50Micros median latency in microseconds
 */
public record Measured(
    long operations,
    double seconds,
    double p50Micros,
    double p99Micros,
    double p999Micros,
    long failed) {

  /** Operations a second. */
  public double rate() {
    return operations / seconds;
  }

  /** Returns the same results for calls that each had so many operations. */
  Measured times(int size) {
    return new Measured(
        operations * size, seconds, p50Micros, p99Micros, p999Micros, failed * size);
  }

  /** Returns one line for {@link #parse}. */
  String toLine() {
    return String.format(
        Locale.ROOT,
        "%d %.6f %.3f %.3f %.3f %d",
        operations,
        seconds,
        p50Micros,
        p99Micros,
        p999Micros,
        failed);
  }

  /**
   * Reads the results from a line that the client process printed.
   *
   * @throws IllegalArgumentException if the line has another form
   */
  public static Measured parse(String line) {
    String[] parts = line.strip().split(" ", -1);
    if (parts.length != 6) {
      throw new IllegalArgumentException("not a measurement: " + line);
    }
    return new Measured(
        Long.parseLong(parts[0]),
        Double.parseDouble(parts[1]),
        Double.parseDouble(parts[2]),
        Double.parseDouble(parts[3]),
        Double.parseDouble(parts[4]),
        Long.parseLong(parts[5]));
  }
}
