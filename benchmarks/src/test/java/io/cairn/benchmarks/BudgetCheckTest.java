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
        .containsExactly(
            new Budget("A.put", "B.put", 1.5, "time"), new Budget("A.put", null, 0.5, "bytes"));
    assertThat(Budget.parseAll("node-time A.put B.put 2"))
        .containsExactly(new Budget("A.put", "B.put", 2, "node-time"));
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
  void aTimeIsJudgedAgainstItsBaselineInAlternatingOrder() throws Exception {
    answer("Raw", "222");
    answer("Ours", "333");

    assertThat(check("time Ours Raw 1.5")).isTrue();
    assertThat(measured).containsExactly("Raw", "Ours", "Ours", "Raw", "Raw", "Ours");
    assertThat(output()).contains("1.50 x").contains("1 budgets kept");
  }

  @ParameterizedTest
  @CsvSource({
    "111, true",
    "9911111, true",
    "991911111, true",
    "919191919191911, true",
    "999, false",
    "1199999, false",
    "119199999, false",
    "191919191919199, false"
  })
  void timesAreMeasuredUntilTheirMedianIsClear(String times, boolean isKept) throws Exception {
    answer("Raw", "1".repeat(15));
    answer("Ours", times);

    assertThat(check("time Ours Raw 5")).isEqualTo(isKept);
    assertThat(measured).hasSize(2 * times.length());
    assertThat(output()).contains(isKept ? "1 budgets kept" : "1 of 1 budgets BROKEN");
  }

  @ParameterizedTest
  @CsvSource({"1, true", "91111, true", "999, false", "91999, false"})
  void aShortCheckRepeatsOnlyABudgetThatWasBroken(String times, boolean isKept) throws Exception {
    answer("Raw", "11111");
    answer("Ours", times);

    assertThat(budgetCheck().runShort(Budget.parseAll("node-time Ours Raw 5"))).isEqualTo(isKept);
    assertThat(measured).hasSize(2 * times.length());
  }

  @Test
  void aShortCheckRepeatsABriefTimeButNoCountThatWasKept() throws Exception {
    answer("Raw", "11111");
    answer("Ours", "19999");
    answer("Counted", "1");

    assertThat(budgetCheck().runShort(Budget.parseAll("time Ours Raw 5\nbytes Counted 5")))
        .isFalse();
    assertThat(measured).containsOnlyOnce("Counted");
  }

  @ParameterizedTest
  @CsvSource({"55, true", "655, true", "66, false", "566, false"})
  void bytesAreJudgedAloneByTheMedianOfThree(String bytes, boolean isKept) throws Exception {
    answer("Ours", bytes);

    assertThat(check("bytes Ours 5")).isEqualTo(isKept);
    assertThat(measured).hasSize(bytes.length());
  }

  @Test
  void whatIsOverItsBudgetIsMeasuredForLongerOnBothSides() throws Exception {
    answer("Raw", "11111");
    answer("Ours", "41111");

    assertThat(check("time Ours Raw 1.5")).isTrue();
    assertThat(measured.subList(2, 8)).containsOnly("long Raw", "long Ours");
  }

  /** If the baseline's measured time is too high, a slow benchmark seems to keep its budget. */
  @ParameterizedTest
  @CsvSource({"91111, false", "999, true"})
  void whatIsTooGoodToBeTrueIsMeasuredForLonger(String baseline, boolean isKept) throws Exception {
    answer("Raw", baseline);
    answer("Ours", "22222");

    assertThat(check("time Ours Raw 1.5")).isEqualTo(isKept);
    assertThat(measured).startsWith("Raw", "Ours", "long Ours", "long Raw");
    assertThat(output()).contains("too good");
  }

  @Test
  void aMeasurementThatIsNoNumberFails() throws Exception {
    Measurement unknown = new Measurement(1, Double.NaN);
    script.put("Ours", new ArrayDeque<>(List.of(unknown, unknown)));

    assertThat(check("bytes Ours 1")).isFalse();
  }

  @Test
  void oneMeasurementServesSeveralBudgets() throws Exception {
    answer("Raw", "111");
    answer("Ours", "111");

    assertThat(check("time Ours Raw 2\nbytes Ours 1")).isTrue();
    assertThat(measured).hasSize(6);
  }

  /** Each digit is the time and the bytes of one measurement. */
  private void answer(String benchmark, String digits) {
    script.put(
        benchmark,
        new ArrayDeque<>(
            digits.chars().mapToObj(digit -> new Measurement(digit - '0', digit - '0')).toList()));
  }

  private BudgetCheck.Measurer measurer(String prefix) {
    return benchmark -> {
      measured.add(prefix + benchmark);
      return Objects.requireNonNull(script.get(benchmark)).remove();
    };
  }

  private boolean check(String budgets) throws Exception {
    return budgetCheck().run(Budget.parseAll(budgets));
  }

  private BudgetCheck budgetCheck() {
    return new BudgetCheck(
        measurer(""), measurer("long "), new PrintStream(printed, true, StandardCharsets.UTF_8));
  }

  private String output() {
    return printed.toString(StandardCharsets.UTF_8);
  }
}
