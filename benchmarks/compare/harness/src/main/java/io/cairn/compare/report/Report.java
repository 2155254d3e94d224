package io.cairn.compare.report;

import io.cairn.compare.Sample;
import io.cairn.compare.Sample.Costs;
import io.cairn.compare.Work;
import io.cairn.compare.client.Measured;
import io.cairn.timing.Spread;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/** The files of a comparison: tables in report.md, and each measurement in samples.csv. */
public final class Report {
  private static final double MIB = 1 << 20;

  private final Path folder;
  private final List<String> about;
  private final Map<String, String> tables = new LinkedHashMap<>();
  private final List<Sample> all = new ArrayList<>();

  public Report(Path folder, List<String> about) {
    this.folder = folder;
    this.about = about;
  }

  public void add(Sample sample) {
    all.add(sample);
  }

  /** Drops the samples of a contender's load, before that is measured again. */
  public void forget(String section, String contender, Work work) {
    all.removeAll(samples(section, contender, work));
  }

  /**
   * Adds or replaces a table, and writes both files, so that an interrupted run leaves its results.
   */
  public void put(String heading, String table) throws IOException {
    tables.put(heading, table);
    Files.writeString(Files.createDirectories(folder).resolve("report.md"), text());
    Files.write(folder.resolve("samples.csv"), csv());
  }

  public String text() {
    StringBuilder text = new StringBuilder(String.join("\n", about) + "\n");
    tables.forEach((heading, table) -> text.append("\n### " + heading + "\n\n" + table.indent(4)));
    return text.toString();
  }

  /** Returns a line with a contender's latencies, each the median of the rounds. */
  public String latencies(String section, String contender, Work work) {
    List<Measured> rounds =
        samples(section, contender, work).stream().map(Sample::measured).toList();
    return String.format(
        Locale.ROOT,
        "%s: p50 %.2f, p99 %.2f, p99.9 %.2f ms",
        contender,
        millis(rounds, Measured::p50Micros),
        millis(rounds, Measured::p99Micros),
        millis(rounds, Measured::p999Micros));
  }

  private List<Sample> samples(String section, String contender, Work work) {
    return all.stream()
        .filter(one ->
            one.section().equals(section)
                && one.contender().equals(contender)
                && one.work().equals(work))
        .toList();
  }

  /** Returns a table of what the contenders' turns on large data have cost. */
  public String costs(String section, List<String> contenders, Work work) {
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            Locale.ROOT,
            "%-31s %11s %7s %13s %10s %9s %11s",
            "means; bytes of all nodes",
            "window op/s",
            "debt s",
            "written B/op",
            "read B/op",
            "disk MiB",
            "memory MiB"));
    for (String contender : contenders) {
      List<Sample> rounds = samples(section, contender, work);
      List<Costs> costs = rounds.stream().map(one -> Objects.requireNonNull(one.costs())).toList();
      double operations = mean(rounds, one -> (double) one.measured().operations());
      lines.add(
          String.format(
              Locale.ROOT,
              "%-31s %,11.0f %7.1f %,13.0f %,10.0f %,9.0f %,11.0f",
              contender,
              mean(rounds, one -> one.measured().rate()),
              mean(costs, Costs::debtSeconds),
              mean(costs, one -> (double) one.writtenBytes()) / operations,
              mean(costs, one -> (double) one.readBytes()) / operations,
              mean(costs, one -> one.diskBytes() / MIB),
              mean(costs, one -> one.memoryBytes() / MIB)));
    }
    return String.join("\n", lines);
  }

  private static <T> double mean(List<T> rounds, ToDoubleFunction<T> figure) {
    return rounds.stream().mapToDouble(figure).average().orElseThrow();
  }

  private static double millis(List<Measured> rounds, Function<Measured, Double> micros) {
    return Spread.of(rounds.stream().map(micros).toList()).median() / 1e3;
  }

  public void requireNoFailure() throws IOException {
    if (all.stream().anyMatch(sample -> sample.measured().failed() > 0)) {
      throw new IOException("calls have failed; see " + folder.resolve("report.md"));
    }
  }

  /** Returns all samples, one a line, with a heading. */
  private List<String> csv() {
    List<String> lines = new ArrayList<>();
    lines.add(
        "section,contender,in_flight,value_bytes,round,operations,seconds,rate,p50_us,p99_us,"
            + "failed,cpu_seconds,p999_us,debt_seconds,nodes_cpu_seconds,written_bytes,read_bytes,"
            + "disk_bytes,memory_bytes");
    for (Sample sample : all) {
      lines.add(
          String.format(
                  Locale.ROOT,
                  "%s,\"%s\",%d,%d,%d,%d,%.3f,%.1f,%.1f,%.1f,%d,%.2f,%.1f",
                  sample.section(),
                  sample.contender(),
                  sample.work().inFlight(),
                  sample.work().valueBytes(),
                  sample.round(),
                  sample.measured().operations(),
                  sample.measured().seconds(),
                  sample.measured().rate(),
                  sample.measured().p50Micros(),
                  sample.measured().p99Micros(),
                  sample.measured().failed(),
                  sample.cpuSeconds(),
                  sample.measured().p999Micros())
              + cells(sample.costs()));
    }
    return lines;
  }

  private static String cells(@Nullable Costs costs) {
    return costs == null
        ? ",,,,,,"
        : String.format(
            Locale.ROOT,
            ",%.2f,%.2f,%d,%d,%d,%d",
            costs.debtSeconds(),
            costs.nodesCpuSeconds(),
            costs.writtenBytes(),
            costs.readBytes(),
            costs.diskBytes(),
            costs.memoryBytes());
  }
}
