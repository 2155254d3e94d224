package io.cairn.compare.client;

import io.cairn.rig.load.Answer;
import io.cairn.rig.load.LoopClock;
import io.cairn.rig.load.PacedLoop;
import io.cairn.rig.load.Schedule;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures how long nothing can be written after the leader was killed. Sends a strong put every
 * few milliseconds, whatever happened to the earlier ones, so that the clients' retries do not
 * influence the result.
 */
final class Failover {
  private static final long INTERVAL_NANOS = 5_000_000;
  private static final long BEFORE_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);

  /**
   * The most puts in flight; the next put waits until one is answered. Lower than any client's own
   * limit.
   */
  private static final int MAX_UNDER_WAY = 4_000;

  private final Target target;
  private final Call put;
  private final Dataset data;
  private final CountDownLatch acknowledged = new CountDownLatch(1);
  private final CountDownLatch back = new CountDownLatch(1);

  /** Time at which the leader was killed; 0 before. */
  private volatile long killedNanos;

  /** When the first put sent after the kill was acknowledged; 0 until then. */
  private final AtomicLong backNanos = new AtomicLong();

  Failover(Target target, Dataset data) throws Exception {
    this.target = target;
    this.put = target.call(Operation.STRONG_PUT);
    this.data = data;
  }

  /**
   * Kills the leader's process, like {@code kill -9}.
   *
   * @param processes "endpoint=pid" of each node, separated by commas
   * @return microseconds until a put that was sent after the kill was acknowledged
   */
  long killLeader(String processes) throws Exception {
    PacedLoop puts =
        new PacedLoop(new Schedule.Ticks(1, INTERVAL_NANOS), MAX_UNDER_WAY, LoopClock.real());
    puts.start(
        "puts",
        (number, answer) -> put.start(data, (int) (number % data.size()), new Attempt(answer)));
    try {
      TimeUnit.NANOSECONDS.sleep(BEFORE_NANOS);
      await(acknowledged);
      long pid = pidOf(target.leader(), processes);
      killedNanos = System.nanoTime();
      ProcessHandle.of(pid).orElseThrow().destroyForcibly();
      await(back);
    } finally {
      puts.stop();
    }
    return TimeUnit.NANOSECONDS.toMicros(backNanos.get() - killedNanos);
  }

  private static long pidOf(String leader, String processes) {
    for (String process : processes.split(",", -1)) {
      int equals = process.indexOf('=');
      if (process.substring(0, equals).equals(leader)) {
        return Long.parseLong(process.substring(equals + 1));
      }
    }
    throw new IllegalStateException("the leader is at " + leader + ", not one of " + processes);
  }

  private static void await(CountDownLatch put) throws InterruptedException {
    if (!put.await(LIMIT_NANOS, TimeUnit.NANOSECONDS)) {
      throw new IllegalStateException("no put was acknowledged within a minute");
    }
  }

  private final class Attempt implements Answer {
    private final long sentNanos = System.nanoTime();
    private final Answer answer;

    Attempt(Answer answer) {
      this.answer = answer;
    }

    @Override
    public void succeeded() {
      long now = System.nanoTime();
      answer.succeeded();
      acknowledged.countDown();
      if (killedNanos != 0 && sentNanos - killedNanos > 0) {
        backNanos.compareAndSet(0, now);
        back.countDown();
      }
    }

    @Override
    public void failed(Throwable cause) {
      answer.failed(cause);
    }
  }
}
