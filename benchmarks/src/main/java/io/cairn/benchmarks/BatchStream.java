package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.WriteId;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * STRONG puts and gets in messages of exactly 128 operations, one message at a time. The client
 * cannot send these, because it batches whatever happens to wait.
 */
final class BatchStream implements AutoCloseable, StreamObserver<PipelineResponse> {
  private static final int OPERATIONS = 128;

  private final int keys;
  private final int valueBytes;
  private final Random random = new Random(1);
  private final ManagedChannel channel;
  private final StreamObserver<PipelineRequest> requests;
  private final Semaphore answers = new Semaphore(0);
  private long lastId;
  private volatile long seenOffset;
  private volatile @Nullable String failure;

  BatchStream(int port, int keys, int valueBytes) {
    this.keys = keys;
    this.valueBytes = valueBytes;
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().directExecutor().build();
    requests = KvGrpc.newStub(channel).pipeline(this);
  }

  /** Puts every key. */
  void preload() throws InterruptedException {
    for (int from = 0; from < keys; from += OPERATIONS) {
      int first = from;
      send(i -> putOf((first + i) % keys));
    }
  }

  void put() throws InterruptedException {
    send(i -> putOf(random.nextInt(keys)));
  }

  void get() throws InterruptedException {
    send(i ->
        PipelineOperation.newBuilder()
            .setGet(
                GetRequest.newBuilder()
                    .setKey(key(random.nextInt(keys)))
                    .setConsistency(Consistency.CONSISTENCY_STRONG)));
  }

  private PipelineOperation.Builder putOf(int index) {
    byte[] value = new byte[valueBytes];
    random.nextBytes(value);
    return PipelineOperation.newBuilder()
        .setPut(
            PutRequest.newBuilder()
                .setKey(key(index))
                .setValue(ByteString.copyFrom(value))
                .setConsistency(Consistency.CONSISTENCY_STRONG)
                .setWriteId(
                    WriteId.newBuilder()
                        .setClientId(1)
                        .setSequence(lastId + 1)
                        .setSeenOffset(seenOffset)
                        .setAttempt(1)));
  }

  private static ByteString key(int index) {
    return ByteString.copyFromUtf8(String.format(Locale.ROOT, "%016d", index));
  }

  private void send(IntFunction<PipelineOperation.Builder> operations) throws InterruptedException {
    PipelineRequest.Builder request = PipelineRequest.newBuilder();
    for (int i = 0; i < OPERATIONS; i++) {
      request.addOperations(operations.apply(i).setId(++lastId));
    }
    requests.onNext(request.build());
    answers.acquire(OPERATIONS);
    if (failure != null) {
      throw new IllegalStateException("an operation failed: " + failure);
    }
  }

  @Override
  public void onNext(PipelineResponse response) {
    for (PipelineAnswer answer : response.getAnswersList()) {
      if (answer.hasPut()) {
        seenOffset = Math.max(seenOffset, answer.getPut().getHeader().getOffset());
      } else if (!answer.getGet().hasValue()) {
        failure = answer.toString();
      }
    }
    answers.release(response.getAnswersCount());
  }

  @Override
  public void onError(Throwable cause) {
    failure = cause.toString();
    answers.release(OPERATIONS);
  }

  @Override
  public void onCompleted() {
    onError(new IllegalStateException("the node has ended the stream"));
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
