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
 * benchmarks. One that is over budget is repeated, because other work on the machine disturbs
 * single measurements, until the median of its long measurements keeps the budget or no longer can.
 * One that is far faster than its baseline is repeated, because the baseline was probably measured
 * wrong.
 */
final class BudgetCheck {

  /** Measures a benchmark. */
  interface Measurer {
    Measurement measure(String benchmark) throws Exception;
  }

  /** One brief round and five long ones. */
  static final int MEASUREMENTS = 6;

  /** In this round, and later, even an implausible measurement counts. */
  private static final int TRUSTED_ROUND = 4;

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
    Map<Budget, Integer> leads = new HashMap<>(); // how often kept, minus how often broken
    List<Budget> open = budgets;
    int broken = 0;
    for (int round = 1; !open.isEmpty(); round++) {
      if (round > 1) {
        out.println("measuring again, for longer, what was over budget or implausibly fast:");
      }
      Map<Budget, Budget.Verdict> verdicts = measure(open, round == 1 ? brief : thorough);
      int left = measurements - round;
      open = new ArrayList<>();
      for (Map.Entry<Budget, Budget.Verdict> each : verdicts.entrySet()) {
        Budget.Verdict verdict = each.getValue();
        boolean isDoubted =
            verdict.kept()
                ? verdict.implausible() && round < TRUSTED_ROUND && left > 0
                : round == 1;
        int lead =
            leads.merge(each.getKey(), isDoubted ? 0 : verdict.kept() ? 1 : -1, Integer::sum);
        if (lead + left <= 0) {
          broken++;
        } else if (lead <= 0) {
          open.add(each.getKey());
        }
      }
    }
    out.println(
        broken == 0
            ? budgets.size() + " budgets kept"
            : broken + " of " + budgets.size() + " budgets BROKEN");
    return broken == 0;
  }

  private Map<Budget, Budget.Verdict> measure(List<Budget> budgets, Measurer measurer)
      throws Exception {
    Map<String, Measurement> known = new HashMap<>();
    Map<Budget, Budget.Verdict> verdicts = new LinkedHashMap<>();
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
        verdicts.put(budget, verdict);
      }
    }
    return verdicts;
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
