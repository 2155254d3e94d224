package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The clock of node 1, in a cluster of three. */
class ClusterClockTest {
  private static final long HOURS = 7_200_000;

  private long trueMillis = 1_700_000_000_000L;
  private long ownError;
  private final ClusterClock clock =
      new ClusterClock(() -> trueMillis + ownError, this::monotonicMillis);

  private long monotonicMillis() {
    return trueMillis - 1_800_000_000_000L;
  }

  private void read(int nodeId, long error) {
    clock.onAnswer(nodeId, trueMillis + error, monotonicMillis());
  }

  @ParameterizedTest
  @CsvSource({"7200000, 2 h ahead of node 2", "-7200000, 2 h behind node 2", "3000, 3 s ahead"})
  void aWrongClockIsOutvotedAndReported(long error, String words) {
    ownError = error;
    read(2, 0);
    read(3, 0);
    assertThat(List.of(clock.millis(), clock.earliestMillis())).containsOnly(trueMillis);
    assertThat(clock.problems()).singleElement().asString().contains(words);

    ownError = 0;
    assertThat(clock.millis()).as("before the next vote").isEqualTo(trueMillis);
    read(2, 0);
    assertThat(clock.millis()).isEqualTo(trueMillis);
    assertThat(clock.problems()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {HOURS, -HOURS})
  void anotherNodesWrongClockCanOnlyShortenADowntimeUntilItIsOutvoted(long error) {
    read(2, error);
    assertThat(clock.isTied()).isTrue();
    assertThat(clock.earliestMillis()).isEqualTo(trueMillis + Math.min(0, error));
    assertThat(clock.millis()).isEqualTo(trueMillis + Math.max(0, error));
    assertThat(clock.problems()).hasSize(1);

    read(3, 0);
    assertThat(List.of(clock.millis(), clock.earliestMillis())).containsOnly(trueMillis);
    assertThat(clock.problems()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"50, 50", "3000, 0", "0, 3000", "0, 60000"})
  void delaysAndPausesAreNoSkew(long thereMillis, long backMillis) {
    for (int nodeId = 2; nodeId <= 3; nodeId++) {
      long asked = monotonicMillis();
      long theirs = trueMillis + thereMillis + 40;
      trueMillis += thereMillis + backMillis;
      clock.onAnswer(nodeId, theirs, asked);
    }
    assertThat(List.of(clock.millis(), clock.earliestMillis())).containsOnly(trueMillis);
    assertThat(clock.problems()).isEmpty();
  }

  @Test
  void aNodeThatIsDownKeepsItsVoteButRaisesNoProblem() {
    ownError = HOURS;
    read(2, 0);
    read(3, 0);
    trueMillis += 60_000;
    clock.onNodes(List.of(2, 3));
    assertThat(clock.millis()).isEqualTo(trueMillis);
    assertThat(clock.problems()).isEmpty();
  }
}
