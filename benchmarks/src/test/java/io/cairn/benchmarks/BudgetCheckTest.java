package io.cairn.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BudgetCheckTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final Map<String, Deque<Measurement>> script = new HashMap<>();
  private final List<String> measured = new ArrayList<>();

  @Test
  void readsTimesAndBytesAndLeavesCommentsOut() {
    assertThat(Budget.parseAll("# a comment\n\ntime A.put  B.put 1.5\nbytes A.put 0.5\n"))
        .containsExactly(new Budget("A.put", "B.put", 1.5), new Budget("A.put", null, 0.5));
  }

  @Test
  void refusesALineItDoesNotUnderstand() {
    assertThatThrownBy(() -> Budget.parseAll("time A.put 1.5"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("time A.put 1.5");
    assertThatThrownBy(() -> Budget.parseAll("bytes A.put 0"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void theShippedFileIsReadable() throws Exception {
    Budget.parseAll(Resources.read("budgets.txt"));
  }

  @Test
  void aTimeIsJudgedAgainstItsBaseline() throws Exception {
    answer("Raw.put", new Measurement(100, 0));
    answer("Ours.put", new Measurement(150, 0));

    assertThat(check(new Budget("Ours.put", "Raw.put", 1.5))).isTrue();
    assertThat(measured).containsExactly("Raw.put", "Ours.put");
    assertThat(output()).contains("1.50 x").contains("1 budgets kept");
  }

  @Test
  void bytesAreJudgedAlone() throws Exception {
    Measurement measurement = new Measurement(150, 24);
    answer("Ours.put", measurement, measurement, measurement, measurement);

    assertThat(check(new Budget("Ours.put", null, 24))).isTrue();
    assertThat(check(new Budget("Ours.put", null, 23.9))).isFalse();
  }

  @Test
  void whatIsOverItsBudgetIsMeasuredForLongerOnBothSides() throws Exception {
    Measurement raw = new Measurement(100, 0);
    answer("Raw.put", raw, raw);
    answer("Ours.put", new Measurement(400, 0), new Measurement(110, 0));

    assertThat(check(new Budget("Ours.put", "Raw.put", 1.5))).isTrue();
    assertThat(measured).containsExactly("Raw.put", "Ours.put", "long Raw.put", "long Ours.put");
    assertThat(output()).contains("BROKEN").contains("1 budgets kept");
  }

  /** Each digit is a measurement, the first one the brief one. The limit is 5. */
  @ParameterizedTest
  @CsvSource({"9911, true", "999111, true", "9999, false", "99199, false", "991919, false"})
  void theMedianOfTheLongMeasurementsDecides(String bytes, boolean isKept) throws Exception {
    answer(
        "Ours.put",
        bytes
            .chars()
            .mapToObj(digit -> new Measurement(1, digit - '0'))
            .toArray(Measurement[]::new));

    assertThat(check(BudgetCheck.MEASUREMENTS, new Budget("Ours.put", null, 5))).isEqualTo(isKept);
    assertThat(measured).hasSize(bytes.length());
    assertThat(output()).contains(isKept ? "1 budgets kept" : "1 of 1 budgets BROKEN");
  }

  @Test
  void whatIsMeasuredOnceOnlyFailsAtOnce() throws Exception {
    answer("Ours.put", new Measurement(1, 25), new Measurement(1, 24));

    assertThat(check(1, new Budget("Ours.put", null, 24))).isFalse();
    assertThat(measured).containsExactly("Ours.put");
  }

  /** If the baseline's measured time is too high, a slow benchmark seems to keep its budget. */
  @Test
  void whatIsTooGoodToBeTrueIsMeasuredAgain() throws Exception {
    Measurement ours = new Measurement(160, 0);
    answer(
        "Raw.put",
        new Measurement(450, 0),
        new Measurement(450, 0),
        new Measurement(100, 0),
        new Measurement(100, 0));
    answer("Ours.put", ours, ours, ours);

    assertThat(check(new Budget("Ours.put", "Raw.put", 1.5))).isFalse();
    assertThat(output()).contains("too good");
  }

  @Test
  void aBaselineThatWasStillColdNeedsNoLongLook() throws Exception {
    answer("Raw.put", new Measurement(450, 0), new Measurement(100, 0));
    answer("Ours.put", new Measurement(140, 0));

    assertThat(check(new Budget("Ours.put", "Raw.put", 1.5))).isTrue();
    assertThat(measured).containsExactly("Raw.put", "Ours.put", "Raw.put");
    assertThat(output()).contains("1.40 x");
  }

  @Test
  void whatIsThatGoodEachTimeIsKept() throws Exception {
    Measurement raw = new Measurement(100, 0);
    Measurement ours = new Measurement(20, 0);
    answer("Raw.put", raw, raw, raw, raw);
    answer("Ours.put", ours, ours, ours);

    assertThat(check(new Budget("Ours.put", "Raw.put", 1.5))).isTrue();
    assertThat(measured).hasSize(7);
  }

  @Test
  void aMeasurementThatIsNoNumberFails() throws Exception {
    Measurement unknown = new Measurement(1, Double.NaN);
    answer("Ours.put", unknown, unknown, unknown);

    assertThat(check(new Budget("Ours.put", null, 1))).isFalse();
  }

  @Test
  void oneMeasurementServesSeveralBudgets() throws Exception {
    answer("Raw.put", new Measurement(100, 0));
    answer("Ours.put", new Measurement(100, 0));

    assertThat(check(new Budget("Ours.put", null, 1), new Budget("Ours.put", "Raw.put", 2)))
        .isTrue();
    assertThat(measured).containsExactly("Raw.put", "Ours.put");
  }

  private void answer(String benchmark, Measurement... measurements) {
    script.put(benchmark, new ArrayDeque<>(List.of(measurements)));
  }

  private boolean check(Budget... budgets) throws Exception {
    return check(3, budgets);
  }

  private BudgetCheck.Measurer measurer(String prefix) {
    return benchmark -> {
      measured.add(prefix + benchmark);
      return Objects.requireNonNull(script.get(benchmark)).remove();
    };
  }

  private boolean check(int measurements, Budget... budgets) throws Exception {
    BudgetCheck check =
        new BudgetCheck(
            measurer(""),
            measurer("long "),
            new PrintStream(printed, true, StandardCharsets.UTF_8),
            measurements);
    return check.run(List.of(budgets));
  }

  private String output() {
    return printed.toString(StandardCharsets.UTF_8);
  }
}
