package io.cairn.node.request;

import io.grpc.stub.ServerCallStreamObserver;

/**
 * Tells the sender of a stream that its client takes messages again, or has gone. gRPC accepts such
 * handlers only at the start of a call, but a stream changes its sender when it is forwarded.
 */
public final class Wakeups {

  private volatile Runnable sender = () -> {};

  /**
   * Must be called on the thread that received the request, before the service's method returns.
   */
  public Wakeups(ServerCallStreamObserver<?> observer) {
    observer.setOnReadyHandler(() -> sender.run());
    observer.setOnCancelHandler(() -> sender.run());
  }

  /** The new sender must then look at the stream once, because it may have missed a wake-up. */
  public void goTo(Runnable newSender) {
    sender = newSender;
  }
}
