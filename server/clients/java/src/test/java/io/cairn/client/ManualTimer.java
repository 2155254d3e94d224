package io.cairn.client;

import io.cairn.client.internal.Timer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/** A clock that moves only when a delayed task is scheduled or when the test advances it. */
final class ManualTimer implements Timer {

  /** The delays of all tasks, in order. */
  final List<Long> delaysNanos = new ArrayList<>();

  /** The tasks that were scheduled while {@link #hold} was true, and so were not run. */
  final Deque<Runnable> held = new ArrayDeque<>();

  boolean hold;
  private long nowNanos = 1_000_000_000L;

  void advance(long nanos) {
    nowNanos += nanos;
  }

  @Override
  public long nanoTime() {
    return nowNanos;
  }

  @Override
  public void schedule(Runnable task, long delayNanos) {
    delaysNanos.add(delayNanos);
    if (held.size() > 100_000) {
      throw new AssertionError("tasks are scheduled without end");
    }
    if (hold) {
      held.add(task);
    } else {
      nowNanos += delayNanos;
      task.run();
    }
  }

  @Override
  public void close() {
    held.clear();
  }
}
