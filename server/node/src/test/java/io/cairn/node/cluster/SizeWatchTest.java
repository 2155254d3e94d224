package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.placement.Placement;
import org.junit.jupiter.api.Test;

class SizeWatchTest {
  private static final long GIB = 1L << 30;

  @Test
  void aShardIsDividedFromTheSizeThatIsSetOrThatSuitsTheDisk() {
    Placement.Disk unknown = new Placement.Disk(0, 0);
    assertThat(SizeWatch.isLarge(2, 9 * GIB, 0, unknown)).isTrue();
    assertThat(SizeWatch.isLarge(2, 7 * GIB, 0, unknown)).isFalse();
    assertThat(SizeWatch.isLarge(2, 2 * GIB, GIB, unknown)).isTrue();

    Placement.Disk small = new Placement.Disk(16 * GIB, 12 * GIB);
    assertThat(SizeWatch.isLarge(2, 2 * GIB, 0, small)).isTrue();
    assertThat(SizeWatch.isLarge(2, GIB / 2, 0, small)).isFalse();
  }

  @Test
  void nothingIsDividedWhenTheDiskHasNoRoomForBothParts() {
    assertThat(SizeWatch.isLarge(2, 2 * GIB, 0, new Placement.Disk(16 * GIB, 3 * GIB))).isFalse();
    assertThat(SizeWatch.isLarge(2, 2 * GIB, GIB, new Placement.Disk(16 * GIB, 3 * GIB))).isFalse();
  }
}
