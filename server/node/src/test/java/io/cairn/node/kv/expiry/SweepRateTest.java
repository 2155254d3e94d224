package io.cairn.node.kv.expiry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;

class SweepRateTest {
  @Test
  void writersThatAreFiveTimesAsFastAsTheSweepCannotLeaveItBehind() {
    SweepRate rate = new SweepRate();
    Deque<Long> deadlines = new ArrayDeque<>();
    double limit = SweepRate.NO_LIMIT;
    long swept = 0;
    for (long millis = 0; millis < 600_000; millis += 100) {
      for (int i = 0; i < (limit == SweepRate.NO_LIMIT ? 500 : limit / 10); i++) {
        deadlines.add(millis + 2_000);
      }
      int handled = 0;
      for (; handled < 100 && deadlines.getFirst() <= millis; handled++) {
        deadlines.remove();
      }
      long lateMillis = Math.max(0, millis - deadlines.getFirst());
      assertThat(lateMillis).isLessThan(20_000);
      limit = rate.onSwept(handled, lateMillis, millis * 1_000_000);
      swept += handled;
    }
    assertThat(swept).isGreaterThan(500_000);
  }
}
