package io.cairn.benchmarks;

/**
 * Medians over the iterations of one benchmark.
 *
 * @param nanos time of one operation
 * @param bytes allocated by one operation, by all threads
 * @param calls system calls that write; see {@link IoProfiler}
 * @param diskBytes written for the disk
 */
record Measurement(double nanos, double bytes, double calls, double diskBytes) {
  Measurement(double nanos, double bytes) {
    this(nanos, bytes, Double.NaN, Double.NaN);
  }
}
