package io.cairn.benchmarks;

import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Judges each budget by the median of its rounds, all of which count. A shared machine can run at
 * half its speed for seconds, so rounds continue until one verdict has a clear lead. A benchmark
 * and its baseline are measured one after the other, and take turns to be first.
 *
 * <p>Brief measurements share a JVM, where benchmarks can disturb each other. So a budget that was
 * broken once, or kept implausibly well, gets thorough ones in its remaining rounds.
 */
final class BudgetCheck {

  /** Measures a benchmark. */
  interface Measurer {
    Measurement measure(String benchmark) throws Exception;
  }

  /** The rounds of one budget so far. */
  private static final class Tally {
    final Budget budget;
    int kept;
    int broken;
    boolean isDoubted;

    Tally(Budget budget) {
      this.budget = budget;
    }

    void add(Budget.Verdict verdict) {
      if (verdict.kept()) {
        kept++;
      } else {
        broken++;
      }
      isDoubted |= !verdict.kept() || verdict.implausible();
    }

    boolean isOpen() {
      return Math.abs(kept - broken) < CLEAR_LEAD && Math.max(kept, broken) <= budget.rounds() / 2;
    }
  }

  private static final int CLEAR_LEAD = 3;

  private static final String ROW = "%-46s %12s %10s %12s %10s %10s  %s%n";

  private final Measurer brief;
  private final Measurer thorough;
  private final PrintStream out;

  BudgetCheck(Measurer brief, Measurer thorough, PrintStream out) {
    this.brief = brief;
    this.thorough = thorough;
    this.out = out;
  }

  /**
   * @return true if all budgets are kept
   */
  boolean run(List<Budget> budgets) throws Exception {
    return run(budgets, Tally::isOpen);
  }

  /**
   * Like {@link #run(List)}, but a budget that is kept in its first round gets no other. Brief
   * times are the exception, because one round of them says too little.
   */
  boolean runShort(List<Budget> budgets) throws Exception {
    return run(
        budgets,
        tally ->
            tally.isOpen() && (tally.kept == 0 || tally.broken > 0 || tally.budget.isBriefTime()));
  }

  private boolean run(List<Budget> budgets, Predicate<Tally> needsRound) throws Exception {
    out.printf(ROW, "benchmark", "time", "allocated", "baseline", "actual", "budget", "");
    List<Tally> tallies = budgets.stream().map(Tally::new).toList();
    for (int round = 1; tallies.stream().anyMatch(needsRound); round++) {
      out.println("round " + round + ":");
      measure(tallies.stream().filter(needsRound).toList(), round % 2 == 1);
    }
    List<Tally> broken = tallies.stream().filter(tally -> tally.broken > tally.kept).toList();
    for (Tally tally : broken) {
      out.println(
          "The median of " + tally.budget.subject() + " is above " + tally.budget.limitText());
    }
    out.println(
        broken.isEmpty()
            ? budgets.size() + " budgets kept"
            : broken.size() + " of " + budgets.size() + " budgets BROKEN");
    return broken.isEmpty();
  }

  private void measure(List<Tally> tallies, boolean isBaselineFirst) throws Exception {
    Map<Measurer, Map<String, Measurement>> results = new HashMap<>();
    for (Tally tally : tallies) {
      Budget budget = tally.budget;
      Measurer measurer = tally.isDoubted ? thorough : brief;
      Map<String, Measurement> known = results.computeIfAbsent(measurer, _ -> new HashMap<>());
      if (!isBaselineFirst) {
        measureOnce(budget.subject(), known, measurer);
      }
      Measurement baseline =
          budget.baseline() == null ? null : measureOnce(budget.baseline(), known, measurer);
      Measurement subject = measureOnce(budget.subject(), known, measurer);
      Budget.Verdict verdict = budget.judge(subject, baseline);
      print(budget, subject, baseline, verdict);
      tally.add(verdict);
    }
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
