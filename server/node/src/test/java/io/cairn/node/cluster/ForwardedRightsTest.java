package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.cairn.api.Forwarding;
import io.cairn.api.Tokens;
import io.cairn.node.access.RawCall;
import io.cairn.node.access.SampledCalls;
import io.cairn.node.tls.TestCertificate;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.KvGrpc;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status.Code;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 1 has the right access file, node 2 an old one, and node 3 none. Node 3 leads the keys
 * before "m". Node 1 leads the others, of which node 3 has no replica.
 */
@Tag("cluster")
@Timeout(200)
@SuppressWarnings("NullAway.Init")
class ForwardedRightsTest {

  private record Request(MethodDescriptor<?, ?> method, String text) {}

  private static final Request PUT = new Request(KvGrpc.getPutMethod(), "key: 'KEY'");
  private static final Request PIPELINED =
      new Request(KvGrpc.getPipelineMethod(), "operations {put {key: 'KEY'}}");
  private static final String OVER_SHARDS = "writes {put {key: 'a/'}} writes {put {key: 'KEY'}}";
  private static final Request WATCH =
      new Request(ChangeFeedGrpc.getWatchMethod(), "ranges {prefix: 'KEY'} snapshot: true");
  private static final Request CHANGE =
      new Request(ClusterGrpc.getChangeMethod(), "set_setting {name: 'read-lease' value: '300ms'}");
  private static final List<Request> REQUESTS =
      List.of(
          new Request(KvGrpc.getClearMethod(), "range {prefix: 'KEY'}"),
          PUT,
          PIPELINED,
          new Request(KvGrpc.getPutMethod(), "key: 'KEY' value: '" + "x".repeat(40_000) + "'"),
          new Request(KvGrpc.getGetMethod(), "key: 'KEY'"),
          new Request(KvGrpc.getMultiGetMethod(), "keys: ['a/', 'KEY']"),
          new Request(KvGrpc.getScanMethod(), "range {prefix: 'KEY'}"),
          new Request(KvGrpc.getKeysMethod(), "range {prefix: 'KEY'}"),
          new Request(
              KvGrpc.getScanMethod(),
              "range {start: 'l' end: 'KEY'} consistency: CONSISTENCY_ONE_MOMENT"),
          new Request(KvGrpc.getTxnMethod(), OVER_SHARDS),
          new Request(KvGrpc.getTxnMethod(), "gets: ['a/', 'KEY']"),
          new Request(KvGrpc.getPipelineMethod(), "operations {txn {" + OVER_SHARDS + "}}"),
          new Request(ClusterGrpc.getBackupsMethod(), "end_restore {prefix: 'KEY'}"));

  @TempDir Path folder;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private TestCertificate nodes;
  private TestCertificate people;
  private TestCluster cluster;

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  @Test
  void theNodeThatCarriesOutACallJudgesItsCaller() throws Exception {
    start("");
    Channel anybody = channel(3, "nobody", Map.of());
    for (Channel billing : List.of(channel(3, "billing", Map.of()), withToken(3, "secret"))) {
      for (Request request : REQUESTS) {
        assertEnds(billing, request, "m/", Code.OK);
        assertEnds(billing, request, "users/", Code.PERMISSION_DENIED);
        assertEnds(anybody, request, "m/", Code.UNAUTHENTICATED);
      }
      assertEnds(billing, WATCH, "users/", Code.PERMISSION_DENIED);
      assertEnds(billing, CHANGE, "", Code.PERMISSION_DENIED);
    }
    assertEnds(anybody, WATCH, "m/", Code.UNAUTHENTICATED);
    assertEnds(anybody, CHANGE, "", Code.UNAUTHENTICATED);
    assertEnds(withToken(2, "removed"), PUT, "m/", Code.UNAUTHENTICATED);
    assertEnds(withToken(3, "%".repeat(3_000)), PUT, "m/", Code.UNAUTHENTICATED);
    assertEnds(withToken(1, "added"), CHANGE, "", Code.OK); // node 2 is outvoted

    // Only a node can speak for others.
    Request claim =
        new Request(KvGrpc.getPipelineMethod(), "operations {principal: 'node:' put {key: 'KEY'}}");
    assertEnds(anybody, claim, "users/", Code.UNAUTHENTICATED);
    assertEnds(withToken(1, "secret"), claim, "users/", Code.UNAUTHENTICATED);
    for (int nodeId : List.of(1, 3)) {
      assertEnds(
          channel(nodeId, "nobody", Map.of(Tokens.PRINCIPAL, "node:")),
          PUT,
          "m/",
          Code.UNAUTHENTICATED);
      await()
          .until(() -> cluster.node(nodeId).problems().toString().contains("Node 3 has no access"));
    }
  }

  @Test
  void aCallKeepsItsCallerOnADetourOverASecondNode() throws Throwable {
    Firewall firewall = new Firewall(() -> cluster.node(1).ports().client());
    try {
      start(firewall.address());
      assertEnds(withToken(2, "secret"), PUT, "m/", Code.OK);
    } finally {
      firewall.refuseNewConnections(); // now only node 2 reaches node 1
    }

    Channel billing = channel(3, "billing", Map.of());
    for (Request request : REQUESTS) {
      assertEnds(billing, request, "m/", Code.OK);
      assertEnds(billing, request, "users/", Code.PERMISSION_DENIED);
    }
    assertEnds(withToken(3, "removed"), PUT, "m/", Code.UNAUTHENTICATED); // by node 1 alone

    // Of the three nodes that a call passes, only the first counts it.
    Channel alsoBilling = withToken(2, "secret");
    assertThat(
            SampledCalls.during(
                List.of(cluster.node(1), cluster.node(2), cluster.node(3)),
                () -> {
                  assertEnds(billing, PIPELINED, "m/", Code.OK);
                  assertEnds(alsoBilling, PUT, "m/", Code.OK);
                }))
        .map(call -> call.getUser() + " " + SampledCalls.text(call))
        .containsExactly("billing write m/ 1 2", " write m/ 1 2");

    // A call that has been forwarded before takes no detour.
    Channel lastHop =
        channel(
            3,
            "billing",
            Map.of(Forwarding.HEADER, Forwarding.OFF, Forwarding.LAST_HOP, Forwarding.ON));
    assertEnds(lastHop, PUT, "m/", Code.UNAVAILABLE);
  }

  private void start(String addressOfNode1) throws Exception {
    nodes = TestCertificate.authority("nodes");
    people = TestCertificate.authority("people");
    TestCertificate node = nodes.sign("node");
    cluster =
        new TestCluster(
            folder,
            3,
            TestCluster.withLongTimeouts(
                Map.of(
                    "split-keys",
                    "m",
                    "tls.certificate",
                    write("node.pem", node.pem()),
                    "tls.key",
                    write("node.key", node.keyPem()),
                    "tls.peer-ca",
                    write("nodes.pem", nodes.pem()),
                    "tls.client-ca",
                    write("people.pem", people.pem()))));
    cluster.start(1, "access.file", accessFile("added"), "advertise", addressOfNode1);
    cluster.start(2, "access.file", accessFile("removed"));
    cluster.start(3, "insecure", "true");
    cluster.awaitInSync(3);
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    cluster.transfer(0, 3);
    cluster.transfer(1, 1);
    cluster.propose(new ReplicaChange.RemoveReplica(1, 3));
    await().until(() -> cluster.node(3).shards().size() == 1);
  }

  private String accessFile(String tokenOfAdmin) throws IOException {
    return write(
        tokenOfAdmin + ".yaml",
        """
        roles:
          orders: {write: [a/, l, m]}
        users:
          billing: {roles: [orders], tokens: ["%s"], certificate: billing}
          alice: {roles: [admin], tokens: ["%s"]}
        """
            .formatted(Tokens.hash("secret"), Tokens.hash(tokenOfAdmin)));
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  private Channel withToken(int nodeId, String token) throws Exception {
    return channel(nodeId, "nobody", Map.of(Tokens.HEADER, Tokens.SCHEME + token));
  }

  private Channel channel(int nodeId, String name, Map<Metadata.Key<String>, String> more)
      throws Exception {
    Metadata headers = Forwarding.headers(true);
    more.forEach(headers::put);
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1",
                cluster.node(nodeId).ports().client(),
                TestCertificate.client(nodes.pem(), people.sign(name)))
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    channels.add(channel);
    return channel;
  }

  private static void assertEnds(Channel channel, Request request, String key, Code code)
      throws Exception {
    Object empty =
        ((PrototypeMarshaller<?>) request.method.getRequestMarshaller()).getMessagePrototype();
    Message.Builder message = ((Message) Objects.requireNonNull(empty)).toBuilder();
    TextFormat.merge(request.text.replace("KEY", key), message);
    assertThat(RawCall.code(channel, request.method, message.build()))
        .as("%s %.80s with %s", request.method.getBareMethodName(), request.text, key)
        .isEqualTo(code);
  }
}
