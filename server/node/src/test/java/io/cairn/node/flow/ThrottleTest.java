package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writers are slowed down and never stopped. Time and backlog are made up. */
class ThrottleTest {
  private static final long TICK_NANOS = 50_000_000;
  private static final int TICKS_A_SECOND = 20;
  private static final int MIB = 1 << 20;

  private final List<Integer> out = new ArrayList<>();
  private final Throttle<Integer> throttle = new Throttle<>(40 * TICK_NANOS, out::add, () -> {});
  private long nowNanos;
  private int added;

  @Test
  void aStoreThatKeepsUpHoldsNothingBack() {
    throttle.release(Throttle.FIRST_BACKLOG - 1, 0);
    assertThat(throttle.isOpen()).isTrue();
    writeForASecond(100, 256, 1024);
    assertThat(throttle.isOpen()).isFalse();
    throttle.release(0, nowNanos);
    assertThat(out).hasSize(added).isSorted();
    assertThat(throttle.isOpen()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {32, 44, 80})
  void writersGetTheRateOfTheBacklog(int backlog) {
    writeForASecond(backlog, 256, 8192);
    assertThat((double) writeForASecond(backlog, 256, 8192))
        .isCloseTo(Throttle.bytesPerSecond(backlog), withinPercentage(2));
  }

  @Test
  void theLargestValuesAndBacklogStopNobody() {
    for (int second = 0; second < 5; second++) {
      assertThat(writeForASecond(199, 2, 16 * MIB)).isGreaterThanOrEqualTo(3L * 16 * MIB);
    }
  }

  @Test
  void nothingIsHeldLongerThanTheLimit() {
    for (int i = 0; i < 1_000; i++) {
      throttle.add(i, MIB, 0);
    }
    throttle.release(199, 39 * TICK_NANOS);
    assertThat(out).hasSize(1);
    throttle.release(199, 40 * TICK_NANOS);
    assertThat(out).hasSize(1_000);
  }

  /** A compaction takes all files of level 0 that exist at its start, and frees them at its end. */
  @ParameterizedTest
  @ValueSource(ints = {3, 10, 25})
  void theRateSettlesWhereCompactionsKeepUp(int compactedMibPerSecond) {
    long fileBytes = 32L * MIB;
    long level0 = 0;
    long compacting = 0;
    long left = 0;
    List<Long> seconds = new ArrayList<>();
    for (int second = 0; second < 600; second++) {
      assertThat(level0 / fileBytes).isLessThan(150);
      int backlog = Math.max(Throttle.FIRST_BACKLOG, (int) (level0 / fileBytes));
      seconds.add(writeForASecond(backlog, 64, 64 << 10));
      level0 += seconds.get(second);
      left -= (long) compactedMibPerSecond * MIB;
      if (left <= 0) {
        level0 -= compacting;
        compacting = Math.min(level0, 20 * fileBytes);
        left = compacting;
      }
    }
    assertThat(seconds).allMatch(bytes -> bytes > 0.3 * compactedMibPerSecond * MIB);
  }

  /** Keeps so many writes under way, and returns the bytes that were confirmed. */
  private long writeForASecond(int backlog, int inFlight, int bytes) {
    int before = out.size();
    for (int tick = 0; tick < TICKS_A_SECOND; tick++) {
      nowNanos += TICK_NANOS;
      do {
        while (added - out.size() < inFlight) {
          throttle.add(added++, bytes, nowNanos);
        }
        throttle.release(backlog, nowNanos);
      } while (added == out.size());
    }
    return (long) (out.size() - before) * bytes;
  }
}
