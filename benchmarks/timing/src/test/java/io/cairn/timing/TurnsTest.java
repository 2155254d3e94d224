package io.cairn.timing;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.rig.load.Timeline;
import io.cairn.timing.ProcessorTime.Reading;
import io.cairn.timing.ProcessorTime.ThreadTime;
import io.cairn.timing.ProcessorTime.Used;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TurnsTest {
  private static final long SECOND = 1_000_000_000;

  private final StringBuilder order = new StringBuilder();

  /**
   * A side whose turns last one second, in which the nodes use 1 s of CPU time and the client 0.5
   * s. It answers {@code speed} operations times the number of the round, as on a machine that
   * keeps getting faster.
   */
  private Turns.Side side(String name, long speed, long failed) {
    return () -> {
      int round = order.length() / 2 + 1;
      order.append(name);
      return new Turn(
          speed * round, failed, SECOND, 1e6 / speed, new Used(SECOND, 0), new Used(SECOND / 2, 0));
    };
  }

  @Test
  void driftCancelsOutAndTheWarmUpDoesNotCount() throws Exception {
    Turns turns = new Turns().add("a", side("a", 1_000, 0)).add("b", side("b", 2_000, 1));
    turns.warmUp(Duration.ZERO).run(17);
    // One warm-up round and 17 measured ones, in which the order of the sides is shuffled.
    assertThat(order).matches("(ab|ba){18}").contains("aa", "bb");
    // In every round b is twice as fast as a, however fast the machine is.
    assertThat(turns.ratio(1, Turn::perSecond)).isEqualTo(new Spread(2, 2, 2, 2, 2));
    assertThat(turns.failed()).isEqualTo(17);
    // The row of b has the median and the quartiles of rounds 2 to 18. The median is round 10.
    String operationsPerSecond = "20,000 (12,000-28,000)";
    String nodesMicrosPerOperation = "50.0 (35.7-83.3)";
    String clientMicrosPerOperation = "25.0 (17.9-41.7)";
    String medianLatencyMicros = "500";
    String compilers = "0.00";
    String failed = "17";
    assertThat(turns.report())
        .containsIgnoringWhitespaces(
            "b"
                + operationsPerSecond
                + nodesMicrosPerOperation
                + clientMicrosPerOperation
                + medianLatencyMicros
                + compilers
                + failed);
    // Relative to b, side a has half the rate, and twice the CPU time per operation and latency.
    assertThat(turns.report((side, other) -> side < other))
        .containsIgnoringWhitespaces(
            "to b 0.500 (0.500-0.500) 2.000 (2.000-2.000) 2.000 (2.000-2.000) 2.00")
        .doesNotContain("to a");
  }

  @Test
  void cpuTimeIncludesEndedThreadsAndCountsCompilerThreadsSeparately() {
    Reading before = new Reading(SECOND, Map.of("1", new ThreadTime(false, 10)));
    Map<String, ThreadTime> threads =
        Map.of("1", new ThreadTime(false, 15), "2", new ThreadTime(true, 7));
    assertThat(new Reading(SECOND, threads).since(before)).isEqualTo(new Used(5, 7));
    assertThat(new Reading(2 * SECOND, threads).since(before)).isEqualTo(new Used(SECOND - 7, 7));
  }

  @Test
  void aStallIsCountedInTheSecondInWhichItEnds() {
    Timeline result = new Timeline(SECOND);
    result.onAnswer(SECOND + 1, 1_000);
    result.onAnswer(3 * SECOND + 1, 2 * SECOND);
    result.end(4 * SECOND);
    assertThat(result.answersBySecond()).containsExactly(1L, 0L, 1L);
    assertThat(result.second(2).longestStopNanos()).isEqualTo(2 * SECOND);
    assertThat(result.latencies().countAbove(SECOND)).isEqualTo(1);
  }
}
