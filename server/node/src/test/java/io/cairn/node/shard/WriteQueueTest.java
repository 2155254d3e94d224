package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard that confirms ten writes in a millisecond, each after a least time, for 20 s. */
class WriteQueueTest {
  private static final long MILLI = 1_000_000;
  private static final int MILLIS = 20_000;
  private static final int CAPACITY = 10;

  private final WriteQueue queue = new WriteQueue();
  private final ReplyLane lane = new ReplyLane(Runnable::run);
  private int refused;
  private int inTime;

  @ParameterizedTest
  @ValueSource(ints = {3, 10})
  void anOverloadedShardWorksForClientsThatStillWait(int overload) {
    run(overload * CAPACITY, 5, 1_000);
    assertThat(inTime).isGreaterThan(MILLIS * CAPACITY * 8 / 10);
  }

  @Test
  void aDistantMajorityIsNoOverload() {
    run(CAPACITY / 2, 700, 1_000);
    assertThat(refused).isZero();
  }

  @Test
  void aWriteWhoseDeadlineHasPassedIsNotCarriedOut() {
    assertThat(queue.tryEnter(write(0, 1), 100, 2 * MILLI)).isFalse();
  }

  @Test
  void burstsAreTakenAgainSoonAfterAPause() {
    List<OwnWrite> paused = enter(2, 0);
    confirm(paused.subList(0, 1), 100 * MILLI);
    confirm(paused.subList(1, 2), 900 * MILLI);

    List<OwnWrite> burst = List.of();
    for (long now = 1_000 * MILLI; now < 2_000 * MILLI; now += 50 * MILLI) {
      burst = enter(300, now);
      confirm(burst, now + 20 * MILLI);
    }
    assertThat(burst.size()).isEqualTo(300);
  }

  private List<OwnWrite> enter(int count, long now) {
    return Stream.generate(() -> write(now, 1_000))
        .limit(count)
        .filter(write -> queue.tryEnter(write, 100, now))
        .toList();
  }

  private void confirm(List<OwnWrite> writes, long now) {
    for (OwnWrite write : writes) {
      write.settle(new WriteResult.Confirmed(1, false));
      queue.leave(write, now);
    }
  }

  private OwnWrite write(long nowNanos, int deadlineMillis) {
    return new OwnWrite(lane, nowNanos, nowNanos + deadlineMillis * MILLI, result -> {}, () -> {});
  }

  private void run(int offered, int leastMillis, int deadlineMillis) {
    Deque<OwnWrite> waiting = new ArrayDeque<>();
    for (long now = 0; now < MILLIS * MILLI; now += MILLI) {
      for (int i = 0; i < offered; i++) {
        OwnWrite write = write(now, deadlineMillis);
        if (queue.tryEnter(write, 100, now)) {
          waiting.add(write);
        } else {
          refused++;
        }
      }
      for (int i = 0;
          i < CAPACITY
              && !waiting.isEmpty()
              && now - waiting.getFirst().beganNanos() >= leastMillis * MILLI;
          i++) {
        OwnWrite write = waiting.remove();
        write.settle(new WriteResult.Confirmed(1, false));
        queue.leave(write, now);
        inTime += now <= write.deadlineNanos() ? 1 : 0;
      }
    }
  }
}
