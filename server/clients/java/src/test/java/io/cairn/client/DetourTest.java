package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.api.Forwarding;
import io.cairn.client.internal.NodeStream;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client cannot reach a healthy leader, which the two other nodes reach. */
@Execution(ExecutionMode.CONCURRENT)
class DetourTest {
  private static final int LEADER = 2;

  private final List<Server> servers = new ArrayList<>();
  private final AtomicInteger forwardedCalls = new AtomicInteger();
  private final AtomicInteger directPuts = new AtomicInteger();
  private final AtomicInteger putsToTimeOut = new AtomicInteger();
  private final AtomicInteger droppedStatusCalls = new AtomicInteger();

  /** The probes of a leader that already counts as cut off. They have the request timeout. */
  private final AtomicInteger laterProbes = new AtomicInteger();

  private volatile boolean dropsCalls;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = ClientFixture.cluster(3, 1);
    cluster.leadAll(LEADER);
    for (FakeNode node : cluster.nodes) {
      servers.add(node.listen(cluster.leads(node, 0) ? new Firewall() : new Forwarder()));
    }
    setController(1);
  }

  @AfterEach
  void stop() {

    cluster.nodes.forEach(FakeNode::close);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anotherNodeForwardsUntilTheLeaderAnswersAgain(boolean pipelining) {
    dropsCalls = true;
    try (DistributedKVStore store =
        DistributedKVStore.over(client().pipelining(pipelining).build())) {
      store.put("a", "b");

      assertThat(store.get("a")).isEqualTo("b");
      assertThat(store.keys()).containsExactly("a");
      assertThat(cluster.nodes.get(LEADER).applied).isOne();

      dropsCalls = false;
      await()
          .until(() -> {
            store.client().put(bytes("large"), new byte[NodeStream.MAX_REQUEST_BYTES]);
            return directPuts.get() > 0;
          });
    }
  }

  @Test
  void aLeaderWhosePortIsClosedIsReachedToo() throws InterruptedException {
    servers.get(LEADER).shutdownNow().awaitTermination();
    try (CairnClient client = client().build()) {
      client.put(bytes("a"), bytes("b"));
    }

    assertThat(cluster.nodes.get(LEADER).applied).isOne();
  }

  @Test
  void aNodeThatStandsAsideForwardsCallsAndWatches() throws InterruptedException {
    cluster.aside = 0;
    cluster.onlyReplica = LEADER;
    setController(0);
    servers.get(1).shutdownNow().awaitTermination();
    servers.get(LEADER).shutdownNow().awaitTermination();
    try (CairnClient client = client().build();
        Changes changes = client.watch(WatchOptions.all())) {
      client.put(bytes("a"), bytes("b"));

      assertThat(changes.next(Duration.ofSeconds(60))).isNotNull();
    }
  }

  @Test
  void aLeaderAtWhoseAddressAnotherNodeAnswersIsReachedToo() throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    Server other = cluster.nodes.get(1).serve(NettyServerBuilder.forAddress(address));
    servers.add(other);
    cluster.nodes.get(LEADER).address = "127.0.0.1:" + other.getPort();
    try (CairnClient client = client().build()) {
      client.put(bytes("a"), bytes("b"));
    }

    assertThat(cluster.nodes.get(LEADER).applied).isOne();
  }

  @Test
  void aClearIsNotSentIntoSilence() {
    dropsCalls = true;
    try (CairnClient client = client().build()) {
      client.clear();
    }

    assertThat(cluster.nodes.get(LEADER).applied).isOne();
  }

  /** A forwarded write would wait for its deadline, and its outcome would then be unknown. */
  @Test
  void withoutAControllerNobodyKnowsThatTheLeaderRuns() throws InterruptedException {
    setController(0);
    servers.get(LEADER).shutdownNow().awaitTermination();
    try (CairnClient client = client().deadline(Duration.ofSeconds(3)).build()) {
      CairnException failed =
          catchThrowableOfType(CairnException.class, () -> client.put(bytes("a"), bytes("b")));

      assertThat(failed.reason()).isIn(Failure.UNREACHABLE, Failure.DEADLINE_EXCEEDED);
      assertThat(failed.outcomeUnknown()).isFalse();
    }
    assertThat(forwardedCalls).hasValue(0);
  }

  /** A node that is cut from the controller learns only after a while that it stands aside. */
  @Test
  void aWaitingAttemptTakesADetourThatOpensLater() {
    setController(0);
    dropsCalls = true;
    putsToTimeOut.set(7); // each doubles the time of the next, which then outlasts the deadline
    Duration minute = Duration.ofMinutes(1);
    try (CairnClient client =
        client().pipelining(false).requestTimeout(minute).deadline(minute).build()) {
      CompletableFuture<Long> put = client.async().put(bytes("a"), bytes("b"));
      await().atMost(minute).until(() -> putsToTimeOut.get() < 0 && laterProbes.get() > 0);
      setController(1);

      put.join();
    }

    assertThat(cluster.nodes.get(LEADER).applied).isOne();
  }

  /** The map that opens the detour can come only from the node whose last one was of no use. */
  @Test
  void theSearchForANewerMapSkipsSilentNodes() throws IOException {
    cluster.nodes.forEach(FakeNode::close);
    cluster = ClientFixture.cluster(30, 1);
    cluster.leadAll(LEADER);
    AtomicInteger unanswered = new AtomicInteger();
    for (FakeNode node : cluster.nodes) {
      boolean isSeed = node.equals(cluster.nodes.get(0));
      boolean leads = cluster.leads(node, 0);
      node.listen(isSeed ? new Forwarder() : leads ? new Firewall() : new Silence(unanswered));
    }
    dropsCalls = true;
    try (CairnClient client = client().build()) {
      CompletableFuture<Long> put = client.async().put(bytes("a"), bytes("b"));
      await().until(() -> unanswered.get() > 0);
      setController(1);

      put.join();
    }

    assertThat(cluster.nodes.get(LEADER).applied).isOne();
  }

  @Test
  void aNodeThatAnsweredJustBeforeItFellSilentIsNotAskedAgain() {
    try (CairnClient client =
        CairnClient.builder().endpoints(cluster.nodes.get(LEADER).address).build()) {
      client.put(bytes("a"), bytes("b")); // learns the other nodes
      client.status();
      dropsCalls = true;

      client.status();
    }

    assertThat(droppedStatusCalls).hasValueLessThan(2);
  }

  private CairnClientBuilder client() {
    return CairnClient.builder().endpoints(cluster.nodes.get(0).address);
  }

  private void setController(int nodeId) {
    cluster.nodes.forEach(
        node -> node.announced = node.announced.toBuilder().setController(nodeId).build());
  }

  /** Leaves calls without an answer. */
  private final class Firewall implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      boolean isPut = "Put".equals(call.getMethodDescriptor().getBareMethodName());
      if (dropsCalls) {
        if ("Status".equals(call.getMethodDescriptor().getBareMethodName())) {
          droppedStatusCalls.incrementAndGet();
        }
        Deadline deadline = Context.current().getDeadline();
        if (isPut && putsToTimeOut.getAndDecrement() > 0) {
          call.close(Status.DEADLINE_EXCEEDED, new Metadata());
        } else if (!isPut && deadline != null && deadline.timeRemaining(TimeUnit.SECONDS) > 30) {
          laterProbes.incrementAndGet();
        }
        return new ServerCall.Listener<>() {};
      }
      if (isPut) {
        directPuts.incrementAndGet();
      }
      return next.startCall(call, headers);
    }
  }

  private record Silence(AtomicInteger calls) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      calls.incrementAndGet();
      return new ServerCall.Listener<>() {};
    }
  }

  /** Hands a call to the leader if the client asks for that. */
  private final class Forwarder implements ServerInterceptor {
    @Override
    @SuppressWarnings("unchecked")
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      if (!Forwarding.ON.equals(headers.get(Forwarding.HEADER))) {
        return next.startCall(call, headers);
      }
      forwardedCalls.incrementAndGet();
      String method = call.getMethodDescriptor().getFullMethodName();
      return cluster.nodes.get(LEADER).server.getServices().stream()
          .map(service -> service.getMethod(method))
          .filter(Objects::nonNull)
          .map(found -> (ServerCallHandler<Q, A>) found.getServerCallHandler())
          .findFirst()
          .orElseThrow()
          .startCall(call, headers);
    }
  }
}
