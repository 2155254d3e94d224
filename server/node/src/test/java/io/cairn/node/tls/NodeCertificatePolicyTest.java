package io.cairn.node.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.tls.TestCertificate.Trait;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SuppressWarnings("NullAway.Init")
class NodeCertificatePolicyTest {
  @TempDir Path folder;
  private TestCertificate root;
  private TestCertificate between;
  private TestCertificate low;

  @BeforeEach
  void makeAuthorities() throws Exception {
    root = TestCertificate.authority("root");
    between = root.signAuthority("between");
    low = between.signAuthority("low");
  }

  @Test
  void theNearerAuthorityDecides() throws Exception {
    TlsFiles files = open(root, low, root.sign("own"));
    assertThat(files.isOfNode(chain(between.sign("other", Trait.REMOTE_HOST), between))).isTrue();
    assertRefused(files, "tls.client-ca", low.sign("program"), low, between);
    assertRefused(files, "tls.client-ca", low.sign("program"), between, low);

    assertThat(open(low, root, low.sign("own")).isOfNode(chain(low.sign("other"), low, between)))
        .isTrue();
  }

  @Test
  void byDefaultOnlyTheMembersHostsAndTheOwnSubjectAreNodes() throws Exception {
    TlsFiles files = open(root, TestCertificate.authority("people"), root.sign("own"));
    assertThat(files.isOfNode(chain(root.sign("other")))).isTrue();
    assertThat(files.isOfNode(chain(root.sign("own", Trait.OTHER_HOST)))).isTrue();

    assertRefused(files, "tls.peer-names", root.sign("web", Trait.OTHER_HOST));
    assertRefused(files, "tls.peer-names", root.sign("web", Trait.WILDCARD));
    assertRefused(files, "tls.peer-names", low.sign("own", Trait.NO_HOST), low, between);
    // Many certificates have 127.0.0.1, such as those of a client CA that has been removed.
    assertRefused(files, "tls.peer-names", low.sign("shop"), low, between);
  }

  @Test
  void aWildcardCountsIfThisNodeHasItToo() throws Exception {
    TlsFiles files = open(root, low, root.sign("own", Trait.WILDCARD));
    assertThat(files.isOfNode(chain(root.sign("renewed", Trait.WILDCARD)))).isTrue();
  }

  @Test
  void anAuthorityForBothNodesAndClientsNeedsNames() throws Exception {
    TestCertificate both = TestCertificate.authority("people").with(root);
    assertThatThrownBy(() -> open(root, both, root.sign("own")))
        .hasMessageContaining("tls.peer-names");
  }

  @Test
  void aUserIsNoNodeUnlessItsNameIsKnownAsOne() throws Exception {
    TlsFiles files = open(root, low, root.sign("own"));
    files.setUsers(List.of("billing", "own")::contains);
    assertRefused(files, "names a user", root.sign("billing"));
    assertThat(files.isOfNode(chain(root.sign("own")))).isTrue();
    assertThat(files.namesUser()).isTrue();
  }

  @Test
  void allowedNamesLetOneAuthoritySignForBoth() throws Exception {
    TlsFiles files = open(root, root, root.sign("own"), "own", "*.cairn.test");
    assertThat(files.isOfNode(chain(root.sign("Node-2.cairn.test")))).isTrue();
    for (String name : List.of("program", "cairn.test", "a.b.cairn.test")) {
      assertRefused(files, "tls.peer-names", root.sign(name));
    }
    assertThat(open(root, low, root.sign("own"), "127.0.0.1").isOfNode(chain(root.sign("other"))))
        .isTrue();
    assertThatThrownBy(() -> open(root, low, root.sign("own"), "typo"))
        .hasMessageContaining("none of the names");
  }

  private TlsFiles open(
      TestCertificate peers, TestCertificate clients, TestCertificate own, String... names)
      throws Exception {
    Map<String, String> settings =
        Map.of(
            "tls.certificate", write("chain", own.pem()),
            "tls.key", write("key", own.keyPem()),
            "tls.client-ca", write("clients", clients.pem()),
            "tls.peer-ca", write("peers", peers.pem()),
            "tls.peer-names", String.join(",", names),
            "access.file", "users",
            "node-id", "1",
            "cluster.name", "shop",
            "cluster.members", "1=127.0.0.1:1/2,2=10.0.0.2:1/2,3=node3.a.test:1/2");
    return new TlsFiles(NodeConfigLoader.load(settings, Map.of(), null).config());
  }

  private String write(String name, String text) throws Exception {
    return Files.writeString(folder.resolve(name), text).toString();
  }

  private static void assertRefused(TlsFiles files, String why, TestCertificate... shown)
      throws Exception {
    List<X509Certificate> chain = chain(shown);
    assertThat(files.isOfNode(chain)).isFalse();
    X509TrustManager trust = (X509TrustManager) files.trustInNodes();
    assertThatThrownBy(
            () -> trust.checkClientTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN"))
        .hasMessageContaining(why);
  }

  private static List<X509Certificate> chain(TestCertificate... shown) throws Exception {
    List<X509Certificate> chain = new ArrayList<>();
    for (TestCertificate each : shown) {
      chain.add(
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(each.pem().getBytes(US_ASCII))));
    }
    return chain;
  }
}
