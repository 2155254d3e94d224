package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A forwarded write is admitted before the node knows how large its answer will be. */
@Tag("cluster")
@Tag("drawn")
class UnreadAnswersTest {
  private static final int CALLS = 120;
  private static final long LIMIT_BYTES = 3 << 20;

  @Test
  void theAnswersOfForwardedWritesTakeThreeTimesTheLimitAtMost(@TempDir Path directory) {
    try (TestCluster cluster =
        TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()))) {
      int id = cluster.leader() % 3 + 1;
      cluster.stop(id);
      cluster.start(
          id,
          "metrics-listen",
          "127.0.0.1:0",
          "limits.max-in-flight",
          "3MiB",
          "limits.scan-chunk",
          "16KiB");
      cluster.awaitInSync(3);
      CairnNode follower = cluster.node(id);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", follower.ports().client())
              .usePlaintext()
              .flowControlWindow(64 << 10)
              .build();
      ByteString key = ByteString.copyFromUtf8("a");
      KvGrpc.newBlockingStub(channel)
          .put(
              PutRequest.newBuilder()
                  .setKey(key)
                  .setValue(ByteString.copyFrom(new byte[500 << 10]))
                  .build());
      Set<Integer> answered = ConcurrentHashMap.newKeySet();
      for (int i = 0; i < CALLS; i++) {
        int number = i;
        TxnWrite write = TxnWrite.newBuilder().setDelete(ByteString.copyFromUtf8("b" + i)).build();
        sendWithoutReading(
            channel,
            TxnRequest.newBuilder().addGets(key).addWrites(write).build(),
            () -> answered.add(number));
      }
      await()
          .pollInterval(Duration.ofMillis(10))
          .until(() -> {
            assertThat(TestNodes.inFlightBytes(follower)).isLessThanOrEqualTo(3 * LIMIT_BYTES);
            return answered.size() == CALLS;
          });
      channel.shutdownNow();
      await().until(() -> TestNodes.inFlightBytes(follower) == 0);
    }
  }

  private static void sendWithoutReading(
      ManagedChannel channel, TxnRequest request, Runnable onAnswered) {
    ClientCall<TxnRequest, TxnResponse> call =
        channel.newCall(KvGrpc.getTxnMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            onAnswered.run();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            onAnswered.run();
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
  }
}
