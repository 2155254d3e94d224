package io.cairn.node.feed;

import com.google.protobuf.ByteString;
import io.cairn.api.FailureStatus;
import io.cairn.node.access.Principals;
import io.cairn.node.request.Refusable;
import io.cairn.node.request.RequestMemory;
import io.cairn.node.request.StreamWakeups;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The response stream of one watch call. One {@link OpenFeed} at a time sends on it: first a {@link
 * Subscription} to this node's shards and, if this node cannot continue, a {@link ForwardedFeed}
 * that resumes at the last cursor.
 */
final class WatchCaller implements Refusable {
  private final ServerCallStreamObserver<WatchResponse> observer;
  private final Timer timer;
  private final boolean isPlain;
  private final String principal = Principals.current();

  /** The heap that the request uses. From here on it counts against the budget of the feeds. */
  final long requestBytes = RequestMemory.handOver();

  private final long arrivedNanos = System.nanoTime();
  private final StreamWakeups wakeups;

  private volatile @Nullable Predicate<FailureStatus> successor;

  // Used only by the feed that currently sends
  private @Nullable ByteString lastCursor;

  /**
   * Must be created on the thread that received the request, before the service's method returns.
   */
  WatchCaller(StreamObserver<WatchResponse> observer, Timer timer, boolean isPlain) {
    this.observer = (ServerCallStreamObserver<WatchResponse>) observer;
    this.timer = timer;
    this.isPlain = isPlain;
    wakeups = new StreamWakeups(this.observer);
  }

  /** True if the caller is a generated gRPC stub, which cannot pick another node by itself. */
  boolean isPlain() {
    return isPlain;
  }

  String principal() {
    return principal;
  }

  StreamWakeups wakeups() {
    return wakeups;
  }

  /**
   * Sets the handler that is offered the feed if this node cannot continue it. The handler returns
   * true if it takes over.
   */
  void setSuccessor(@Nullable Predicate<FailureStatus> newSuccessor) {
    successor = newSuccessor;
  }

  /** Returns true if the feed continues elsewhere. It is offered only once. */
  boolean handOver(FailureStatus failure) {
    Predicate<FailureStatus> next = successor;
    successor = null;
    return next != null && next.test(failure);
  }

  /** Returns the request that continues after the last message. */
  WatchRequest continued(WatchRequest request) {
    return lastCursor == null ? request : request.toBuilder().setCursor(lastCursor).build();
  }

  void send(WatchResponse response) {
    lastCursor = response.getCursor();
    observer.onNext(response);
  }

  ServerCallStreamObserver<WatchResponse> observer() {
    return observer;
  }

  /**
   * Records the call's latency, unless an earlier feed has already sent a message. Each feed calls
   * this before its first message.
   */
  void onAccepted() {
    if (lastCursor == null) {
      timer.record(System.nanoTime() - arrivedNanos, TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void fail(FailureStatus status) {
    observer.onError(status.toException());
  }

  /** See {@link StreamWakeups#reset}. */
  void reset(FailureStatus status) {
    if (!wakeups.reset(status.message())) {
      fail(status);
    }
  }
}
