package io.cairn.client.internal;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs many short tasks on few threads, although any of them may block. A thread for each task
 * would spend most of its time on being woken.
 *
 * <p>One <i>worker</i> normally runs all queued tasks. If a task has waited for 5 ms, the workers
 * count as stuck: they take no further task, and twice as many new ones replace them. So a thousand
 * tasks that all block have a thread each after ten such steps. Thread-safe.
 */
final class ListenerPool implements Executor {
  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private record Queued(Runnable task, long sinceNanos) {}

  private final Executor threads;

  // Guarded by this
  private final Queue<Queued> queue = new ArrayDeque<>();

  /** Grows whenever the workers are replaced. */
  private long generation;

  /** The number of workers of this generation. */
  private int workers;

  private boolean isSupervised;

  /**
   * @param threads starts each task at once
   */
  ListenerPool(Executor threads) {
    this.threads = threads;
  }

  @Override
  public synchronized void execute(Runnable task) {
    queue.add(new Queued(task, System.nanoTime()));
    if (workers == 0) {
      replaceWorkers(1);
    } else if (!isSupervised) {
      threads.execute(this::supervise);
      isSupervised = true;
    }
  }

  private synchronized void replaceWorkers(int count) {
    long own = ++generation;
    for (workers = 0; workers < count; workers++) {
      threads.execute(() -> work(own));
    }
  }

  private void work(long own) {
    for (Runnable task = nextOrNull(own); task != null; task = nextOrNull(own)) {
      task.run(); // if it throws, the worker counts as stuck
      Thread.interrupted(); // an interrupt must not reach the next task
    }
  }

  private synchronized @Nullable Runnable nextOrNull(long own) {
    if (own != generation) {
      return null;
    }
    Queued next = queue.poll();
    if (next == null) {
      workers--;
      return null;
    }
    return next.task;
  }

  /** Has a thread of its own, because the client's timers also run the callbacks of calls. */
  private void supervise() {
    do {
      LockSupport.parkNanos(PATIENCE_NANOS);
    } while (check());
  }

  /** Replaces stuck workers. Returns false if no task waits any longer. */
  private synchronized boolean check() {
    Queued oldest = queue.peek();
    if (oldest != null && System.nanoTime() - oldest.sinceNanos >= PATIENCE_NANOS) {
      replaceWorkers(Math.clamp(2L * workers, 1, queue.size()));
    }
    isSupervised = oldest != null;
    return isSupervised;
  }
}
