package io.cairn.node.tls;

import static io.cairn.node.tls.TestCertificate.Trait.BARE_KEY;
import static io.cairn.node.tls.TestCertificate.Trait.BOTH_USES;
import static io.cairn.node.tls.TestCertificate.Trait.CLIENT_ONLY;
import static io.cairn.node.tls.TestCertificate.Trait.NOT_YET_VALID;
import static io.cairn.node.tls.TestCertificate.Trait.NO_HOST;
import static io.cairn.node.tls.TestCertificate.Trait.ONE_DAY;
import static io.cairn.node.tls.TestCertificate.Trait.OTHER_HOST;
import static io.cairn.node.tls.TestCertificate.Trait.P384;
import static io.cairn.node.tls.TestCertificate.Trait.RSA;
import static io.cairn.node.tls.TestCertificate.Trait.SERVER_ONLY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCluster;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each kind of certificate at the three ports: at a start, at a renewal, and as a caller's. */
@Tag("cluster")
@Tag("drawn")
@Timeout(200)
@SuppressWarnings("NullAway.Init")
class CertificateKindsTest {
  private static final List<String> PORTS = List.of("client", "peer", "metadata");
  private static final String ALL = "client peer metadata";

  /** The only flaw that prevents a start. */
  private static final String OPENS = "its clients would be nodes";

  @TempDir static Path folder;
  private static TestCertificate root;
  private static TestCertificate namesake;
  private static TestCertificate team;
  private static TestCertificate people;
  private static TestCertificate plain;
  private static List<Kind> kinds;
  @AutoClose private static TestCluster running;

  /**
   * @param flaw the problem of a node that has the certificate; empty for none
   * @param entersAt the ports that let a caller with it in
   */
  record Kind(TestCertificate certificate, String flaw, String entersAt) {
    @Override
    public String toString() {
      return certificate.name();
    }
  }

  static List<Kind> kinds() {
    return kinds;
  }

  private static List<Kind> makeKinds() throws Exception {
    TestCertificate stranger = TestCertificate.authority("strangers").sign("stranger");
    TestCertificate lower = team.signAuthority("lower");
    return List.of(
        new Kind(root.sign("SEC1", BARE_KEY), "", ALL),
        new Kind(root.sign("SEC1 on P-384", P384, BARE_KEY), "", ALL),
        new Kind(root.sign("RSA in PKCS8", RSA), "", ALL),
        new Kind(root.sign("RSA in PKCS1", RSA, BARE_KEY), "", ALL),
        new Kind(root.sign("both uses", BOTH_USES), "", ALL),
        new Kind(root.sign("only servers", SERVER_ONLY), "for servers and clients", ""),
        new Kind(root.sign("only clients", CLIENT_ONLY), "is not for servers", ""),
        new Kind(root.sign("other host", OTHER_HOST), "lacks the node's host 127.0.0.1", ""),
        new Kind(root.sign("no host", NO_HOST), "lacks the node's host 127.0.0.1", ""),
        new Kind(namesake.sign("authority of the same name"), "", ALL),
        new Kind(team.sign(plain.name()).with(team), "", ALL),
        new Kind(lower.sign(plain.name()).with(lower).with(team).with(root), "", ALL),
        new Kind(team.sign("intermediate missing"), "lacks an intermediate", ""),
        new Kind(people.sign("of the clients").with(people).with(team), OPENS, "client"),
        new Kind(root.sign("alice"), "a user", ""),
        new Kind(stranger, "by an authority of tls.peer-ca", ""),
        new Kind(root.sign("one day", ONE_DAY), "", ALL),
        new Kind(root.sign("ended", Duration.ofDays(-1)), "is valid only from", ""),
        new Kind(root.sign("tomorrow", NOT_YET_VALID), "is valid only from", ""));
  }

  @BeforeAll
  static void startOne() throws Exception {
    root = TestCertificate.authority("root");
    namesake = TestCertificate.authority("root");
    team = root.signAuthority("team");
    people = team.signAuthority("people");
    plain = root.sign("plain");
    Files.writeString(folder.resolve("peers"), root.pem() + namesake.pem());
    Files.writeString(folder.resolve("clients"), people.pem());
    Files.writeString(
        folder.resolve("access"), "users: {alice: {roles: [monitor], certificate: alice}}\n");
    kinds = makeKinds();
    running = start(folder, plain);
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void atAStart(Kind kind, @TempDir Path own) throws Exception {
    if (kind.flaw.equals(OPENS)) {
      assertThatThrownBy(() -> start(own, kind.certificate)).hasMessageContaining(OPENS);
      return;
    }
    try (TestCluster cluster = start(own, kind.certificate)) {
      assertReports(cluster.node(1), kind);
      assertShows(cluster, kind.certificate);
    }
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void atARenewal(Kind kind) throws Exception {
    renew(plain);
    renew(kind.certificate);
    assertReports(running.node(1), kind);
    assertShows(running, kind.flaw.isEmpty() ? kind.certificate : plain);
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void asACaller(Kind kind) throws Exception {
    renew(plain);
    TlsFiles tls = TestNodes.tls(running.node(1));
    for (String port : PORTS) {
      long failed = tls.failedHandshakes();
      try {
        kind.certificate.issuerAt(running.ports(1).get(PORTS.indexOf(port)), root);
        assertThat(kind.entersAt).contains(port);
      } catch (IOException refused) {
        assertThat(kind.entersAt).as("%s", refused).doesNotContain(port);
        await(port).pollInterval(Duration.ofMillis(5)).until(() -> tls.failedHandshakes() > failed);
      }
    }
  }

  private static void assertReports(CairnNode node, Kind kind) {
    List<String> problems =
        node.problems().stream().filter(it -> it.contains("certificate")).toList();
    if (kind.flaw.isEmpty()) {
      assertThat(problems).isEmpty();
      assertThat(TestNodes.securityStatus(node).getAdviceList()).isEmpty();
    } else {
      assertThat(problems).anyMatch(problem -> problem.contains(kind.flaw));
    }
  }

  /** The caller trusts only that very certificate. The metadata port opens after the start. */
  private static void assertShows(TestCluster cluster, TestCertificate expected) {
    for (int port : cluster.ports(1)) {
      await()
          .pollInterval(Duration.ofMillis(5))
          .ignoreException(ConnectException.class)
          .untilAsserted(() -> plain.issuerAt(port, expected));
    }
  }

  private static void renew(TestCertificate certificate) throws IOException {
    certificate.writeTo(folder.resolve("chain"), folder.resolve("key"));
    TlsFiles tls = TestNodes.tls(running.node(1));
    tls.maybeReload();
    tls.maybeReload();
  }

  private static TestCluster start(Path own, TestCertificate certificate) throws IOException {
    certificate.writeTo(own.resolve("chain"), own.resolve("key"));
    TestCluster cluster = new TestCluster(own, 1, Map.of());
    cluster.start(
        1,
        Map.of(
            "tls.certificate", own.resolve("chain").toString(),
            "tls.key", own.resolve("key").toString(),
            "tls.peer-ca", folder.resolve("peers").toString(),
            "tls.client-ca", folder.resolve("clients").toString(),
            "access.file", folder.resolve("access").toString()));
    return cluster;
  }
}
