package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Tokens;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.tls.TestCertificate;
import io.cairn.v1.Consistency;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node whose configuration lacks the protection that the rest of its cluster has. */
@Tag("cluster")
@Timeout(200)
@SuppressWarnings("NullAway.Init")
class ClosedClusterTest {
  private static final String USERS =
      "users:\n  ops: {roles: admin, tokens: '" + Tokens.hash("ops") + "'}\n";

  @TempDir Path folder;
  private TestCertificate nodes;
  private TestCluster cluster;

  @BeforeEach
  void prepare() throws Exception {
    nodes = TestCertificate.authority("nodes");
    TestCertificate node = nodes.sign("node");
    Map<String, String> tls =
        Map.of(
            "tls.certificate", write("node.pem", node.pem()),
            "tls.key", write("node.key", node.keyPem()),
            "tls.peer-ca", write("nodes.pem", nodes.pem()));
    cluster = new TestCluster(folder, 3, tls);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"access.file", "tls.client-ca"})
  void aNodeOnAnEmptyDirectoryNeverServesStrangers(String setting) throws Exception {
    String file =
        write(
            "protection",
            setting.equals("access.file") ? USERS : TestCertificate.authority("people").pem());
    List.of(1, 2, 3).forEach(id -> cluster.start(id, setting, file));
    cluster.awaitInSync(3);
    cluster.stop(3);
    cluster.wipe(3);

    for (CairnNode open : List.of(cluster.start(3), cluster.startNew(4))) {
      await()
          .until(() -> {
            assertThat(strangersGet(open)).isNotEqualTo(Code.OK);
            return open.failureOrNull() != null;
          });
      assertThat(open.failureOrNull()).contains(setting, "insecure: true");
    }
  }

  @Test
  @Tag("drawn")
  void aNewNodeWithUsersNeedsTheClientCaOfItsCluster() throws Exception {
    String users = write("access.yaml", USERS + "  anonymous: {roles: admin}\n");
    String people = write("people.pem", TestCertificate.authority("people").pem());
    List.of(1, 2).forEach(id -> cluster.start(id, "access.file", users, "tls.client-ca", people));
    CairnNode open = cluster.start(3, "access.file", users);

    await()
        .until(() -> {
          assertThat(strangersGet(open)).isNotEqualTo(Code.OK);
          return open.failureOrNull() != null;
        });
    assertThat(open.failureOrNull()).contains("tls.client-ca", "tls.client-certificate-optional");
  }

  @Test
  void anOpenNodeOutlivesOneStrayAccessFileButNotAClosedMajority() throws Exception {
    cluster.startAll();
    cluster.awaitInSync(3);
    for (int id : List.of(1, 2, 3)) {
      await().until(() -> strangersGet(cluster.node(id)) == Code.OK);
    }
    cluster.stopAll();

    String file = write("access.yaml", USERS);
    cluster.start(1, "access.file", file);
    cluster.start(2);
    CairnNode forgotten = cluster.start(3);
    await().until(() -> forgotten.problems().toString().contains("Node 3 has no access file"));
    await().until(() -> strangersGet(forgotten) == Code.OK);
    assertThat(forgotten.failureOrNull()).isNull();

    cluster.stop(2);
    cluster.start(2, "access.file", file);
    await().until(() -> forgotten.failureOrNull() != null);
    assertThat(forgotten.failureOrNull()).contains("access.file");
  }

  private Code strangersGet(CairnNode node) throws Exception {
    int port;
    try {
      port = node.ports().client();
    } catch (IllegalStateException stopped) {
      return Code.UNAVAILABLE;
    }
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", port, TestCertificate.client(nodes.pem(), null))
            .build();
    try {
      GetRequest.Builder get = GetRequest.newBuilder().setKey(TestNodes.bytes("passwords/ann"));
      get.setConsistency(Consistency.CONSISTENCY_EVENTUAL);
      KvGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.SECONDS).get(get.build());
      return Code.OK;
    } catch (StatusRuntimeException refused) {
      return refused.getStatus().getCode();
    } finally {
      channel.shutdownNow();
    }
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text).toString();
  }
}
