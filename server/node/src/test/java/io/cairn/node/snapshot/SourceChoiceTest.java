package io.cairn.node.snapshot;

import static io.cairn.replication.core.metadata.NodeMetadata.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Copies travel at a byte a second. Node 2 has sent 100 bytes, and node 1 leads. */
class SourceChoiceTest {
  private static final long SECOND = 1_000_000_000;
  private static final List<Integer> BOTH = List.of(1, 2);

  private final SourceChoice choice = new SourceChoice(2, 1);

  @Test
  void aNewCopyTriesTheLeaderAndThenTheOthers() {
    SourceChoice fresh = new SourceChoice(NONE, 1);
    assertThat(fresh.next(BOTH, 0)).isEqualTo(1);
    fresh.onInterrupted(1, 0);
    assertThat(fresh.next(BOTH, 0)).isEqualTo(2);
    assertThat(fresh.accepts(2, 0, 0)).isTrue();
  }

  @Test
  void aSourceThatIsAwayIsAwaitedForAsLongAsItsFilesAreWorth() {
    assertThat(choice.next(List.of(1), 0)).isEqualTo(1);
    assertThat(choice.accepts(1, 100, 0)).isFalse();
    assertThat(choice.next(List.of(1), 99 * SECOND)).isEqualTo(NONE);
    assertThat(choice.next(BOTH, 99 * SECOND)).isEqualTo(2);

    assertThat(choice.next(List.of(1), 100 * SECOND)).isEqualTo(1);
    assertThat(choice.accepts(1, 100, 100 * SECOND)).isTrue();
  }

  @Test
  void aLongBreakOfAllLinksLosesNothing() {
    long now = 0;
    for (; now < 1_000 * SECOND; now += SECOND) {
      choice.onInterrupted(choice.next(BOTH, now), 100);
    }
    assertThat(choice.accepts(1, 100, now)).isFalse();
    assertThat(choice.next(BOTH, now)).isEqualTo(2);
  }

  /** Its disk is short of space, and it compacts its files as fast as it sends them. */
  @Test
  void aSourceIsLeftOnlyIfItsCopiesGetNoFurther() {
    for (int bytes : new int[] {101, 90, 102, 90, 100}) {
      assertThat(choice.next(BOTH, 0)).isEqualTo(2);
      choice.onInterrupted(2, bytes);
    }
    assertThat(choice.next(BOTH, 0)).isEqualTo(1);
  }

  @Test
  void aDamagedSourceIsNotAwaited() {
    assertThat(choice.next(BOTH, 0)).isEqualTo(2);
    choice.forgetOrigin();
    assertThat(choice.next(BOTH, 0)).isEqualTo(1);
    assertThat(choice.accepts(1, 100, 0)).isTrue();
  }
}
