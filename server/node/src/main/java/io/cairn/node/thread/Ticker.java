package io.cairn.node.thread;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a task periodically, like {@link NodeThread#every}. The task can ask to sleep for several
 * periods while it expects no work, because waking a thread costs more than most checks.
 */
public final class Ticker {
  private final NodeThread thread;
  private final long periodNanos;
  private final IntUnaryOperator task;

  // Used only by the thread
  private long ranNanos = System.nanoTime();
  private int periods; // the length of the current sleep; 0 before the start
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
   * Starts the ticker, or ends a sleep of several periods early. The task then runs one period
   * after its previous run, or at once if that time has passed, and is told that it has slept for
   * one period. May be called from any thread.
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
