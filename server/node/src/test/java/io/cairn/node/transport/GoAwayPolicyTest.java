package io.cairn.node.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GoAwayPolicyTest {

  /** Each character is a second, in which the node serves (s), cannot (x), or dismisses (D). */
  @ParameterizedTest
  @CsvSource({"ssssssss", "xxxxxxxs", "sxxxsxxxs", "sxxxDxxDxxDs", "sxxxDsxxxD"})
  void onlyALastingFaultOfANodeThatHasServedDismisses(String seconds) {
    GoAwayPolicy goAwayPolicy = new GoAwayPolicy();
    for (int second = 0; second < seconds.length(); second++) {
      char state = seconds.charAt(second);
      List<String> reasons = state == 's' ? List.of() : List.of("It is cut off.");

      assertThat(goAwayPolicy.isDue(reasons, TimeUnit.SECONDS.toNanos(second)))
          .as("second %d", second)
          .isEqualTo(state == 'D');
    }
  }
}
