package io.cairn.benchmarks;

import com.google.protobuf.ByteString;
import io.cairn.rig.load.Answer;
import io.cairn.rig.load.Operations;
import io.cairn.timing.Lanes;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;

/** Puts and gets of random keys as plain gRPC calls to one node, answered on the event loop. */
final class UnaryCalls implements AutoCloseable {
  private static final int PRELOAD_LANES = 256;

  private final ByteString[] keys;
  private final ByteString value;
  private final ManagedChannel channel;
  private final KvGrpc.KvStub stub;

  /**
   * @param prefix gives the text in front of the key with this index
   */
  UnaryCalls(
      int port, int keyCount, IntFunction<String> prefix, ClientInterceptor... interceptors) {
    Dataset dataset = new Dataset();
    keys = new ByteString[keyCount];
    Arrays.setAll(
        keys,
        i -> ByteString.copyFromUtf8(prefix.apply(i)).concat(ByteString.copyFrom(dataset.key(i))));
    value = ByteString.copyFrom(dataset.value());
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .directExecutor()
            .intercept(interceptors)
            .build();
    stub = KvGrpc.newStub(channel);
  }

  /** Puts enough keys for most gets to find one. This also warms up the node. */
  void preload() throws InterruptedException {
    Lanes.run(PRELOAD_LANES, keys.length, puts(Consistency.CONSISTENCY_STRONG));
  }

  Operations puts(Consistency level) {
    return (number, answer) -> {
      Planted.maybeSlowDown();
      stub.put(
          PutRequest.newBuilder().setKey(randomKey()).setValue(value).setConsistency(level).build(),
          new Observer<>(answer));
    };
  }

  Operations gets() {
    return (number, answer) -> {
      Planted.maybeSlowDown();
      stub.get(GetRequest.newBuilder().setKey(randomKey()).build(), new Observer<>(answer));
    };
  }

  private ByteString randomKey() {
    return keys[ThreadLocalRandom.current().nextInt(keys.length)];
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  /** Reports the end of a gRPC call. */
  record Observer<T>(Answer answer) implements StreamObserver<T> {
    @Override
    public void onNext(T response) {}

    @Override
    public void onCompleted() {
      answer.succeeded();
    }

    @Override
    public void onError(Throwable cause) {
      answer.failed(cause);
    }
  }
}
