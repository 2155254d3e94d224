package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.client.spi.EmbeddedNode;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.Value;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node forwards a write whose answer a retry cannot recover, and the leader is silent. */
class SlowLeaderTest {
  private static final PutRequest SWAP =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).setReturnFound(true).build();

  private final CompletableFuture<StreamObserver<?>> unanswered = new CompletableFuture<>();
  private FakeCluster cluster;
  private Relay relay;
  private CompletableFuture<PutResponse> swap;

  @BeforeEach
  void send() throws Exception {
    cluster = ClientFixture.cluster(2, 1);
    cluster.leadAll(1);
    FakeNode slow = cluster.nodes.get(1);
    slow.listen();
    slow.faults.add((apply, caller) -> unanswered.complete(caller));
    relay =
        new Relay(
            new EmbeddedNode() {
              @Override
              public int nodeId() {
                return 1;
              }

              @Override
              public ManagedChannel newChannel() {
                return cluster.nodes.get(0).channel();
              }

              @Override
              public void close() {}
            },
            new AtomicLong(),
            () -> Runtime.getRuntime().maxMemory() / 6);
    swap = relay.put(SWAP, TimeUnit.HOURS.toNanos(1));
    unanswered.get();
  }

  @AfterEach
  void stop() {
    relay.close();
    cluster.nodes.forEach(FakeNode::close);
  }

  @Test
  @SuppressWarnings("unchecked")
  void theWriteWaitsWhileThatNodeLeads() throws Exception {
    await().until(() -> swap.isDone() || cluster.nodes.get(0).describeCalls > 3);
    StreamObserver<PutResponse> caller = (StreamObserver<PutResponse>) unanswered.get();
    caller.onNext(PutResponse.newBuilder().setFound(Value.newBuilder().setVersion(7)).build());
    caller.onCompleted();

    assertThat(swap.get().getFound().getVersion()).isEqualTo(7);
    assertThat(cluster.nodes.get(1).writeIds).hasSize(1);
  }

  @Test
  void theWriteGoesToTheNextLeader() {
    cluster.leadAll(0);

    assertThatThrownBy(swap::join).hasMessageContaining("the previous value is not known");
    assertThat(cluster.nodes.get(0).applied).isEqualTo(1);
  }
}
