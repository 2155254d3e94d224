package io.cairn.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Tokens;
import io.cairn.cli.TestShell;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCluster;
import io.cairn.node.tls.TestCertificate;
import io.cairn.v1.TlsStatus;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes, a program and {@code backup follow} get new authorities by docs/run/security.md. The
 * new ones have the names of the old ones.
 */
@Tag("cluster")
@Tag("drawn")
@Timeout(400)
@SuppressWarnings("NullAway.Init")
class NewAuthorityTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  @TempDir Path folder;
  @TempDir Path backups;
  private final AtomicBoolean isCounting = new AtomicBoolean(true);
  private TestCluster cluster;

  @BeforeEach
  void start() throws Exception {
    TestCertificate nodes = TestCertificate.authority("nodes");
    TestCertificate people = TestCertificate.authority("people");
    trust(nodes.pem(), people.pem());
    issue(nodes, people);
    Files.writeString(file("token"), "secret");
    Files.writeString(
        file("access"),
        """
        users:
          program: {roles: [admin], certificate: program}
          operator: {roles: [admin], tokens: ["%s"]}
        """
            .formatted(Tokens.hash("secret")));
    Map<String, String> settings =
        Map.of(
            "tls.certificate", file("node.crt").toString(),
            "tls.key", file("node.key").toString(),
            "tls.peer-ca", file("nodes").toString(),
            "tls.client-ca", file("people").toString(),
            "tls.client-certificate-optional", "true",
            "access.file", file("access").toString());
    cluster = new TestCluster(folder, 3, TestCluster.withLongTimeouts(settings));
    NODES.forEach(id -> cluster.start(id, Map.of()));
    cluster.awaitInSync(3);
  }

  @AfterEach
  void stop() {
    isCounting.set(false);
    cluster.close();
  }

  @Test
  void noCallFailsAndNoCutIsMissed() throws Exception {
    String endpoints =
        NODES.stream()
            .map(id -> "127.0.0.1:" + cluster.ports(id).get(0))
            .collect(Collectors.joining(","));
    TestShell shell =
        new TestShell(
            Map.of(
                "CAIRN_ENDPOINTS", endpoints,
                "CAIRN_CLIENT_TLS_CA", file("nodes").toString(),
                "CAIRN_CLIENT_TOKEN_FILE", file("token").toString()));
    try (FollowThread follow = new FollowThread(shell, backups);
        CairnClient program =
            CairnClient.builder()
                .endpoints(endpoints)
                .deadline(PATIENCE)
                .tls(file("nodes"), file("program.crt"), file("program.key"))
                .build()) {
      CompletableFuture<Long> counted =
          CompletableFuture.supplyAsync(() -> count(program), task -> new Thread(task).start());
      String run = follow.awaitCut().run().name();
      String old = TestNodes.securityStatus(cluster.node(1)).getTls().getIssuerFingerprint();
      TestCertificate nodes = TestCertificate.authority("nodes");
      TestCertificate people = TestCertificate.authority("people");

      trust(
          Files.readString(file("nodes")) + nodes.pem(),
          Files.readString(file("people")) + people.pem());
      awaitTls(tls -> tls.getAuthoritiesCount() == 4);
      assertThat(shell.run("status", "--timeout=1m").out()).contains(old.substring(0, 23));
      follow.awaitCut();

      issue(nodes, people);
      awaitTls(tls -> !tls.getIssuerFingerprint().equals(old));
      follow.awaitCut();

      trust(nodes.pem(), people.pem());
      awaitTls(tls -> tls.getAuthoritiesCount() == 2);
      for (int id : NODES) { // ends every connection from before the change
        cluster.stop(id);
        cluster.start(id, Map.of());
        awaitAll(node -> node.problems().isEmpty());
        cluster.awaitInSync(3);
        follow.awaitCut();
      }

      isCounting.set(false);
      long calls = counted.get();
      assertThat(follow.awaitCut().run().name()).isEqualTo(run);
      assertThat(follow.stop()).doesNotContain("Waiting for the cluster");
      TestShell.Result restored = shell.run("restore", backups.toString(), "--replace", "--yes");
      assertThat(restored.exitCode()).as(restored.err()).isZero();
      assertThat(program.increment("count".getBytes(UTF_8), 0)).isPositive().isEqualTo(calls);
    }
  }

  private long count(CairnClient client) {
    long calls = 0;
    while (isCounting.get()) {
      assertThat(client.increment("count".getBytes(UTF_8), 1)).isEqualTo(++calls);
    }
    return calls;
  }

  private void trust(String nodes, String people) throws Exception {
    Files.writeString(file("nodes"), nodes);
    Files.writeString(file("people"), people);
  }

  private void issue(TestCertificate nodes, TestCertificate people) throws Exception {
    nodes.sign("node").writeTo(file("node.crt"), file("node.key"));
    people.sign("program").writeTo(file("program.crt"), file("program.key"));
  }

  private void awaitTls(Predicate<TlsStatus> done) {
    awaitAll(node -> done.test(TestNodes.securityStatus(node).getTls()));
  }

  private void awaitAll(Predicate<CairnNode> done) {
    await().atMost(PATIENCE).until(() -> NODES.stream().map(cluster::node).allMatch(done));
  }

  private Path file(String name) {
    return folder.resolve(name);
  }
}
