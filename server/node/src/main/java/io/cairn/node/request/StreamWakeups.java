package io.cairn.node.request;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the sender of a stream when its client accepts messages again, or has cancelled. gRPC
 * accepts such handlers only at the start of a call, but a stream changes its sender when it is
 * forwarded.
 */
public final class StreamWakeups {

  private final Context.@Nullable CancellableContext context = StreamResets.currentOrNull();
  private volatile Runnable sender = () -> {};
  private volatile Runnable onCancel = () -> {};

  /**
   * Must be called on the thread that received the request, before the service's method returns.
   */
  public StreamWakeups(ServerCallStreamObserver<?> observer) {
    observer.setOnReadyHandler(() -> sender.run());
    observer.setOnCancelHandler(() -> {
      onCancel.run();
      sender.run();
    });
  }

  /** Runs the task when the stream is cancelled, whoever sends then. */
  public void whenCancelled(Runnable task) {
    onCancel = task;
  }

  /**
   * Resets a stream that the client does not read, and frees its queued messages. An error status
   * would only wait behind those messages. So this cancels the context with a timeout, which makes
   * gRPC reset the stream. May be called from any thread.
   *
   * @return false if the stream cannot be reset
   */
  public boolean reset(String reason) {
    if (context != null) {
      context.cancel(new TimeoutException(reason));
      return true;
    }
    return false;
  }

  /** Makes the sender look at the stream again. May be called from any thread. */
  public void wake() {
    sender.run();
  }

  /** The new sender must then look at the stream once, because it may have missed a wake-up. */
  public void goTo(Runnable newSender) {
    sender = newSender;
  }
}
