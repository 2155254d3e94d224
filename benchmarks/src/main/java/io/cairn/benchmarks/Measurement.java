package io.cairn.benchmarks;

import java.util.Map;

/**
 * Medians over the iterations of one benchmark.
 *
 * @param nanos time of one operation
 * @param bytes allocated by one operation, by all threads
 * @param counts by the kind of budget; see {@link IoProfiler}
 */
record Measurement(double nanos, double bytes, Map<String, Double> counts) {
  Measurement(double nanos, double bytes) {
    this(nanos, bytes, Map.of());
  }
}
