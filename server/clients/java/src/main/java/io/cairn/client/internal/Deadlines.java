package io.cairn.client.internal;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Times out each {@link Exchange} that has passed its deadline. One task looks at all of them when
 * the earliest deadline has passed, because a timer for each would cost as much as sending the
 * request. Thread-safe.
 *
 * <p>Like gRPC's deadlines, it uses {@link System#nanoTime} and not the client's {@link Timer}.
 */
public final class Deadlines {

  /** The shortest pause between two checks for timeouts. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * Its thread ends when nothing is planned. The JVM's own timer thread never ends, and keeps the
   * classes of the program that started it.
   */
  private static final Timer TIMER = new SystemTimer();

  private final Supplier<? extends Iterable<? extends Exchange>> exchanges;
  private final ObjLongConsumer<Runnable> planner;

  /** When the next check for timeouts is due; {@link Long#MAX_VALUE} if none is planned. */
  private final AtomicLong nextNanos = new AtomicLong(Long.MAX_VALUE);

  /**
   * Watches a changing collection of exchanges.
   *
   * @param exchanges returns all exchanges that may still time out, and possibly some that have
   *     ended
   */
  Deadlines(Supplier<? extends Iterable<? extends Exchange>> exchanges) {
    this(exchanges, Deadlines::runLater);
  }

  /**
   * @param planner runs a check after this many nanoseconds
   */
  Deadlines(
      Supplier<? extends Iterable<? extends Exchange>> exchanges,
      ObjLongConsumer<Runnable> planner) {
    this.exchanges = exchanges;
    this.planner = planner;
  }

  /**
   * Plans a check for timeouts at this deadline. The exchange must already be among those that the
   * constructor's supplier returns.
   */
  void watch(long deadlineNanos) {
    long planned = nextNanos.get();
    while (deadlineNanos < planned) {
      if (nextNanos.compareAndSet(planned, deadlineNanos)) {
        long pause = Math.max(PAUSE_NANOS, deadlineNanos - System.nanoTime());
        planner.accept(() -> endLate(deadlineNanos), pause);
        return;
      }
      planned = nextNanos.get();
    }
  }

  public static void runLater(Runnable task, long delayNanos) {
    TIMER.schedule(() -> runAlone(task), delayNanos);
  }

  /**
   * A timeout may run code of the user, so it must leave the shared timer thread. The common pool
   * will not do, because the program may keep it busy.
   */
  private static void runAlone(Runnable task) {
    Thread thread = new Thread(task, "cairn-client-deadlines");
    thread.setDaemon(true);
    thread.start();
  }

  private void endLate(long plannedNanos) {
    if (!nextNanos.compareAndSet(plannedNanos, Long.MAX_VALUE)) {
      return; // An earlier check has replaced this one, and plans the next itself.
    }
    long nowNanos = System.nanoTime();
    long earliest = Long.MAX_VALUE;
    for (Exchange each : exchanges.get()) {
      if (each.isOver()) {
        continue;
      }
      if (each.deadlineNanos() - nowNanos <= 0) {
        each.onTimeout();
      }
      if (!each.isOver()) {
        earliest = Math.min(earliest, each.deadlineNanos());
      }
    }
    watch(earliest);
  }
}
