package io.cairn.benchmarks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.ScalarResult;

/**
 * Counts what an operation asks of the system, over all threads of the benchmark's process. Needs
 * Linux; elsewhere the counts are NaN. For JMH's option {@code -prof}.
 */
public final class IoProfiler implements InternalProfiler {
  /** The counts, as budgets.txt names and explains them. */
  static final List<String> KINDS = List.of("calls", "disk", "read", "switches");

  private static final Path PROCESS = Path.of("/proc/self");

  private List<Double> before = List.of();

  static String name(String kind) {
    return "io." + kind + ".norm";
  }

  @Override
  public String getDescription() {
    return "Writing system calls, bytes written and read, and thread hand-offs of an operation";
  }

  @Override
  public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
    before = counts();
  }

  @Override
  public Collection<? extends Result<?>> afterIteration(
      BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
    double operations = (double) Math.max(1, result.getMetadata().getAllOps());
    List<Double> after = counts();
    List<ScalarResult> results = new ArrayList<>();
    for (int i = 0; i < KINDS.size(); i++) {
      double each = (after.get(i) - before.get(i)) / operations;
      results.add(new ScalarResult(name(KINDS.get(i)), each, "#/op", AggregationPolicy.AVG));
    }
    return results;
  }

  /** Returns them in the order of {@link #KINDS}. */
  private static List<Double> counts() {
    Path io = PROCESS.resolve("io");
    return List.of(read(io, "syscw:"), read(io, "write_bytes:"), read(io, "rchar:"), switches());
  }

  /** Leaves out the threads that end meanwhile. */
  private static double switches() {
    try (Stream<Path> threads = Files.list(PROCESS.resolve("task"))) {
      return threads
          .mapToDouble(thread -> read(thread.resolve("status"), "voluntary_ctxt_switches:"))
          .filter(Double::isFinite)
          .sum();
    } catch (IOException otherSystem) {
      return Double.NaN;
    }
  }

  private static double read(Path file, String label) {
    try {
      return Files.readAllLines(file).stream()
          .filter(line -> line.startsWith(label))
          .mapToDouble(line -> Double.parseDouble(line.substring(label.length())))
          .findFirst()
          .orElse(Double.NaN);
    } catch (IOException otherSystem) {
      return Double.NaN;
    }
  }
}
