package io.cairn.node.feed;

import io.cairn.api.FailureStatus;
import io.cairn.node.request.Refusable;
import io.cairn.v1.WatchResponse;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The client of one subscription. */
final class WatchCaller implements Refusable {
  private final ServerCallStreamObserver<WatchResponse> observer;
  private final Timer timer;
  private final Context context = Context.current();
  private final long arrivedNanos = System.nanoTime();

  /**
   * Must be created on the thread that received the request, before the service's method returns.
   */
  WatchCaller(StreamObserver<WatchResponse> observer, Timer timer) {
    this.observer = (ServerCallStreamObserver<WatchResponse>) observer;
    this.timer = timer;
  }

  ServerCallStreamObserver<WatchResponse> observer() {
    return observer;
  }

  /** Called when the first message is sent. */
  void onAccepted() {
    timer.record(System.nanoTime() - arrivedNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void fail(FailureStatus status) {
    observer.onError(status.toException());
  }

  /**
   * Resets a stream that the client does not read, and frees its queued messages. An error status
   * would only wait behind those messages. So this cancels the context with a timeout, which makes
   * gRPC reset the stream.
   */
  void reset(FailureStatus status) {
    if (context instanceof Context.CancellableContext cancellable) {
      cancellable.cancel(new TimeoutException(status.message()));
    } else {
      fail(status);
    }
  }
}
