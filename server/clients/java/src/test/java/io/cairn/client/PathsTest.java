package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The client's seed is 60 ms away and leads. The other nodes are at 30 ms, and close by. */
@Execution(ExecutionMode.CONCURRENT)
class PathsTest {
  private final Set<String> connections = ConcurrentHashMap.newKeySet();
  private final Set<String> forgotten = ConcurrentHashMap.newKeySet();
  private FakeCluster cluster;
  private FakeNode seed;
  private CairnClient client;

  @BeforeEach
  void start() throws IOException {
    cluster = ClientFixture.cluster(3, 1);
    for (FakeNode node : cluster.nodes) {
      node.listen(new Link(60 - 30 * cluster.nodes.indexOf(node)));
      node.announced = node.announced.toBuilder().setController(2).build();
    }
    seed = cluster.nodes.get(0);
    client = CairnClient.builder().endpoints(seed.address).build();
  }

  @AfterEach
  void stop() {
    client.close();

    cluster.nodes.forEach(FakeNode::close);
  }

  @Test
  void readsMoveToTheNearestReplica() {
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() ->
            client.get(bytes("a"), ConsistencyLevel.EVENTUAL) == null
                && !cluster.nodes.get(2).requests.isEmpty());
  }

  @Test
  void aForgottenConnectionIsReplaced() {
    client.put(bytes("a"), bytes("b"));
    forgotten.addAll(connections);

    client.put(bytes("a"), bytes("c"));

    assertThat(seed.applied).isEqualTo(2);
  }

  @Test
  void aWriteLeavesALiveNodeThatWronglyBelievesThatItLeads() {
    seed.staleDescription = cluster.describe(seed);
    seed.faults.addAll(Collections.nCopies(10, seed.silence()));
    cluster.leadAll(1);

    client.put(bytes("a"), bytes("b"));

    assertThat(cluster.nodes.get(1).applied).isOne();
  }

  @Test
  void aScanLeavesANodeThatNamesNoLeader() {
    cluster.leadAll(FakeCluster.NOBODY);
    seed.staleDescription = cluster.describe(seed);
    cluster.leadAll(1);

    try (CloseableIterator<byte[]> keys = client.keys(ScanOptions.all())) {
      assertThat(keys.hasNext()).isFalse();
    }
  }

  /** Delays the end of each call, and drops what arrives on a forgotten connection. */
  private final class Link implements ServerInterceptor {
    private final int delayMillis;

    Link(int delayMillis) {
      this.delayMillis = delayMillis;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      String connection = String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
      connections.add(connection);
      if (forgotten.contains(connection)) {
        return new ServerCall.Listener<>() {};
      }
      ServerCall<Q, A> delayed =
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS, Runnable::run)
                  .execute(() -> call.close(status, trailers));
            }
          };
      return new SimpleForwardingServerCallListener<>(next.startCall(delayed, headers)) {
        @Override
        public void onMessage(Q message) {
          if (!forgotten.contains(connection)) {
            super.onMessage(message);
          }
        }
      };
    }
  }
}
