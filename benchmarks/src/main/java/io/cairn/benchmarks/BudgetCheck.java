package io.cairn.benchmarks;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures each benchmark that has a budget, right after its baseline, and reports which budgets
 * are kept. The first round is brief. Later rounds are long, and repeat only two kinds of
 * benchmarks. Those over budget are repeated because other work on the machine disturbs single
 * measurements. Those far faster than their baseline are repeated because the baseline was probably
 * measured wrong.
 */
final class BudgetCheck {

  /** Measures a benchmark. */
  interface Measurer {
    Measurement measure(String benchmark) throws Exception;
  }

  /** A budget counts as broken only if one brief round and three long ones all find it broken. */
  static final int MEASUREMENTS = 4;

  private static final String ROW = "%-46s %12s %10s %12s %10s %10s  %s%n";

  private final Measurer brief;
  private final Measurer thorough;
  private final PrintStream out;
  private final int measurements;

  /**
   * @param thorough measures in all rounds but the first
   * @param measurements how often a broken budget is measured at most, including the first time
   */
  BudgetCheck(Measurer brief, Measurer thorough, PrintStream out, int measurements) {
    this.brief = brief;
    this.thorough = thorough;
    this.out = out;
    this.measurements = measurements;
  }

  /**
   * @return true if all budgets are kept
   */
  boolean run(List<Budget> budgets) throws Exception {
    out.printf(ROW, "benchmark", "time", "allocated", "baseline", "actual", "budget", "");
    Round round = measure(budgets, brief);
    for (int i = 1; i < measurements && !round.again.isEmpty(); i++) {
      out.println("measuring again, for longer, what was over budget or implausibly fast:");
      round = measure(round.again, thorough);
    }
    int broken = round.broken;
    out.println(
        broken == 0
            ? budgets.size() + " budgets kept"
            : broken
                + " of "
                + budgets.size()
                + " budgets BROKEN, measured "
                + (measurements == 1 ? "once" : measurements + " times"));
    return broken == 0;
  }

  /**
   * @param again budgets to measure again
   */
  private record Round(List<Budget> again, int broken) {}

  private Round measure(List<Budget> budgets, Measurer measurer) throws Exception {
    Map<String, Measurement> known = new HashMap<>();
    List<Budget> again = new ArrayList<>();
    int broken = 0;
    for (List<Budget> ofOneSubject : bySubject(budgets)) {
      for (Budget budget : ofOneSubject) {
        Measurement baseline =
            budget.baseline() == null ? null : measureOnce(budget.baseline(), known, measurer);
        Measurement subject = measureOnce(budget.subject(), known, measurer);
        Budget.Verdict verdict = budget.judge(subject, baseline);
        if (verdict.implausible() && measurer == brief && budget.baseline() != null) {
          // The baseline ran first, while the JVM was still compiling the code that both share.
          known.remove(budget.baseline());
          baseline = measureOnce(budget.baseline(), known, measurer);
          verdict = budget.judge(subject, baseline);
        }
        print(budget, subject, baseline, verdict);
        broken += verdict.kept() ? 0 : 1;
        if (!verdict.kept() || verdict.implausible()) {
          again.add(budget);
        }
      }
    }
    return new Round(again, broken);
  }

  /**
   * Groups the budgets by subject. In each group, budgets with a baseline come first, so that the
   * baseline is measured just before the subject.
   */
  private static Iterable<List<Budget>> bySubject(List<Budget> budgets) {
    Map<String, List<Budget>> groups = new LinkedHashMap<>();
    for (Budget budget : budgets) {
      List<Budget> group = groups.computeIfAbsent(budget.subject(), name -> new ArrayList<>());
      group.add(budget.baseline() == null ? group.size() : 0, budget);
    }
    return groups.values();
  }

  private static Measurement measureOnce(
      String benchmark, Map<String, Measurement> known, Measurer measurer) throws Exception {
    Measurement measurement = known.get(benchmark);
    if (measurement == null) {
      measurement = measurer.measure(benchmark);
      known.put(benchmark, measurement);
    }
    return measurement;
  }

  private void print(
      Budget budget, Measurement subject, @Nullable Measurement baseline, Budget.Verdict verdict) {
    out.printf(
        ROW,
        budget.subject(),
        format(subject.nanos(), "ns"),
        format(subject.bytes(), "B"),
        baseline == null ? "-" : format(baseline.nanos(), "ns"),
        format(verdict.actual(), budget.unit()),
        format(budget.limit(), budget.unit()),
        !verdict.kept() ? "BROKEN" : verdict.implausible() ? "too good" : "ok");
  }

  private static String format(double number, String unit) {
    return String.format(Locale.ROOT, number < 100 ? "%.2f %s" : "%.0f %s", number, unit);
  }
}
