package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.internal.Failures;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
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
  private final ClientState client;
  private final WatchStreams streams;
  private final Consumer<ChangeBatch> listener;

  /** Null unless the watch saves its cursor in a key. */
  private final @Nullable KeptCursor keptCursor;

  private final CompletableFuture<Watch> begun;

  /** Completes when the listener has returned for the last time. */
  private final CompletableFuture<Boolean> listenerDone = new CompletableFuture<>();

  /** Completes when the cursor is saved too. Unlike {@link #ended}, it has no user's callbacks. */
  private final CompletableFuture<Boolean> saved = new CompletableFuture<>();

  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> copied = new CompletableFuture<>();

  /**
   * Counts the notifications that are not handled yet. The thread that raises it from 0 starts the
   * task that calls the listener.
   */
  private final AtomicInteger pendingWakeUps = new AtomicInteger();

  /** True once the user has called {@link #ended()}, and so will learn of a failure there. */
  private volatile boolean isEndAwaited;

  /** The thread that is calling the listener, or the callbacks of {@link #begun}. */
  private volatile @Nullable Thread listenerThread;

  private final OpenResources.Resource resource =
      new OpenResources.Resource() {
        @Override
        public CompletableFuture<?> stop() {
          streams.close();
          return isListenerThread() ? OpenResources.DONE : listenerDone;
        }

        @Override
        public void leave() {
          if (keptCursor != null) {
            var _ = keptCursor.end(); // the client waits for it
          }
        }
      };

  private Watch(
      ClientState client,
      WatchOptions options,
      Consumer<ChangeBatch> listener,
      @Nullable KeptCursor keptCursor,
      CompletableFuture<Watch> begun) {
    this.client = client;
    this.listener = listener;
    this.keptCursor = keptCursor;
    this.begun = begun;
    streams = new WatchStreams(client, options, this::onNews);
    if (!options.copies() && options.cursorOrNull() == null) {
      copied.complete(null);
    }
  }

  /**
   * Begins a watch. The future completes when no later change can be missed. Cancelling it before
   * that closes the watch.
   */
  static CompletableFuture<Watch> begin(
      ClientState client, WatchOptions options, Consumer<ChangeBatch> listener) {
    Objects.requireNonNull(listener, "listener");
    KeptCursor keptCursor = KeptCursor.ofOrNull(client, options);
    CompletableFuture<Watch> begun = new CompletableFuture<>();
    var _ = // its failure is passed on
        (keptCursor == null ? CompletableFuture.completedFuture(options) : keptCursor.read())
            .thenAccept(whole -> new Watch(client, whole, listener, keptCursor, begun).start())
            .whenComplete((started, failure) -> {
              if (failure != null) {
                begun.completeExceptionally(failure.getCause());
              }
            });
    return begun;
  }

  private void start() {
    client.openResources().add(resource);
    try {
      streams.start();
    } catch (CairnException invalid) {
      begun.completeExceptionally(invalid);
    }
    var _ = // the callback only closes
        begun.whenComplete((watch, failure) -> {
          if (failure != null) {
            streams.close();
          }
        });
  }

  private void onNews() {
    if (pendingWakeUps.getAndIncrement() == 0) {
      client.callbacks().executeListener(this::run);
    }
  }

  private void run() {
    int seen;
    do {
      seen = pendingWakeUps.get();
      listenerThread = Thread.currentThread();
      try {
        report();
      } catch (Throwable failure) {
        end(failure);
        return; // the count stays above 0, so nothing runs again
      }
      if (streams.isClosed()) {
        end(null);
        return;
      }
      listenerThread = null;
    } while (pendingWakeUps.addAndGet(-seen) != 0);
  }

  private boolean isListenerThread() {
    return Thread.currentThread().equals(listenerThread);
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
      if (keptCursor != null) {
        keptCursor.begin(streams.cursor()).join();
      }
      begun.complete(this);
    }
    if (begun.isCompletedExceptionally()) {
      streams.close(); // the caller has given up
    }
    for (ChangeBatch batch = streams.pollOrNull(); batch != null; batch = streams.pollOrNull()) {
      listener.accept(batch);
      if (keptCursor != null) {
        keptCursor.onHandled(batch);
      }
      if (!batch.isCopying()) {
        copied.complete(null);
      }
    }
  }

  private void end(@Nullable Throwable failure) {
    streams.close();
    listenerDone.complete(true);
    if (keptCursor != null) {
      OpenResources.await(keptCursor.end(), client.options().deadline().toNanos());
    }
    client.openResources().remove(resource);
    saved.complete(true);
    listenerThread = null;
    Throwable cause = failure == null ? CairnException.closedMeanwhile() : failure;
    copied.completeExceptionally(cause);
    boolean byUser =
        failure == null
            || begun.isCompletedExceptionally()
            || (failure instanceof CairnException cairn && cairn.reason() == Failure.CLIENT_CLOSED);
    if (!begun.isDone()) {
      begun.completeExceptionally(cause);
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
   * Returns a future that completes when the listener has handled all of the copy that {@link
   * WatchOptions#snapshotFirst} asks for. It fails if the watch ends before that.
   */
  public CompletableFuture<@Nullable Void> copied() {
    return copied.copy();
  }

  /**
   * Returns a future that completes when the watch has ended. It fails if the watch ended without
   * being closed, usually with a {@link CairnException}.
   */
  public CompletableFuture<@Nullable Void> ended() {
    isEndAwaited = true;
    return ended.copy();
  }

  /**
   * Ends the watch. The listener may still be running. But a watch that {@linkplain
   * WatchOptions#cursorIn keeps its cursor} waits up to 5 s until the listener has returned and the
   * cursor is saved. Closing twice is allowed.
   */
  @Override
  public void close() {
    streams.close();
    if (keptCursor != null && !isListenerThread()) {
      client.awaitIfMayBlock(saved, OpenResources.TIMEOUT_NANOS);
    }
  }
}
