package io.cairn.node.peer;

import io.cairn.peer.v1.PeerGrpc;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Makes unary calls to other nodes. */
public final class PeerCalls {
  /** Receives the end of a call, once, and usually on a network thread. */
  @FunctionalInterface
  public interface Outcome<T> {
    /**
     * @param answer null if none has come
     */
    void onEnd(@Nullable T answer, Status status);
  }

  private PeerCalls() {}

  /**
   * Calls a node over its link. Without a link, or if the node is too old, the call fails at once.
   *
   * @param network null for a standalone node
   */
  public static <T> void call(
      @Nullable PeerNetwork network,
      int nodeId,
      long timeoutMillis,
      BiConsumer<PeerGrpc.PeerStub, StreamObserver<T>> method,
      Outcome<T> outcome) {
    Channel channel = network == null ? null : network.channelOrNull(nodeId);
    if (channel == null) {
      outcome.onEnd(null, Status.UNAVAILABLE);
    } else {
      call(channel, timeoutMillis, method, outcome);
    }
  }

  public static <T> void call(
      Channel channel,
      long timeoutMillis,
      BiConsumer<PeerGrpc.PeerStub, StreamObserver<T>> method,
      Outcome<T> outcome) {
    method.accept(
        PeerGrpc.newStub(channel).withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS),
        new StreamObserver<>() {
          private @Nullable T answer;

          @Override
          public void onNext(T theirs) {
            answer = theirs;
          }

          @Override
          public void onError(Throwable failed) {
            outcome.onEnd(answer, Status.fromThrowable(failed));
          }

          @Override
          public void onCompleted() {
            outcome.onEnd(answer, Status.OK);
          }
        });
  }
}
