package io.cairn.benchmarks;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The most that one operation may cost: a multiple of a baseline's time, or a count.
 *
 * @param subject benchmark that is guarded
 * @param baseline benchmark that it is compared with; null when the limit is a count
 * @param kind the first word of its line in budgets.txt
 */
record Budget(String subject, @Nullable String baseline, double limit, String kind) {

  /**
   * If subject time / baseline time is below this, the baseline's time is probably too high. A
   * limit below 1 expects such a ratio.
   */
  private static final double IMPLAUSIBLE_RATIO = 0.4;

  /**
   * The result of a check of measurements against a budget.
   *
   * @param implausible true if the baseline was probably measured wrong
   */
  record Verdict(double actual, boolean kept, boolean implausible) {}

  Budget {
    if (!(limit > 0)) {
      throw new IllegalArgumentException("the limit of " + subject + " must be above 0: " + limit);
    }
  }

  static List<Budget> parseAll(String text) {
    return text.lines()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(Budget::parse)
        .toList();
  }

  private static Budget parse(String line) {
    List<String> words = List.of(line.strip().split("\\s+"));
    if (words.size() == 4 && words.get(0).matches("(node-)?time")) {
      return new Budget(words.get(1), words.get(2), Double.parseDouble(words.get(3)), words.get(0));
    }
    if (words.size() == 3 && words.get(0).matches("bytes|calls|disk|read|switches")) {
      return new Budget(words.get(1), null, Double.parseDouble(words.get(2)), words.get(0));
    }
    throw new IllegalArgumentException(
        "budgets.txt: neither 'time BENCHMARK BASELINE LIMIT' nor 'bytes BENCHMARK LIMIT': "
            + line);
  }

  /**
   * @param baselineMeasurement measurement of {@link #baseline}; null if there is none
   */
  Verdict judge(Measurement measurement, @Nullable Measurement baselineMeasurement) {
    double actual =
        baselineMeasurement == null
            ? countOf(measurement)
            : measurement.nanos() / baselineMeasurement.nanos();
    // Written so that a NaN breaks the budget.
    return new Verdict(
        actual,
        actual <= limit,
        baselineMeasurement != null && actual < IMPLAUSIBLE_RATIO && limit >= 1);
  }

  private double countOf(Measurement measurement) {
    return kind.equals("bytes")
        ? measurement.bytes()
        : measurement.counts().getOrDefault(kind, Double.NaN);
  }

  /** True if it limits the time of whole nodes, which need a long warm-up. */
  boolean isNodeTime() {
    return kind.equals("node-time");
  }

  boolean isBriefTime() {
    return kind.equals("time");
  }

  /** The most measurements whose median decides. Bytes vary far less than times. */
  int rounds() {
    return baseline == null ? 3 : 15;
  }

  String unit() {
    return switch (kind) {
      case "bytes" -> "B/op";
      case "calls", "switches" -> kind;
      case "read" -> "B read";
      case "disk" -> "B disk";
      default -> "x";
    };
  }

  String limitText() {
    return String.format(Locale.ROOT, "%.2f %s", limit, unit());
  }
}
