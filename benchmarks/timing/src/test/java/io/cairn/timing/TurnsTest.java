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

  /** The machine gets faster with each round. */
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
    assertThat(order).matches("(ab|ba){18}").contains("aa", "bb");
    assertThat(turns.ratio(1, Turn::perSecond)).isEqualTo(new Spread(2, 2, 2, 2, 2));
    assertThat(turns.failed()).isEqualTo(17);
    assertThat(turns.report())
        .containsIgnoringWhitespaces(
            "b 20,000 (12,000-28,000) 50.0 (35.7-83.3) 25.0 (17.9-41.7) 500 0.00 17");
    assertThat(turns.report((side, other) -> side < other))
        .containsIgnoringWhitespaces(
            "to b 0.500 (0.500-0.500) 2.000 (2.000-2.000) 2.000 (2.000-2.000) 2.00")
        .doesNotContain("to a");
  }

  @Test
  void processorTimeHasEndedThreadsButNoCompilers() {
    Reading before = new Reading(SECOND, Map.of("1", new ThreadTime(false, 10)));
    Map<String, ThreadTime> threads =
        Map.of("1", new ThreadTime(false, 15), "2", new ThreadTime(true, 7));
    assertThat(new Reading(SECOND, threads).since(before)).isEqualTo(new Used(5, 7));
    assertThat(new Reading(2 * SECOND, threads).since(before)).isEqualTo(new Used(SECOND - 7, 7));
  }

  @Test
  void aStopBelongsToTheSecondInWhichItEnds() {
    Timeline result = new Timeline(SECOND);
    result.onAnswer(SECOND + 1, 1_000);
    result.onAnswer(3 * SECOND + 1, 2 * SECOND);
    result.end(4 * SECOND);
    assertThat(result.answersBySecond()).containsExactly(1L, 0L, 1L);
    assertThat(result.second(2).longestStopNanos()).isEqualTo(2 * SECOND);
    assertThat(result.latencies().countAbove(SECOND)).isEqualTo(1);
  }
}
