package io.cairn.cli.cluster;

import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DigestRequest;
import io.cairn.v1.DigestResponse;
import io.cairn.v1.DigestState;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One call of {@code Cluster/Digest}. Any thread may read its newest answer. */
final class ReplicaDigest implements StreamObserver<DigestResponse>, AutoCloseable {
  private final int nodeId;
  private final Context.CancellableContext context = Context.ROOT.withCancellation();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile DigestResponse newest = DigestResponse.getDefaultInstance();
  private volatile @Nullable Status failure;
  private volatile long heardNanos = System.nanoTime();

  private ReplicaDigest(int nodeId) {
    this.nodeId = nodeId;
  }

  static ReplicaDigest ask(int nodeId, Channel channel, int shard, long offset) {
    return ask(
        nodeId, channel, DigestRequest.newBuilder().setShard(shard).setOffset(offset).build());
  }

  private static ReplicaDigest ask(int nodeId, Channel channel, DigestRequest request) {
    ReplicaDigest call = new ReplicaDigest(nodeId);
    call.context.run(() -> ClusterGrpc.newStub(channel).digest(request, call));
    return call;
  }

  static ReplicaDigest askMetadata(int nodeId, Channel channel) {
    return ask(nodeId, channel, DigestRequest.newBuilder().setMetadata(true).build());
  }

  @Override
  public void onNext(DigestResponse answer) {
    newest = answer;
    heardNanos = System.nanoTime();
  }

  @Override
  public void onError(Throwable failed) {
    failure = Status.fromThrowable(failed);
    ended.countDown();
  }

  @Override
  public void onCompleted() {
    ended.countDown();
  }

  /** Waits a moment, and returns true if the call has ended. Ends it if the node is silent. */
  boolean awaitEnd(long millis, Duration longestSilence) throws InterruptedException {
    if (System.nanoTime() - heardNanos > longestSilence.toNanos()) {
      context.cancel(new TimeoutException());
    }
    return ended.await(millis, TimeUnit.MILLISECONDS);
  }

  int nodeId() {
    return nodeId;
  }

  DigestResponse answer() {
    return newest;
  }

  boolean is(DigestState state) {
    return newest.getState() == state;
  }

  /** Returns why the node has given no result, as the rest of a sentence about it. */
  String obstacle() {
    Status status = failure;
    if (status == null || status.getCode() == Status.Code.CANCELLED) {
      return "did not reach the same offset as the others";
    }
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> "does not answer";
      default -> "cannot verify it now (" + status.getDescription() + ")";
    };
  }

  @Override
  public void close() {
    context.cancel(null);
  }
}
