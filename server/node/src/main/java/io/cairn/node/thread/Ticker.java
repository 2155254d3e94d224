package io.cairn.node.thread;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task regularly, like {@link NodeThread#every}. The task may sleep through several periods
 * while it expects no work, because a wake-up costs more than most checks.
 */
public final class Ticker {
  private final NodeThread thread;
  private final long periodNanos;
  private final IntUnaryOperator task;

  // Used only by the thread
  private long ranNanos = System.nanoTime();
  private int periods;
  private @Nullable Future<?> next;

  /**
   * @param task gets the number of periods that it has slept, and returns how many to sleep next
   */
  public Ticker(NodeThread thread, long periodMillis, IntUnaryOperator task) {
    this.thread = thread;
    this.task = task;
    periodNanos = TimeUnit.MILLISECONDS.toNanos(periodMillis);
  }

  /**
   * Starts the ticker, or cuts a long sleep short: the next run comes one period after the last,
   * and counts as one. Any thread.
   */
  public void wake() {
    thread.execute(() -> {
      if (periods != 1) {
        if (next != null) {
          next.cancel(false);
        }
        sleep(1);
      }
    });
  }

  private void sleep(int count) {
    periods = count;
    long nanos = ranNanos + count * periodNanos - System.nanoTime();
    next = thread.schedule(this::run, nanos, TimeUnit.NANOSECONDS);
  }

  private void run() {
    int count = task.applyAsInt(periods);
    ranNanos = System.nanoTime();
    sleep(count);
  }
}
