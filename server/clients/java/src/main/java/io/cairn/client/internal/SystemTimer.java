package io.cairn.client.internal;

import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer on the real clock. Its daemon thread exists only while tasks are scheduled. */
public final class SystemTimer implements Timer {

  private final ScheduledThreadPoolExecutor executor;

  public SystemTimer() {
    executor =
        new ScheduledThreadPoolExecutor(
            1,
            SystemTimer::newThread,
            (task, closed) -> {}); // after close, CallState fails the calls that wait
    executor.setKeepAliveTime(1, TimeUnit.SECONDS);
    executor.allowCoreThreadTimeOut(true);
  }

  /**
   * Creates the timer's thread with a fixed context class loader. The thread would otherwise
   * inherit the class loader of whichever caller starts it, and keep that loader alive.
   */
  private static Thread newThread(Runnable work) {
    Thread thread = new Thread(work, "cairn-client-retry");
    thread.setDaemon(true);
    thread.setContextClassLoader(SystemTimer.class.getClassLoader());
    return thread;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // the tasks report to their calls
  public void schedule(Runnable task, long delayNanos) {
    executor.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
