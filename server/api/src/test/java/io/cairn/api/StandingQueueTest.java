package io.cairn.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue that drops late calls, as that of reads does, and serves one call a millisecond. */
class StandingQueueTest {
  private static final long MILLI = 1_000_000;
  private static final long DEADLINE = 1_000 * MILLI;

  private record Waiting(long sinceNanos, long ticket) {}

  private final StandingQueue rule = new StandingQueue();
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long nowNanos;
  private int served;
  private int late;
  private int refused;

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 10})
  void aLastingOverloadIsNotForgottenWhenTheQueueHasDrained(int overload) {
    run(4_000, overload);
    served = 0;
    late = 0;

    run(10_000, overload);

    assertThat(late).isZero();
    assertThat(served).isEqualTo(10_000);
  }

  @Test
  void burstsRightAfterAnOverloadDoNotKeepItsEvidenceAlive() {
    run(4_000, 3);
    run(1_000, 0);
    refused = 0;

    for (int burst = 0; burst < 20; burst++) {
      offer(1);
      run(100, 0);
      offer(450);
      run(500, 0);
    }

    assertThat(refused).isZero();
  }

  private void offer(int calls) {
    for (int i = 0; i < calls; i++) {
      if (rule.refuses(1, DEADLINE, nowNanos)) {
        refused++;
      } else {
        waiting.add(new Waiting(nowNanos, rule.enter(1)));
      }
    }
  }

  private void run(int millis, int callsPerMilli) {
    for (int i = 0; i < millis; i++) {
      offer(callsPerMilli);
      nowNanos += MILLI;
      while (!waiting.isEmpty() && nowNanos - waiting.getFirst().sinceNanos() >= DEADLINE) {
        waiting.remove();
        rule.onDropped(1);
        late++;
      }
      if (!waiting.isEmpty()) {
        Waiting next = waiting.remove();
        rule.onServed(1, next.ticket(), nowNanos - next.sinceNanos(), nowNanos);
        served++;
      }
    }
  }
}
