package io.cairn.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.flow.Limit;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A shard with group commit, which can confirm ten writes a millisecond, in simulated time. */
class WriteQueueTest {
  private static final long MILLI = 1_000_000;
  private static final int MILLIS = 20_000;
  private static final int CAPACITY = 10;

  private final WriteQueue queue = new WriteQueue();
  private final ReplyLane lane = new ReplyLane(Runnable::run);
  private final Deque<OwnWrite> waiting = new ArrayDeque<>();
  private int syncMillis = 5;
  private int roundTripMillis;
  private int pausedUntilMillis;
  private int nowMillis;
  private int refused;
  private int inTime;
  private int late;

  @ParameterizedTest
  @CsvSource({"2,5,0", "3,1,0", "3,100,0", "3,100,100", "3,200,0", "10,5,0"})
  void anOverloadedShardWorksForClientsThatStillWait(int overload, int sync, int roundTrip) {
    syncMillis = sync;
    roundTripMillis = roundTrip;
    run(MILLIS, now -> offer(overload * CAPACITY, 100, 1_000));
    assertThat(inTime).isGreaterThan(MILLIS * CAPACITY * 7 / 10);

    late = 0;
    run(MILLIS, now -> offer(overload * CAPACITY, 100, 1_000));
    assertThat(late).as("writes that fail slowly, once the queue stands").isZero();
  }

  @Test
  void patientWritesAndEventualOnesPassAStandingQueue() {
    run(5_000, now -> offer(3 * CAPACITY, 100, 1_000));
    offer(1_000, 100, 1_000);
    assertThat(enter(write(1_000), Consistency.STRONG, 100)).isEqualTo(Limit.WRITE_QUEUE);
    assertThat(enter(write(5_000), Consistency.STRONG, 100)).isNull();
    assertThat(enter(write(1_000), Consistency.EVENTUAL, 100)).isNull();
  }

  @Test
  void nothingIsRefusedOnceAnOverloadHasEnded() {
    run(5_000, now -> offer(3 * CAPACITY, 100, 1_000));
    run(2_000, now -> offer(1, 100, 1_000));
    refused = 0;
    offer(4_000, 100, 1_000);
    assertThat(refused).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 60, 100})
  void aBurstAfterATrickleIsNoOverload(int sync) {
    syncMillis = sync;
    roundTripMillis = sync;
    run(
        MILLIS,
        now -> {
          offer(now % 30 == 0 ? 1 : 0, 10, 1_000);
          offer(now % 2_500 == 2_499 ? 100 : 0, 20_000, 1_000);
        });
    assertThat(refused).isZero();
  }

  @Test
  void aDistantMajorityIsNoOverload() {
    roundTripMillis = 700;
    run(MILLIS, now -> offer(now % 1_000 == 999 ? 500 : CAPACITY / 2, 100, 1_000));
    assertThat(refused).isZero();
  }

  @Test
  void aPauseIsNoOverload() {
    run(
        MILLIS,
        now -> {
          pausedUntilMillis = now % 3_000 == 1_000 ? now + 800 : pausedUntilMillis;
          offer(now % 50 == 0 ? 30 : 0, 100, 1_000);
        });
    assertThat(refused).isZero();
  }

  @Test
  void aWriteWhoseDeadlineHasPassedIsNotCarriedOut() {
    assertThat(enter(write(-1), Consistency.STRONG, 100)).isEqualTo(Limit.DEADLINE);
  }

  private @Nullable Limit enter(OwnWrite write, Consistency level, int bytes) {
    return queue.enterOrRefuse(write, level, bytes, nowMillis * MILLI);
  }

  private OwnWrite write(int deadlineMillis) {
    return new OwnWrite(
        lane, nowMillis * MILLI, (nowMillis + deadlineMillis) * MILLI, result -> {}, () -> {});
  }

  private void offer(int count, int bytes, int deadlineMillis) {
    for (int i = 0; i < count; i++) {
      OwnWrite write = write(deadlineMillis);
      if (enter(write, Consistency.STRONG, bytes) == null) {
        waiting.add(write);
      } else {
        refused++;
      }
    }
  }

  private void run(int millis, IntConsumer clients) {
    for (int end = nowMillis + millis; nowMillis < end; nowMillis++) {
      clients.accept(nowMillis);
      if (nowMillis % syncMillis == 0 && nowMillis >= pausedUntilMillis) {
        takeGroup().forEach(this::confirm);
      }
    }
  }

  private List<OwnWrite> takeGroup() {
    long latestNanos = (nowMillis - syncMillis - roundTripMillis) * MILLI;
    List<OwnWrite> group = new ArrayList<>();
    while (group.size() < CAPACITY * syncMillis
        && !waiting.isEmpty()
        && waiting.getFirst().beganNanos() <= latestNanos) {
      group.add(waiting.remove());
    }
    return group;
  }

  private void confirm(OwnWrite write) {
    write.settle(new WriteResult.Confirmed(1, false));
    queue.leave(write, nowMillis * MILLI);
    if (nowMillis * MILLI <= write.deadlineNanos()) {
      inTime++;
    } else {
      late++;
    }
  }
}
