package io.cairn.node.feed;

import io.cairn.node.shard.FailStop;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads that run change feeds, in short tasks called turns. The queue needs no limit, because
 * each subscription and each shard has at most one turn in it. A violated invariant stops the node.
 */
final class FeedThreads implements Executor, AutoCloseable {
  private final ThreadPoolExecutor threads;
  private final FailStop failStop;

  FeedThreads(int count, FailStop failStop) {
    this.failStop = failStop;
    AtomicInteger next = new AtomicInteger();
    threads =
        new ThreadPoolExecutor(
            count,
            count,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread thread = new Thread(task, "cairn-feed-" + next.getAndIncrement());
              thread.setDaemon(true);
              return thread;
            });
    threads.allowCoreThreadTimeOut(true); // most nodes have no feeds
  }

  /** Queues the task, or drops it if the node is stopping. */
  @Override
  public void execute(Runnable turn) {
    try {
      threads.execute(() -> run(turn));
    } catch (RejectedExecutionException stopped) {
      // close() has ended all subscriptions
    }
  }

  private void run(Runnable turn) {
    try {
      turn.run();
    } catch (Throwable violated) {
      failStop.fail("A change feed failed", violated);
    }
  }

  /** Waits until all tasks have ended. Afterwards, none uses a log or a store. */
  @Override
  public void close() {
    threads.shutdown();
    try {
      threads.awaitTermination(1, TimeUnit.MINUTES);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
