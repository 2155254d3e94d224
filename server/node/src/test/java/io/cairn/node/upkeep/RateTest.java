package io.cairn.node.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class RateTest {
  private static final long SECOND = 1_000_000_000;

  private Rate load = Rate.NONE;
  private long operations = 5_000_000; // most of them before the first measurement
  private long now = -3 * SECOND;

  private void run(int seconds, int perSecond) {
    for (int i = 0; i < seconds; i++) {
      load = load.next(operations, now);
      operations += perSecond;
      now += SECOND;
    }
  }

  @Test
  void followsWhatLastsAndNotEveryWave() {
    run(120, 1_000);
    assertThat(load.perSecond()).isCloseTo(1_000, within(10.0));
    run(2, 10_000);
    assertThat(load.perSecond()).isLessThan(2_000);
    run(120, 0);
    assertThat(load.perSecond()).isBetween(0.0, 10.0);
  }

  @Test
  void beginsAnewWithAnotherReplica() {
    run(60, 1_000);
    operations = 7;
    run(1, 1_000);
    assertThat(load.perSecond()).isZero();
    run(120, 1_000);
    assertThat(load.perSecond()).isCloseTo(1_000, within(10.0));
  }
}
