package io.cairn.replication.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SplitSizeTest {
  private static final long GIB = 1L << 30;

  @Test
  void aShardIsDividedFromTheSizeThatIsSetOrThatSuitsTheDisk() {
    Placement.Disk unknown = new Placement.Disk(0, 0);
    assertThat(unknown.isTooLarge(2, 9 * GIB, 0)).isTrue();
    assertThat(unknown.isTooLarge(2, 7 * GIB, 0)).isFalse();
    assertThat(unknown.isTooLarge(2, 2 * GIB, GIB)).isTrue();

    Placement.Disk small = new Placement.Disk(16 * GIB, 12 * GIB);
    assertThat(small.isTooLarge(2, 2 * GIB, 0)).isTrue();
    assertThat(small.isTooLarge(2, GIB / 2, 0)).isFalse();
  }

  @Test
  void nothingIsDividedWhenTheDiskHasNoRoomForBothParts() {
    assertThat(new Placement.Disk(16 * GIB, 3 * GIB).isTooLarge(2, 2 * GIB, 0)).isFalse();
    assertThat(new Placement.Disk(16 * GIB, 3 * GIB).isTooLarge(2, 2 * GIB, GIB)).isFalse();
  }
}
