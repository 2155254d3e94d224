package io.cairn.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** A node that answers one operation in each millisecond, and refuses none. */
class BacklogTest {
  private static final long MILLI = 1_000_000;
  private static final long DEADLINE = 1_000 * MILLI;

  private record Sent(long ticket, long atNanos) {}

  private final Backlog[] backlogs = Backlog.ofStream();
  private final Backlog writes = Backlog.of(backlogs, 0, true);
  private final Queue<Sent> unanswered = new ArrayDeque<>();
  private long nowNanos;
  private int refused;
  private int inTime;
  private boolean isFailing;
  private boolean isStalled;

  @Test
  void mostOfTheCapacitySurvivesThreeTimesAsManyCalls() {
    run(3_000, 3);
    inTime = 0;

    run(5_000, 3);

    assertThat(inTime).isGreaterThan(4_900);
    assertThat(Backlog.of(backlogs, 0, false).enter(1, DEADLINE, nowNanos, isFailing))
        .as("a read")
        .isEqualTo(Backlog.UNOBSERVED);
    assertThat(Backlog.of(backlogs, 1, true).enter(1, DEADLINE, nowNanos, isFailing))
        .as("a write to another shard")
        .isEqualTo(Backlog.UNOBSERVED);
  }

  @Test
  void mostOfTheCapacitySurvivesAlsoAtANodeThatStallsNowAndThen() {
    run(3_000, 3);
    isFailing = true;
    inTime = 0;

    for (int stall = 0; stall < 10; stall++) {
      isStalled = true;
      run(400, 3);
      isStalled = false;
      run(1_500, 3);
    }

    assertThat(inTime).isGreaterThan(13_500);
  }

  @Test
  void aLongQueueIsNotShortenedWhileNoCallFails() {
    run(1, 1);
    run(100, 8);
    run(5_000, 1);

    assertThat(refused).isZero();
  }

  @Test
  void burstsThatEndInHalfOfTheDeadlineAreServedAlsoAfterAnOverload() {
    run(3_000, 3);
    run(3_000, 0);
    refused = 0;

    for (int burst = 0; burst < 10; burst++) {
      run(1, 490);
      run(500, 0);
    }

    assertThat(refused).isZero();
  }

  private void run(int millis, int callsPerMilli) {
    for (int i = 0; i < millis; i++) {
      for (int call = 0; call < callsPerMilli; call++) {
        long ticket = writes.enter(1, DEADLINE, nowNanos, isFailing);
        if (ticket == Backlog.REFUSED) {
          refused++;
        } else {
          unanswered.add(new Sent(ticket, nowNanos));
        }
      }
      nowNanos += MILLI;
      Sent next = isStalled ? null : unanswered.poll();
      if (next != null) {
        writes.onServed(1, next.ticket, nowNanos - next.atNanos, nowNanos);
        inTime += nowNanos - next.atNanos < DEADLINE ? 1 : 0;
      }
    }
  }
}
