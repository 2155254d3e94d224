package io.cairn.client.internal;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the user's code. Listeners run on the client's own threads, and may block. The callbacks of
 * a call's future run on the thread that brings the answer, because a hand-over would cut the
 * throughput to a fifth. The client needs that thread, so it never waits there. Thread-safe.
 *
 * <p>The listeners' threads are not virtual. A program whose own virtual threads kept all carriers
 * busy would otherwise not hear that it has lost a lock.
 */
public final class Callbacks implements Executor, AutoCloseable {
  private final ThreadFactory threads =
      new ThreadFactoryBuilder().setNameFormat("cairn-client-listener").setDaemon(true).build();

  private final ThreadPoolExecutor pool =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          threads,
          (task, closed) -> threads.newThread(task).start());

  private final ListenerPool listeners = new ListenerPool(pool);

  /** Not null while this thread runs the callbacks of a call. */
  @SuppressWarnings("ThreadLocalUsage") // the threads of another client are free to wait
  private final ThreadLocal<@Nullable Boolean> completing = new ThreadLocal<>();

  /** Runs a task at once, on a thread of its own. Works after {@link #close} too. */
  @Override
  public void execute(Runnable task) {
    pool.execute(task);
  }

  /**
   * Like {@link #execute}, for one of many tasks that are usually short. See {@link ListenerPool}.
   */
  public void executeListener(Runnable task) {
    listeners.execute(task);
  }

  /** Completes the future of a call with its failure, or with its result if there is none. */
  public <R extends @Nullable Object> void complete(
      CompletableFuture<R> call, @Nullable R result, @Nullable Throwable failure) {
    boolean marks = call.getNumberOfDependents() > 0 && mayBlock();
    if (marks) {
      completing.set(true);
    }
    try {
      if (failure == null) {
        call.complete(result);
      } else {
        call.completeExceptionally(failure);
      }
    } finally {
      if (marks) {
        completing.set(null); // remove() would make each call allocate an entry
      }
    }
  }

  public boolean mayBlock() {
    return completing.get() == null;
  }

  public void requireMayBlock() {
    if (!mayBlock()) {
      throw new IllegalStateException(
          "A callback of an asynchronous call must not make a blocking call, because it runs on the"
              + " thread that brings the answers: use async(), or thenApplyAsync.");
    }
  }

  /** Ends the idle threads. */
  @Override
  public void close() {
    pool.shutdown();
  }
}
