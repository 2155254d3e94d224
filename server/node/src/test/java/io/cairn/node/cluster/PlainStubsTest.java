package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutResponse;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which callers a node asks to reconnect, and when. A proxy for each counts its connections. */
@Tag("cluster")
@Tag("drawn")
@Timeout(300)
class PlainStubsTest {
  private static final GetRequest EVENTUAL_GET =
      GetRequest.newBuilder()
          .setKey(TestNodes.bytes("a"))
          .setConsistency(Consistency.CONSISTENCY_EVENTUAL)
          .build();

  private final List<Caller> callers = new ArrayList<>();

  private record Caller(Firewall proxy, ManagedChannel channel) {}

  @AfterEach
  void disconnect() throws IOException {
    for (Caller caller : callers) {
      caller.channel.shutdownNow();
      caller.proxy.refuseNewConnections();
    }
  }

  @Test
  void onlyPlainStubsAreSentAwayAndOnlyWhileTheNodeIsCutOff(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster =
        TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()))) {
      CairnNode node = cluster.node(1);
      Caller plain = connect(node);
      Caller operator = connect(node);
      Caller peer = connect(node);
      Caller library = connect(node);
      Caller reader = connect(node);
      KvGrpc.KvBlockingStub kv = KvGrpc.newBlockingStub(plain.channel);
      kv.put(TestNodes.put("a", "1"));
      CompletableFuture<FailureStatus> plainWatch = watch(plain.channel);
      CompletableFuture<FailureStatus> libraryWatch = watch(withHeader(library, true));
      Runnable othersCall =
          () -> {
            KvGrpc.newBlockingStub(withHeader(peer, false)).get(EVENTUAL_GET);
            KvGrpc.newBlockingStub(reader.channel).get(EVENTUAL_GET);
            ClusterGrpc.newBlockingStub(operator.channel)
                .status(StatusRequest.getDefaultInstance());
            HealthGrpc.newBlockingStub(operator.channel)
                .check(HealthCheckRequest.getDefaultInstance());
          };
      othersCall.run();
      KvGrpc.newBlockingStub(reader.channel).put(TestNodes.put("a", "1"));

      cluster.makeController(2);
      cluster.split(0, "m");
      for (int other : List.of(2, 3)) {
        cluster.awaitInSync(3);
        cluster.stop(other);
        kv.put(TestNodes.put("a", "1"));
        cluster.start(other);
      }
      cluster.awaitInSync(3);
      kv.put(TestNodes.put("a", "1"));
      assertThat(plain.proxy.connections()).as("on an ordinary day").isOne();
      assertThat(plainWatch).isNotDone();

      cluster.stop(2);
      cluster.stop(3);
      Future<PutResponse> waiting =
          KvGrpc.newFutureStub(plain.channel)
              .withDeadlineAfter(4, TimeUnit.MINUTES)
              .put(TestNodes.put("b", "1"));
      Firewall javaProxy = connect(node).proxy;
      try (CairnClient java =
          CairnClient.builder().endpoints(javaProxy.address()).onlyEndpoints(true).build()) {
        await()
            .pollInterval(Duration.ofMillis(2))
            .until(() ->
                isAnswered(kv)
                    && java.get(new byte[] {'a'}, ConsistencyLevel.EVENTUAL) != null
                    && plain.proxy.connections() > 2);
        assertThat(javaProxy.connections()).as("the Java client's trials").isGreaterThan(1);
      }
      assertThat(plainWatch.get().failure()).isEqualTo(Failure.NOT_SERVING);
      assertThat(plainWatch.get().message()).contains("majority");
      othersCall.run();
      KvGrpc.newBlockingStub(withHeader(library, true)).get(EVENTUAL_GET);
      assertThat(List.of(operator, peer, library, reader))
          .allMatch(it -> it.proxy.connections() == 1);
      assertThat(libraryWatch).isNotDone();

      cluster.start(2);
      cluster.start(3);
      assertThat(waiting.get().getVersion()).as("a call outlasts GOAWAY").isPositive();
    }
  }

  /** Makes a call that is no read, and that the node refuses without a quorum's help. */
  private static boolean isAnswered(KvGrpc.KvBlockingStub kv) {
    Throwable refusal = catchThrowable(() -> kv.put(TestNodes.put("", "1")));
    return Status.fromThrowable(refusal).getCode() == Status.Code.INVALID_ARGUMENT;
  }

  private Caller connect(CairnNode node) throws IOException {
    Firewall proxy = new Firewall(() -> node.ports().client());
    Caller caller =
        new Caller(proxy, NettyChannelBuilder.forTarget(proxy.address()).usePlaintext().build());
    callers.add(caller);
    return caller;
  }

  private static Channel withHeader(Caller caller, boolean forwards) {
    return ClientInterceptors.intercept(
        caller.channel, MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(forwards)));
  }

  /** Begins a watch, and returns its end. */
  private static CompletableFuture<FailureStatus> watch(Channel channel) {
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    CompletableFuture<FailureStatus> end = new CompletableFuture<>();
    ChangeFeedGrpc.newStub(channel)
        .watch(
            WatchRequest.newBuilder().setNow(true).build(),
            new StreamObserver<>() {
              @Override
              public void onNext(WatchResponse response) {
                begun.complete(true);
              }

              @Override
              public void onError(Throwable failed) {
                begun.completeExceptionally(failed);
                end.complete(
                    FailureStatus.read(
                        Status.fromThrowable(failed), Status.trailersFromThrowable(failed)));
              }

              @Override
              public void onCompleted() {
                end.completeExceptionally(new AssertionError("A watch never completes."));
              }
            });
    begun.join();
    return end;
  }
}
