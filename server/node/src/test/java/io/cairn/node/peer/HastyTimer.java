package io.cairn.node.peer;

import io.cairn.replication.core.Scheduler;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A timer on which time passes 50 times as fast, for tests of timeouts. */
public final class HastyTimer extends ScheduledThreadPoolExecutor implements Scheduler {
  private static final int SPEED = 50;

  public HastyTimer() {
    super(1, new DiscardPolicy());
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // the test waits for what the task does
  public void after(long millis, Runnable task) {
    schedule(task, 1_000 * millis / SPEED, TimeUnit.MICROSECONDS);
  }
}
