package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StricterMajorityTest {
  private static final long HOUR = StricterMajority.TIME_TO_RESTART.toNanos();

  private final StricterMajority majority = new StricterMajority();

  @Test
  void accessFilesStopTheNodeAtOnceIfMostMembersHaveOne() {
    assertThat(majority.mustStop(3, 2, 1, 1, 0)).isFalse();
    assertThat(majority.mustStop(3, 2, 1, 1, 2 * HOUR)).isFalse();
    assertThat(majority.mustStop(3, 1, 2, 2, 2 * HOUR)).isTrue();
  }

  @Test
  void aClientCaLeavesTimeForTheRestartWhichASilentMemberDoesNotExtend() {
    assertThat(majority.mustStop(3, 1, 2, 0, 0)).isFalse();
    assertThat(majority.mustStop(3, 1, 1, 0, HOUR / 2)).isFalse();
    assertThat(majority.mustStop(3, 1, 2, 0, HOUR - 1)).isFalse();
    assertThat(majority.mustStop(3, 1, 2, 0, HOUR)).isTrue();
  }

  @Test
  void theTimeBeginsAgainAfterAChangeWasRolledBack() {
    assertThat(majority.mustStop(3, 1, 2, 0, 0)).isFalse();
    assertThat(majority.mustStop(3, 3, 0, 0, 1)).isFalse();
    assertThat(majority.mustStop(3, 1, 2, 0, 2 * HOUR)).isFalse();
  }
}
