package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskFullHandoverTest {
  private static final long FIRST = Long.MAX_VALUE - 10; // System.nanoTime may overflow
  private static final long LATE = FIRST + DiskFullHandover.TIMEOUT_NANOS;

  private final DiskFullHandover diskFullHandover = new DiskFullHandover();

  @Test
  void itIsAwaitedForAWhileSinceTheFirstRefusal() {
    assertThat(diskFullHandover.isAwaited(1, 5, FIRST)).isTrue();
    assertThat(diskFullHandover.isAwaited(1, 5, LATE - 1)).isTrue();
    assertThat(diskFullHandover.isAwaited(1, 5, LATE)).isFalse();
    assertThat(diskFullHandover.isAwaited(1, 5, LATE + DiskFullHandover.TIMEOUT_NANOS)).isFalse();
  }

  @Test
  void anotherLeadershipIsAnotherHandOver() {
    assertThat(diskFullHandover.isAwaited(1, 5, FIRST)).isTrue();
    assertThat(diskFullHandover.isAwaited(3, 5, LATE)).isTrue();
    assertThat(diskFullHandover.isAwaited(3, 5, LATE + DiskFullHandover.TIMEOUT_NANOS)).isFalse();
  }

  @Test
  void soIsADiskThatIsFullAgain() {
    assertThat(diskFullHandover.isAwaited(1, 5, FIRST)).isTrue();
    assertThat(diskFullHandover.isAwaited(1, 9, LATE)).isTrue();
    assertThat(diskFullHandover.isAwaited(1, 9, LATE + DiskFullHandover.TIMEOUT_NANOS)).isFalse();
  }
}
