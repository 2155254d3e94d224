package io.cairn.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.ScalarResult;

/**
 * Counts what an operation writes, over all threads of the benchmark's process: its system calls
 * (messages, wake-ups of event loops, writes to files), and the bytes for the disk. Needs Linux;
 * elsewhere the counts are NaN. For JMH's option {@code -prof}.
 */
public final class IoProfiler implements InternalProfiler {
  static final String CALLS = "io.calls.norm";
  static final String DISK = "io.disk.norm";

  private double callsBefore;
  private double diskBefore;

  @Override
  public String getDescription() {
    return "Writing system calls and disk bytes of an operation";
  }

  @Override
  public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
    callsBefore = read("syscw: ");
    diskBefore = read("write_bytes: ");
  }

  @Override
  public Collection<? extends Result<?>> afterIteration(
      BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
    double operations = (double) Math.max(1, result.getMetadata().getAllOps());
    double calls = (read("syscw: ") - callsBefore) / operations;
    double disk = (read("write_bytes: ") - diskBefore) / operations;
    return List.of(
        new ScalarResult(CALLS, calls, "calls/op", AggregationPolicy.AVG),
        new ScalarResult(DISK, disk, "B/op", AggregationPolicy.AVG));
  }

  private static double read(String label) {
    try {
      return Files.readAllLines(Path.of("/proc/self/io")).stream()
          .filter(line -> line.startsWith(label))
          .mapToDouble(line -> Double.parseDouble(line.substring(label.length())))
          .findFirst()
          .orElse(Double.NaN);
    } catch (IOException otherSystem) {
      return Double.NaN;
    }
  }
}
