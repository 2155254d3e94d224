package io.cairn.reliability.size;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Samples of figures that must level off under a steady load. One thread. */
final class Trends {
  private static final double MOST_GROWTH = 1.25;

  private record Series(double noise, List<Double> samples) {
    /** The median passes over a restart or a large compaction. */
    double median(int quarter) {
      List<Double> part =
          samples.subList(samples.size() * (quarter - 1) / 4, samples.size() * quarter / 4);
      return part.stream().sorted().skip(part.size() / 2).findFirst().orElse(0.0);
    }

    /** The first quarter is left to caches and logs, which fill up. */
    boolean grows() {
      return Double.isNaN(median(4)) || median(4) > MOST_GROWTH * median(2) + noise;
    }
  }

  private final Map<String, Series> all = new TreeMap<>();

  /**
   * @param noise a difference that means nothing, in the figure's unit
   */
  void add(String name, double noise, double value) {
    all.computeIfAbsent(name, unused -> new Series(noise, new ArrayList<>())).samples.add(value);
  }

  List<String> growing() {
    return all.entrySet().stream()
        .filter(entry -> entry.getValue().grows())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the median of each quarter, and the largest sample. */
  String table() {
    StringBuilder table = new StringBuilder();
    all.forEach(
        (name, series) ->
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
