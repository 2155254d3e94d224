package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A watch that calls a listener. The listener gets one batch after the other, on a thread of the
 * client; it may take long, and may use the client.
 *
 * <p>If a connection breaks, the watch automatically resumes at another node, from the same place.
 * It ends when it or the client is closed, when the listener throws, or when it cannot continue,
 * for example because the listener was so slow that the changes have left the log. {@link #ended}
 * reports the cause. If that method was never called, an exception goes to the thread's uncaught
 * exception handler, which prints it by default.
 */
public final class Watch implements AutoCloseable {
  private final WatchStreams streams;
  private final Consumer<ChangeBatch> listener;
  private final Executor executor;
  private final @Nullable KeptCursor kept;
  private final CompletableFuture<Watch> begun = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /**
   * Counts the notifications that are not handled yet. The thread that raises it from 0 starts the
   * task that calls the listener.
   */
  private final AtomicInteger news = new AtomicInteger();

  private volatile boolean isEndAwaited;

  private Watch(
      ClientState client,
      WatchOptions options,
      Consumer<ChangeBatch> listener,
      @Nullable KeptCursor kept) {
    this.listener = listener;
    this.kept = kept;
    executor = client.listeners();
    streams = new WatchStreams(client, options, this::onNews);
  }

  /** Begins a watch. The future completes when no later change can be missed. */
  static CompletableFuture<Watch> begin(
      ClientState client, WatchOptions options, Consumer<ChangeBatch> listener) {
    KeptCursor kept = KeptCursor.ofOrNull(client, options);
    return kept == null
        ? begin(client, options, listener, null)
        : kept.read().thenCompose(whole -> begin(client, whole, listener, kept));
  }

  private static CompletableFuture<Watch> begin(
      ClientState client,
      WatchOptions options,
      Consumer<ChangeBatch> listener,
      @Nullable KeptCursor kept) {
    Watch watch = new Watch(client, options, listener, kept);
    try {
      watch.streams.start();
    } catch (CairnException invalid) {
      return CompletableFuture.failedFuture(invalid);
    }
    return watch.begun;
  }

  private void onNews() {
    if (news.getAndIncrement() == 0) {
      try {
        executor.execute(this::run);
      } catch (RejectedExecutionException clientClosed) {
        end(null);
      }
    }
  }

  private void run() {
    int seen;
    do {
      seen = news.get();
      try {
        report();
      } catch (Throwable failure) {
        keepCursor();
        end(failure);
        return; // the count stays above 0, so nothing runs again
      }
    } while (news.addAndGet(-seen) != 0);
  }

  private void report() {
    if (!begun.isDone()) {
      if (!streams.hasBegun()) {
        FailureStatus lost = streams.isClosed() ? Failures.closedMeanwhile() : streams.lostOrNull();
        if (lost != null) {
          throw CairnException.of(lost, null);
        }
        return;
      }
      if (kept != null) {
        kept.begin(streams.cursor()).join();
      }
      begun.complete(this);
    }
    for (ChangeBatch batch = streams.pollOrNull(); batch != null; batch = streams.pollOrNull()) {
      listener.accept(batch);
      if (kept != null) {
        kept.onHandled(batch);
      }
    }
    if (streams.isClosed()) {
      keepCursor();
      end(null);
    }
  }

  private void keepCursor() {
    if (kept != null) {
      kept.end().join();
    }
  }

  private void end(@Nullable Throwable failure) {
    streams.close();
    boolean byUser =
        failure == null
            || (failure instanceof CairnException cairn && cairn.reason() == Failure.CLIENT_CLOSED);
    if (!begun.isDone()) {
      begun.completeExceptionally(
          failure == null ? CairnException.of(Failures.closedMeanwhile(), null) : failure);
    } else if (byUser) {
      ended.complete(null);
    } else {
      boolean isFirst = ended.completeExceptionally(failure);
      if (isFirst && !isEndAwaited) {
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
      }
    }
  }

  /**
   * Returns a future that completes when the watch has ended. It fails if the watch ended without
   * being closed, usually with a {@link CairnException}.
   */
  public CompletableFuture<@Nullable Void> ended() {
    isEndAwaited = true;
    return ended.copy();
  }

  /** Ends the watch. The listener may still be running. Closing twice is allowed. */
  @Override
  public void close() {
    streams.close();
  }
}
