package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LingerPolicyTest {

  private final LingerPolicy rule = new LingerPolicy();

  private void hold(int proposals) {
    for (int i = 0; i < proposals; i++) {
      rule.onHeld(100, 0);
    }
  }

  private long release(int proposals) {
    hold(proposals);
    assertThat(rule.nanosToHold(0)).isZero();
    return rule.onReleased();
  }

  @Test
  void neitherALoneWriteNorASecondOneWaits() {
    long era = release(1);
    for (int i = 0; i < 10; i++) {
      release(1);
      rule.onAnswered(era);
    }
  }

  @Test
  void proposalsWaitUntilTheyAreAsManyAsAreUnderWay() {
    long era = release(4);
    hold(2);
    assertThat(rule.nanosToHold(7)).isEqualTo(LingerPolicy.MAX_NANOS - 7);
    rule.onAnswered(era);
    assertThat(rule.nanosToHold(8)).isPositive();
    hold(1);
    assertThat(rule.nanosToHold(9)).isZero();
  }

  @Test
  void manyBytesDoNotWait() {
    release(100);
    rule.onHeld((int) LingerPolicy.MAX_BYTES, 0);
    assertThat(rule.nanosToHold(0)).isZero();
  }

  @Test
  void lateAnswersHoldOthersUpOnlyOnceAndAreNotCountedWhenTheyCome() {
    long stalled = release(100);
    hold(1);
    assertThat(rule.nanosToHold(LingerPolicy.MAX_NANOS)).isZero();
    rule.onReleased();
    release(1);

    rule.onAnswered(stalled);
    hold(1);
    assertThat(rule.nanosToHold(0)).isPositive();
  }
}
