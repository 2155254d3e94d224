package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.Int32Value;
import com.google.protobuf.StringValue;
import io.cairn.api.Failure;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The client knows only a load balancer, which chooses a node once for each connection. */
@Execution(ExecutionMode.CONCURRENT)
class BalancerTest {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final byte[] KEY = bytes("key");

  private final List<Socket> accepted = new CopyOnWriteArrayList<>();
  private Backend first;
  private Backend second;
  private ServerSocket balancer;

  /** The node for new connections; null to leave them waiting. */
  private volatile @Nullable Backend chosen;

  @BeforeEach
  void start() throws IOException {
    first = new Backend();
    second = new Backend();
    chosen = first;
    balancer = new ServerSocket(0, 50, HOST);
    inBackground(this::accept);
  }

  @AfterEach
  void stop() throws IOException {
    balancer.close();
    for (Socket socket : accepted) {
      socket.close();
    }
    first.node.close();
    second.node.close();
  }

  @Test
  void aWaitingWriteLeavesANodeThatCannotServe() {
    try (CairnClient client = client().build()) {
      client.put(KEY, KEY);
      first.node.faults.addAll(Collections.nCopies(1000, first.node.silence()));
      first.serves = false;
      chosen = second;

      client.put(KEY, KEY);

      assertThat(second.node.applied).isOne();
    }
  }

  @Test
  void theNextTrialFollowsIfTheBalancerLeadsBackToTheSameNode() {
    try (CairnClient client = client().build()) {
      first.serves = false;
      first.node.faults.addAll(Collections.nCopies(1000, FakeNode.refuse(Failure.NOT_SERVING)));
      var put = client.async().put(KEY, KEY);
      await().until(() -> accepted.size() > 1 && accepted.get(1).isClosed());
      chosen = second;

      put.join();

      await().until(accepted.get(0)::isClosed);
    }
  }

  @Test
  void aWatchLeavesANodeThatSendsOnlyHeartbeats() {
    try (CairnClient client = client().build();
        Changes changes = client.watch(WatchOptions.all())) {
      first.serves = false;
      chosen = second;

      awaitChangeOfSecond(changes);
    }
  }

  @Test
  void aWatchMovesToTheNextEndpointWithoutABalancer() {
    String endpoints = "127.0.0.1:" + first.port + ",127.0.0.1:" + second.port;
    try (CairnClient client = client().endpoints(endpoints).build();
        Changes changes = client.watch(WatchOptions.all())) {
      first.serves = false;

      awaitChangeOfSecond(changes);
    }
  }

  private void awaitChangeOfSecond(Changes changes) {
    second.node.cluster.change(ByteString.copyFrom(KEY), FakeNode.value(ByteString.EMPTY, 1));
    await()
        .until(() -> {
          first.node.feed.sendHeartbeats();
          ChangeBatch batch = changes.next(Duration.ofMillis(10));
          return batch != null && !batch.changes().isEmpty();
        });
  }

  @Test
  void eventualReadsKeepTheirConnectionWhileTheBalancerHasNoOtherNode() {
    try (CairnClient client = client().maxAttempts(1).build()) {
      client.put(KEY, KEY);
      first.serves = false;
      chosen = null;

      readUntilTrials(client, 2);
    }
  }

  @Test
  void lookingUpTheBalancersNameDoesNotCostTheLastConnection() {
    String name = "localhost:" + balancer.getLocalPort();
    try (CairnClient client = client().endpoints(name).maxAttempts(1).build()) {
      client.put(KEY, KEY);
      first.serves = false;
      chosen = null;
      readUntilTrials(client, 1);

      first.node.faults.add(FakeNode.refuse(Failure.NOT_SERVING));
      assertThatThrownBy(() -> client.get(KEY, ConsistencyLevel.EVENTUAL))
          .isInstanceOf(CairnException.class);

      readUntilTrials(client, accepted.size() + 1);
    }
  }

  private void readUntilTrials(CairnClient client, int trials) {
    await()
        .until(
            () -> client.get(KEY, ConsistencyLevel.EVENTUAL) != null && accepted.size() > trials);
  }

  @Test
  void aNodeThatServesKeepsItsOneConnection() {
    try (CairnClient client = client().build();
        Changes changes = client.watch(WatchOptions.all())) {
      await()
          .until(() -> {
            first.node.feed.sendHeartbeats();
            var _ = changes.next(Duration.ofMillis(10));
            return first.checks.get() > 2;
          });

      assertThat(accepted).hasSize(1);
      assertThat(first.node.feed.requests).hasSize(1);
    }
  }

  @Test
  void aConnectionAttemptOutlastsTheCallsThatWaitForIt() throws IOException {
    chosen = null;
    try (CairnClient client = client().deadline(Duration.ofMillis(250)).build()) {
      for (int i = 0; i < 3; i++) {
        assertThatThrownBy(() -> client.get(KEY)).isInstanceOf(CairnException.class);
      }
      await().until(() -> !accepted.isEmpty());
      forward(accepted.getLast(), first);

      await().ignoreException(UnavailableException.class).until(() -> client.get(KEY) == null);
    }
  }

  private CairnClientBuilder client() {
    return CairnClient.builder()
        .endpoints("127.0.0.1:" + balancer.getLocalPort())
        .onlyEndpoints(true)
        .deadline(Duration.ofMinutes(1));
  }

  private void accept() throws IOException {
    while (!balancer.isClosed()) {
      Socket caller = balancer.accept();
      Backend backend = chosen;
      accepted.add(caller);
      if (backend != null) {
        forward(caller, backend);
      }
    }
  }

  private static void forward(Socket caller, Backend backend) throws IOException {
    Socket node = new Socket(HOST, backend.port);
    inBackground(() -> copy(caller, node));
    inBackground(() -> copy(node, caller));
  }

  private static void copy(Socket from, Socket to) throws IOException {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void inBackground(Work work) {
    Thread thread =
        new Thread(() -> {
          try {
            work.run();
          } catch (IOException closed) {
            // a socket was closed
          }
        });
    thread.setDaemon(true);
    thread.start();
  }

  /** A fake node with a health check. */
  private static final class Backend {
    final FakeNode node = new FakeNode();
    final AtomicInteger checks = new AtomicInteger();
    final int port;
    volatile boolean serves = true;

    Backend() throws IOException {
      MethodDescriptor<StringValue, Int32Value> check =
          MethodDescriptor.newBuilder(
                  ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                  ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
              .setType(MethodDescriptor.MethodType.UNARY)
              .setFullMethodName("grpc.health.v1.Health/Check")
              .build();
      ServerServiceDefinition health =
          ServerServiceDefinition.builder("grpc.health.v1.Health")
              .addMethod(check, ServerCalls.asyncUnaryCall(this::check))
              .build();
      port =
          node.serve(
                  NettyServerBuilder.forAddress(new InetSocketAddress(HOST, 0)).addService(health))
              .getPort();
    }

    private void check(StringValue name, StreamObserver<Int32Value> caller) {
      checks.incrementAndGet();
      caller.onNext(Int32Value.of(serves || !name.getValue().equals("servez") ? 1 : 2));
      caller.onCompleted();
    }
  }
}
