package io.cairn.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.tls.TestCertificate.Trait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@SuppressWarnings("NullAway.Init")
class TlsFilesTest {
  @TempDir Path folder;
  private TestCertificate authority;
  private TlsFiles files;
  private final Map<String, String> settings = new HashMap<>();

  @BeforeEach
  void start() throws Exception {
    authority = TestCertificate.authority("nodes");
    write("peers", authority.pem());
    write("clients", TestCertificate.authority("clients").pem());
    install(authority.sign("first"));
    Map.of("certificate", "chain", "key", "key", "client-ca", "clients", "peer-ca", "peers")
        .forEach((name, file) -> settings.put("tls." + name, folder.resolve(file).toString()));
    files = open(true);
  }

  private TlsFiles open(boolean hasUsers) {
    settings.put("access.file", hasUsers ? "users" : "");
    return new TlsFiles(NodeConfigLoader.load(settings, Map.of(), null).config());
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(folder.resolve(name), text);
  }

  private void install(TestCertificate certificate) throws IOException {
    write("chain", certificate.pem());
    write("key", certificate.keyPem());
  }

  private void assertUses(String name) {
    files.maybeReload();
    files.maybeReload();
    assertThat(files.status().getSubject()).isEqualTo("CN=" + name);
  }

  private void assertRefused(String why) {
    assertUses("first");
    assertThat(files.problemOrNull()).contains(why).contains("continues with what it read before");
  }

  @Test
  void filesCountOnceTheyAreAtRest() throws Exception {
    TestCertificate second = authority.sign("second");
    write("chain", second.pem());
    files.maybeReload();
    write("key", second.keyPem());
    files.maybeReload();
    assertThat(files.problemOrNull()).isNull();
    assertThat(files.status().getSubject()).isEqualTo("CN=first");
    assertUses("second");
  }

  @Test
  void badFilesKeepTheOldOnesUntilTheyAreMended() throws Exception {
    TestCertificate second = authority.sign("second");
    write("chain", second.pem());
    assertRefused("is not the key of tls.certificate");
    write("chain", second.pem() + second.pem().substring(0, 100));
    assertRefused("cut off");
    Files.delete(folder.resolve("chain"));
    assertRefused("does not exist");
    install(authority.sign("ended", Duration.ofDays(-1)));
    assertRefused("is valid only from");
    install(TestCertificate.authority("strangers").sign("stranger"));
    assertRefused("add a new authority on all nodes first");

    install(second);
    assertUses("second");
    assertThat(files.problemOrNull()).isNull();
  }

  @Test
  void tooManyCertificatesAreRefusedUnchecked() throws Exception {
    write("clients", authority.pem().repeat(501));
    assertRefused("more than the limit of 500 certificates");
    write("chain", Files.readString(folder.resolve("chain")).repeat(21));
    assertRefused("more than the limit of 20 certificates");
  }

  @Test
  void theAuthorityOfTheOwnCertificateStays() throws Exception {
    write("peers", TestCertificate.authority("next").pem());
    assertRefused("remove the old one last");
  }

  @Test
  void oneFileMayHoldKeyChainAndComments() throws Exception {
    TestCertificate between = authority.signAuthority("between");
    TestCertificate own = between.sign("second");
    String all = "Bag Attributes\n" + own.keyPem() + "subject=x\n" + own.pem() + between.pem();
    write("chain", all);
    write("key", all);
    assertUses("second");
  }

  @Test
  void clientsThatWouldAllBeNodesAreRefusedOnceThereAreUsers() throws Exception {
    for (TestCertificate same :
        new TestCertificate[] {authority, authority.signAuthority("below")}) {
      write("clients", same.pem());
      assertRefused("could pass as nodes");
      assertThatThrownBy(() -> open(true)).hasMessageContaining("could pass as nodes");
      assertThat(open(false).problemOrNull()).isNull();
    }
  }

  @Test
  void theEndIsAnnounced14DaysBefore() throws Exception {
    Instant now = Instant.now();
    install(authority.sign("brief", Duration.ofDays(20)));
    assertUses("brief");
    assertThat(files.timeLeft(now)).isBetween(Duration.ofDays(19), Duration.ofDays(21));
    assertThat(files.endingOrNull(now.plus(Duration.ofDays(5)))).isNull();
    assertThat(files.endingOrNull(now.plus(Duration.ofDays(7)))).contains("CN=brief ends at");
    assertThat(files.endingOrNull(now.plus(Duration.ofDays(21)))).contains("CN=brief ended at");
  }

  @Test
  void theEndOfAShortCertificateIsAnnouncedInItsLastThird() throws Exception {
    install(authority.sign("day", Trait.ONE_DAY));
    assertUses("day");
    assertThat(files.endingOrNull(Instant.now().plus(Duration.ofHours(15)))).isNull();
    assertThat(files.endingOrNull(Instant.now().plus(Duration.ofHours(17)))).contains("CN=day");
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1:7400", "0.0.0.0:7400"})
  void aSingleNodeComparesWithItsFormerCertificate(String listen) throws Exception {
    settings.remove("tls.peer-ca");
    settings.put("listen", listen);
    files = open(true);
    install(authority.sign("second", Trait.OTHER_HOST));
    assertRefused("lacks the node's host 127.0.0.1");
    TestCertificate between = authority.signAuthority("between");
    install(between.sign("second"));
    assertRefused("lacks the certificate of its issuer CN=between");
    install(between.sign("second").with(between));
    assertUses("second");
    install(between.sign("third"));
    assertUses("second");
    install(authority.sign("third"));
    assertUses("third");
  }

  @Test
  void aRenewalUnderANewRootMayKeepItsKey() throws Exception {
    TestCertificate second = authority.sign("second");
    TestCertificate newRoot = TestCertificate.authority("new root");
    write("peers", authority.pem() + newRoot.pem());
    install(second);
    assertUses("second");

    install(newRoot.renew("third", second));
    assertUses("third");
  }

  @Test
  void clientsNeedAnIntermediateThatTheNodesTrustAnyway() throws Exception {
    TestCertificate between = authority.signAuthority("between");
    write("peers", authority.pem() + between.pem());
    install(between.sign("second"));
    assertRefused("lacks the certificate of its issuer");
  }

  @Test
  void aSingleNodeRefusesWhatItsClientsWould() throws Exception {
    settings.remove("tls.peer-ca");
    files = open(true);
    TestCertificate outdated = authority.signAuthority("between");
    install(authority.signAuthority("between").sign("second").with(outdated));
    assertRefused("CN=between that has not signed the one before it");
    install(authority.sign("second", Trait.SHORT_RSA));
    assertRefused("less than 2048 bits");
    install(TestCertificate.selfSigned("placeholder"));
    assertRefused("is self-signed");

    files = open(true);
    install(authority.sign("second"));
    assertUses("second");
  }

  @Test
  void aFlawIsReportedIfTheFormerCertificateHasEndedMeanwhile() throws Exception {
    install(authority.sign("brief", Duration.ofSeconds(2)));
    files = open(true);
    await().until(() -> files.timeLeft(Instant.now()).toMillis() < 0);
    install(TestCertificate.authority("nodes").sign("stranger"));

    assertUses("stranger");
    assertThat(files.problemOrNull()).contains("is not signed for servers and clients");
  }

  @Test
  void aFlawFromTheStartHoldsUpNoRenewal() throws Exception {
    settings.put("advertise", "127.0.0.2:7400");
    files = open(true);
    install(authority.sign("second"));
    assertUses("second");
    assertThat(files.problemOrNull()).contains("lacks the node's host 127.0.0.2");
    install(authority.sign("third", Trait.OTHER_HOST));
    assertUses("third");
    assertThat(files.problemOrNull()).isNull();
  }

  @Test
  void anAuthorityThatEndsFirstIsAnnounced() throws Exception {
    write("clients", TestCertificate.authority("clients").sign("old", Duration.ofDays(3)).pem());
    assertUses("first");
    assertThat(files.endingOrNull(Instant.now())).contains("CN=old ends at");
  }
}
