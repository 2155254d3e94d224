package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DutyCycleTest {

  private static void assertDueFrom(DutyCycle share, long nanos) {
    assertThat(share.isDue(nanos - 1)).isFalse();
    assertThat(share.isDue(nanos)).isTrue();
  }

  @Test
  void workRestsInProportionToItsLength() {
    DutyCycle share = new DutyCycle(10, 0, 100, 0);

    share.onWork(1_000, 7);

    assertDueFrom(share, 1_070);
  }

  @Test
  void savedTimePaysForABurstButNoMore() {
    DutyCycle share = new DutyCycle(10, 50, 100, 0);

    share.onWork(1_000, 4);
    assertThat(share.isDue(1_004)).isTrue();
    share.onWork(1_004, 4);

    assertDueFrom(share, 1_030);
  }

  @Test
  void workOutOfTurnAddsToTheRestUpToALimit() {
    DutyCycle share = new DutyCycle(10, 0, 100, 0);

    share.onWork(0, 30);
    share.onWork(30, 30);
    assertDueFrom(share, 600);

    share.onWork(60, 5_000);
    assertDueFrom(share, 1_060);
  }
}
