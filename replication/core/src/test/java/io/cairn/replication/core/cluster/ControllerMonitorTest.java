package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.NodeMetadata;
import org.junit.jupiter.api.Test;

class ControllerMonitorTest {
  private static final int SELF = 1;
  private static final int OTHER = 2;
  private static final int TIMEOUT_TICKS = 20;

  private final ControllerMonitor watch = new ControllerMonitor(SELF, TIMEOUT_TICKS);

  private int ticksUntilLost(int controller, int limit) {
    for (int ticks = 1; ticks <= limit; ticks++) {
      if (watch.isLost(controller, 1)) {
        return ticks;
      }
    }
    return -1;
  }

  @Test
  void aSilentControllerIsLostOnceAfterTheTimeout() {
    watch.isLost(OTHER, 1);
    assertThat(ticksUntilLost(OTHER, 100)).isEqualTo(TIMEOUT_TICKS);
    assertThat(ticksUntilLost(OTHER, 100)).isEqualTo(-1);

    watch.onHeartbeat(OTHER);
    assertThat(ticksUntilLost(OTHER, 100)).isEqualTo(TIMEOUT_TICKS);
  }

  @Test
  void aNewControllerHasItsFullTime() {
    watch.isLost(OTHER, 1);
    assertThat(ticksUntilLost(OTHER, TIMEOUT_TICKS - 1)).isEqualTo(-1);
    assertThat(watch.isLost(3, 1)).isFalse();
    assertThat(ticksUntilLost(3, 100)).isEqualTo(TIMEOUT_TICKS);
  }

  @Test
  void neitherThisNodeNorNobodyIsLost() {
    assertThat(ticksUntilLost(SELF, 100)).isEqualTo(-1);
    assertThat(ticksUntilLost(NodeMetadata.NONE, 100)).isEqualTo(-1);
  }

  @Test
  void aPauseOfThisNodeIsNoSilenceOfTheOther() {
    watch.isLost(OTHER, 1);
    assertThat(watch.isLost(OTHER, 10 * TIMEOUT_TICKS)).isFalse();
    assertThat(ticksUntilLost(OTHER, 100)).isEqualTo(TIMEOUT_TICKS);
  }
}
