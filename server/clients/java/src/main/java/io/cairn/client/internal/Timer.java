package io.cairn.client.internal;

/** The clock and the timer for retries. Tests use their own implementation. */
public interface Timer extends AutoCloseable {

  /** Monotonic time. Only differences are meaningful. */
  long nanoTime();

  /** Runs a task once after a delay, on a thread of the timer. */
  void schedule(Runnable task, long delayNanos);

  /** Drops the tasks that have not run yet. */
  @Override
  void close();
}
