package io.cairn.node.thread;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.replication.core.Scheduler;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread of the node, for tasks that run now, later or regularly. A task that throws stops the
 * node: otherwise its work would end in silence. Tasks that arrive after {@link #close} are
 * dropped.
 */
@SuppressWarnings("FutureReturnValueIgnored") // afterExecute looks at each future
public final class NodeThread extends ScheduledThreadPoolExecutor
    implements Scheduler, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeThread.class);
  private static final long CLOSE_SECONDS = 60;

  private final FailStop failStop;
  private volatile @Nullable Thread own;

  public NodeThread(String name, FailStop failStop) {
    super(1, factory(name, failStop), new DiscardPolicy());
    this.failStop = failStop;
    setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Returns a factory of daemon threads that stop the node if they end with an exception.
   *
   * @param name may contain {@code %d} for the number of the thread
   */
  public static ThreadFactory factory(String name, FailStop failStop) {
    return new ThreadFactoryBuilder()
        .setNameFormat(name)
        .setDaemon(true)
        .setThreadFactory(work -> {
          // A program's thread may start it, and must not lend it its class loader.
          Thread thread = new Thread(work);
          thread.setContextClassLoader(NodeThread.class.getClassLoader());
          return thread;
        })
        .setUncaughtExceptionHandler(
            (thread, failed) -> failStop.fail(thread.getName() + " failed", failed))
        .build();
  }

  /**
   * Returns threads that end when they have no work. They drop the tasks that follow a shutdown.
   */
  public static ThreadPoolExecutor pool(String name, int threads, FailStop failStop) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            factory(name, failStop),
            new DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Lets the threads finish their queued tasks, and waits at most this long for that. */
  public static void end(ExecutorService threads, long seconds) {
    threads.shutdown();
    if (!Uninterruptibles.awaitTerminationUninterruptibly(threads, seconds, TimeUnit.SECONDS)) {
      LOG.warn("A thread still works {} s after it was told to end", seconds);
    }
  }

  @Override
  public void after(long millis, Runnable task) {
    schedule(task, millis, TimeUnit.MILLISECONDS);
  }

  /**
   * Runs the task repeatedly, with this pause before each run. Runs that were missed during a stall
   * are skipped, because they would all come before the heartbeats that arrived meanwhile.
   */
  public void every(long pauseMillis, Runnable task) {
    scheduleWithFixedDelay(task, pauseMillis, pauseMillis, TimeUnit.MILLISECONDS);
  }

  public boolean isCurrent() {
    return Thread.currentThread() == own;
  }

  @Override
  protected void beforeExecute(Thread thread, Runnable task) {
    own = thread;
  }

  @Override
  protected void afterExecute(Runnable task, Throwable unused) {
    if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
      try {
        Uninterruptibles.getUninterruptibly(future);
      } catch (ExecutionException failed) {
        Throwable cause = failed.getCause() == null ? failed : failed.getCause();
        if (!isShutdown() || cause instanceof Error) { // else it has met a part that is closed
          failStop.fail(Thread.currentThread().getName() + " failed", cause);
        }
      }
    }
  }

  /** Drops the delayed tasks, and waits until the others have ended. */
  @Override
  public void close() {
    end(this, CLOSE_SECONDS);
  }
}
