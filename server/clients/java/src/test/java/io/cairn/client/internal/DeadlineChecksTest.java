package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DeadlineChecksTest {
  private final Queue<Runnable> planned = new ArrayDeque<>();
  private final AtomicInteger checks = new AtomicInteger();

  /** Each needless check would plan another, so that their number doubled while calls time out. */
  @Test
  void aCheckThatAnEarlierOneHasReplacedDoesNothing() {
    Deadlines deadlines =
        new Deadlines(
            () -> {
              checks.incrementAndGet();
              return List.of();
            },
            (check, delayNanos) -> planned.add(check));
    long nowNanos = System.nanoTime();
    deadlines.watch(nowNanos + TimeUnit.HOURS.toNanos(2));
    deadlines.watch(nowNanos + TimeUnit.HOURS.toNanos(1));
    assertThat(planned).hasSize(2);

    planned.remove().run();
    assertThat(checks).hasValue(0);
    planned.remove().run();
    assertThat(checks).hasValue(1);
  }
}
