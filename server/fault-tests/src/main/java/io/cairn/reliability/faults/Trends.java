package io.cairn.reliability.faults;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Samples of figures that must level off under a steady load. Only one thread may use it. */
final class Trends {
  /** The share by which a figure may grow in half of a run. */
  private static final double MAX_GROWTH = 0.05;

  private record Series(double noise, double ceiling, List<Double> samples) {
    /** The median passes over a restart or a large compaction. */
    double median(int quarter) {
      return middle(samples.subList(start(quarter), start(quarter + 1)));
    }

    private int start(int quarter) {
      return samples.size() * (quarter - 1) / 4;
    }

    /** The growth per sample from this quarter on: the median over all pairs (Theil-Sen). */
    double slope(int quarter) {
      List<Double> slopes = new ArrayList<>();
      for (int from = start(quarter); from < samples.size(); from++) {
        for (int to = from + 1; to < samples.size(); to++) {
          slopes.add((samples.get(to) - samples.get(from)) / (to - from));
        }
      }
      return middle(slopes);
    }

    /** The first quarter is left to caches and logs. A leak also goes on in the second half. */
    boolean grows() {
      double growth = Math.min(slope(2), slope(3)) * samples.size() / 2;
      return isMissing() || growth > Math.max(MAX_GROWTH * median(2), noise);
    }

    boolean isMissing() {
      return Double.isNaN(median(4));
    }

    boolean isTooHigh() {
      return Math.max(median(3), median(4)) > ceiling;
    }

    private static double middle(List<Double> values) {
      return values.stream().sorted().skip(values.size() / 2).findFirst().orElse(0.0);
    }
  }

  private final Map<String, Series> all = new TreeMap<>();
  private final Set<String> settled = new HashSet<>();

  /**
   * @param noise a difference that means nothing, in the figure's unit
   */
  void add(String name, double noise, double value) {
    add(name, noise, Double.POSITIVE_INFINITY, value);
  }

  /**
   * @param ceiling the level above which the figure must not stay, even if it does not grow
   */
  void add(String name, double noise, double ceiling, double value) {
    if (!settled.contains(name)) {
      all.computeIfAbsent(name, _ -> new Series(noise, ceiling, new ArrayList<>()))
          .samples
          .add(value);
    }
  }

  /**
   * Makes the verdict final for each figure that does not merely grow, and returns the others.
   * Their growth may be a single rise, as when a node gets more shards to lead. With as many
   * samples again, that rise lies in the first half, and a leak counts double.
   */
  List<String> settleAllButDoubts() {
    all.forEach((name, series) -> {
      if (!series.grows() || series.isTooHigh() || series.isMissing()) {
        settled.add(name);
      }
    });
    return all.keySet().stream().filter(name -> !settled.contains(name)).toList();
  }

  /** Returns a sentence for each figure that grows or stays too high. */
  List<String> findings() {
    List<String> findings = new ArrayList<>();
    all.forEach((name, series) -> {
      if (series.grows()) {
        findings.add(name + " keeps growing");
      } else if (series.isTooHigh()) {
        findings.add(name + " stays above " + series.ceiling);
      }
    });
    return findings;
  }

  /** Returns the median of each quarter, and the largest sample. */
  String table() {
    StringBuilder table = new StringBuilder();
    all.forEach((name, series) ->
        table.append(
            String.format(
                Locale.ROOT,
                "%-38s %9.1f %9.1f %9.1f %9.1f, at most %.1f%n",
                name,
                series.median(1),
                series.median(2),
                series.median(3),
                series.median(4),
                Collections.max(series.samples))));
    return table.toString();
  }
}
