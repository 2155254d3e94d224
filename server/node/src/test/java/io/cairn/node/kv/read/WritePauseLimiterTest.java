package io.cairn.node.kv.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WritePauseLimiterTest {
  private static final long MILLI = 1_000_000;

  private long nowNanos;
  private final WritePauseLimiter turns = new WritePauseLimiter(() -> nowNanos);
  private final Deque<Scan> granted = new ArrayDeque<>();

  private final class Scan implements WritePauseLimiter.Waiter {
    @Override
    public void onTurn() {
      granted.add(this);
    }

    @Override
    public void onOverdue() {
      turns.leave(this, 0);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 20, 500})
  void greedyReadersPauseWritesForATenthOfTheTime(int pauseMillis) {
    nowNanos += 3_600_000 * MILLI; // an idle hour saves no more than a second
    long endNanos = nowNanos + 100_000 * MILLI;
    turns.enter(new Scan());
    turns.enter(new Scan());
    long pausedMillis = 0;
    while (nowNanos < endNanos) {
      Scan scan = granted.poll();
      assertThat(granted).isEmpty();
      if (scan == null) {
        nowNanos += 50 * MILLI;
        turns.advance();
      } else {
        nowNanos += pauseMillis * MILLI;
        pausedMillis += pauseMillis;
        turns.leave(scan, pauseMillis * MILLI);
        turns.enter(scan);
      }
    }
    assertThat(pausedMillis).isBetween(9_900L, 10_100L + pauseMillis);
  }

  @Test
  void aScanThatHangsOrLeavesDoesNotBlockTheNext() {
    List<Scan> scans = List.of(new Scan(), new Scan(), new Scan());
    scans.forEach(turns::enter);
    turns.leave(scans.get(1), 0);
    turns.advance();
    assertThat(granted).containsExactly(scans.get(0));
    nowNanos += 6_000 * MILLI;
    turns.advance();
    turns.advance();
    assertThat(granted).containsExactly(scans.get(0), scans.get(2));
  }
}
