package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LatencyRankingTest {
  private final LatencyRanking<Integer> ranking = new LatencyRanking<>();

  private List<Integer> measure(double... millis) {
    ranking.keep(List.of(0, 1, 2));
    for (int node = 0; node < millis.length; node++) {
      ranking.onMeasured(node, (long) (millis[node] * 1e6));
    }
    return ranking.order();
  }

  @Test
  void twoMeasurementsChangeTheOrderButOneDoesNot() {
    assertThat(measure(60, 30, 1)).containsExactly(0, 1, 2);
    assertThat(measure(60, 30, 1)).containsExactly(2, 1, 0);
    assertThat(measure(60, 30, 500)).containsExactly(2, 1, 0);
    assertThat(measure(60, 30, 500)).containsExactly(1, 0, 2);
  }

  @Test
  void jitterChangesNothing() {
    Random random = new Random(1);
    for (int i = 0; i < 1000; i++) {
      assertThat(measure(random.doubles(3, 1, 2).toArray())).containsExactly(0, 1, 2);
    }
  }

  @Test
  void aNodeThatFailedReturnsAfterTwoMeasurements() {
    measure(1, 30, 60);
    ranking.onFailed(0);

    assertThat(measure(1, 30, 60)).containsExactly(1, 2, 0);
    assertThat(measure(1, 30, 60)).containsExactly(0, 1, 2);
  }
}
