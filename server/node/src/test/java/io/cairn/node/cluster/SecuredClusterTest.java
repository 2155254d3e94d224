package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.OutcomeUnknownException;
import io.cairn.node.TestNodes;
import io.cairn.node.access.RawCall;
import io.cairn.node.tls.TestCertificate;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.KeyRange;
import io.cairn.v1.SecurityStatus;
import io.cairn.v1.SplitShard;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WatchResponse;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/run/security.md on three running nodes, while a client counts. */
@Tag("cluster")
@Tag("drawn")
@Timeout(400)
@SuppressWarnings("NullAway.Init")
class SecuredClusterTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  @TempDir Path folder;
  private final List<Runnable> toClose = new ArrayList<>();
  private final AtomicBoolean isCounting = new AtomicBoolean(true);
  private TestCluster cluster;

  @AfterEach
  void stop() {
    isCounting.set(false);
    toClose.forEach(Runnable::run);
    cluster.close();
  }

  @Test
  void rightsAndANewAuthorityComeWithoutAFailedCall() throws Exception {
    TestCertificate old = TestCertificate.authority("old");
    TestCertificate next = TestCertificate.authority("next");
    TestCertificate people = TestCertificate.authority("people");
    TestCertificate oldNode = old.sign("node");
    write("peers.pem", old.pem());
    write("clients.pem", people.pem());
    install(oldNode);
    cluster =
        TestCluster.started(
            folder,
            3,
            // A starved machine must not take a second node out while the test restarts one.
            TestCluster.withLongTimeouts(
                Map.of(
                    "split-keys",
                    "p",
                    "tls.certificate",
                    path("node.pem"),
                    "tls.key",
                    path("node.key"),
                    "tls.peer-ca",
                    path("peers.pem"),
                    "tls.client-ca",
                    path("clients.pem"))));
    String both = old.pem() + next.pem();
    ChannelCredentials program = TestCertificate.client(both, people.sign("program"));
    CairnClient billing = client(builder(program).token("secret"));
    CairnClient alice = client(builder(TestCertificate.client(both, people.sign("alice"))));
    alice.put(bytes("users/bert"), bytes("private"));
    CompletableFuture<Long> counted =
        CompletableFuture.supplyAsync(() -> count(billing), task -> new Thread(task).start());

    // Rights: first for everybody, then for the users alone.
    writeUsers("orders/", "admin");
    for (int nodeId : NODES) {
      cluster.stop(nodeId);
      cluster.start(nodeId, "access.file", path("access.yaml"));
      awaitWell();
    }
    assertThat(client(builder(program)).exists(bytes("users/bert"))).isTrue();
    assertThatThrownBy(() -> client(builder(program).token("wrong")).describe())
        .hasMessageContaining("No user in this node's access file has the token");
    changeUsers("orders/");
    assertThatThrownBy(() -> client(builder(program)).exists(bytes("users/bert")))
        .hasMessageContaining("without the token or certificate of a user");

    // The authority: trust both, show the new one, trust it alone.
    write("peers.pem", both);
    awaitAll(status -> status.getTls().getAuthoritiesList().contains("CN=next"));
    TestCertificate nextNode = next.sign("node", Duration.ofDays(10));
    install(nextNode);
    awaitAll(
        status -> status.getTls().getIssuer().equals("CN=next") && status.getAdviceCount() == 1);
    write("peers.pem", next.pem());
    awaitAll(status -> !status.getTls().getAuthoritiesList().contains("CN=old"));
    for (int nodeId : NODES) {
      for (int port : cluster.ports(nodeId)) {
        assertThat(nextNode.issuerAt(port, next)).isEqualTo("CN=next");
        assertThatThrownBy(() -> oldNode.issuerAt(port, next)).isInstanceOf(IOException.class);
      }
    }

    // Nodes that have run all along call one that starts anew, and split a shard with it.
    cluster.stop(1);
    cluster.start(1, "access.file", path("access.yaml"));
    awaitWell();
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    SplitShard split = SplitShard.newBuilder().setAt(ByteString.copyFromUtf8("orders/5")).build();
    await()
        .atMost(PATIENCE)
        .ignoreException(OutcomeUnknownException.class) // a change is never sent again by itself
        .until(() ->
            cluster.metadata().shards().size() == 3
                || alice.change(ChangeRequest.newBuilder().setSplitShard(split).build()) > 0);
    await().atMost(PATIENCE).until(() -> cluster.metadata().shards().size() == 3);
    isCounting.set(false);
    assertThat(counted.get()).isPositive().isEqualTo(billing.increment(bytes("orders/count"), 0));

    ChannelCredentials token = Tokens.add(program, "secret");
    RawCall.assertOutOfReach(channel(2, token), "users/bert", "orders/0");
    checkForwarding(token, billing);
  }

  /** A node without shards forwards every call. */
  private void checkForwarding(ChannelCredentials token, CairnClient billing) throws Exception {
    cluster.start(
        4,
        "access.file",
        path("access.yaml"),
        "peer-listen",
        cluster.newPeerAddress(),
        "listen",
        "127.0.0.1:0");
    await()
        .atMost(PATIENCE)
        .until(() -> cluster.node(4).cluster().quorum().current().shards().size() == 3);
    cluster.awaitAlive(4, true);
    ManagedChannel empty = channel(4, token);
    RawCall.assertOutOfReach(empty, "users/bert", "orders/0");

    KeyRange orders = KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8("orders/")).build();
    RawCall<WatchRequest, WatchResponse> feed =
        new RawCall<>(
            empty,
            ChangeFeedGrpc.getWatchMethod(),
            WatchRequest.newBuilder().addRanges(orders).setSnapshot(true).build(),
            1);
    assertThat(feed.nextChange().getKey().toStringUtf8()).isEqualTo("orders/count");
    assertThat(cluster.node(4).shards()).isEmpty();
    changeUsers("invoices/");
    assertThat(feed.end().getDescription()).startsWith("The user billing may not read");
    assertThatThrownBy(() -> billing.exists(bytes("orders/count"))).hasMessageContaining("may not");
  }

  private long count(CairnClient client) {
    long calls = 0;
    while (isCounting.get()) {
      assertThat(client.increment(bytes("orders/count"), 1)).isEqualTo(++calls);
    }
    return calls;
  }

  private void writeUsers(String prefix, String anonymous) throws IOException {
    write(
        "access.yaml",
        """
        roles:
          orders: {write: [%s]}
        users:
          billing: {roles: [orders], tokens: ["%s"]}
          alice: {roles: [admin], certificate: alice}
          anonymous: {roles: [%s]}
        """
            .formatted(prefix, Tokens.hash("secret"), anonymous));
  }

  private void changeUsers(String prefix) throws IOException {
    String before = TestNodes.securityStatus(cluster.node(1)).getAccessDigest();
    writeUsers(prefix, "");
    awaitAll(status -> !status.getAccessDigest().equals(before));
  }

  private void awaitAll(Predicate<SecurityStatus> done) {
    await()
        .atMost(PATIENCE)
        .until(() ->
            NODES.stream().map(id -> TestNodes.securityStatus(cluster.node(id))).allMatch(done));
  }

  /** Waits as an operator does between two restarts. */
  private void awaitWell() {
    await()
        .atMost(PATIENCE)
        .until(() ->
            NODES.stream()
                .map(id -> cluster.node(id).findProblems())
                .allMatch(found -> found.own().isEmpty() && found.unreachable().isEmpty()));
    cluster.awaitInSync(3);
  }

  private CairnClientBuilder builder(ChannelCredentials credentials) {
    return CairnClient.builder()
        .endpoints("127.0.0.1:" + cluster.ports(3).get(0))
        .deadline(PATIENCE)
        .credentials(credentials);
  }

  private CairnClient client(CairnClientBuilder builder) {
    CairnClient client = builder.build();
    toClose.add(client::close);
    return client;
  }

  private ManagedChannel channel(int nodeId, ChannelCredentials credentials) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", cluster.node(nodeId).ports().client(), credentials)
            .build();
    toClose.add(channel::shutdownNow);
    return channel;
  }

  private void install(TestCertificate certificate) throws IOException {
    certificate.writeTo(folder.resolve("node.pem"), folder.resolve("node.key"));
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(folder.resolve(name), text);
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }
}
