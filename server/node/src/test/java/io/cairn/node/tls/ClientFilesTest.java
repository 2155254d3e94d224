package io.cairn.node.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.CairnException;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.TextChange;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The Java client's TLS files and token file, at a single node. */
@SuppressWarnings("NullAway.Init")
class ClientFilesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final byte[] KEY = {1};

  @TempDir Path folder;
  private final Map<String, String> settings = new HashMap<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(FailedHandshakes.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private TestCertificate people;

  @BeforeEach
  void writeFiles() throws Exception {
    TestCertificate nodes = TestCertificate.authority("nodes");
    people = TestCertificate.authority("people");
    nodes.sign("node").writeTo(setting("tls.certificate"), setting("tls.key"));
    Files.writeString(file("ca"), nodes.pem());
    Files.writeString(setting("tls.client-ca"), people.pem());
    Files.writeString(
        setting("access.file"),
        """
        users:
          billing: {roles: [admin], tokens: ["%s"]}
          alice: {roles: [admin], certificate: alice}
        """
            .formatted(Tokens.hash("secret")));
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(log);
  }

  @Test
  void bothEndsSayWhyAHandshakeFailed() throws Exception {
    try (CairnNode node = TestNodes.start(file("data"), settings)) {
      assertFails(to(node), "if it uses TLS", "it does not use TLS");
      assertFails(
          to(node).tls(file("tls.client-ca")),
          "no trusted authority",
          "it refused our certificate");
      assertFails(
          to(node).tls(file("ca")).endpoints("localhost:" + node.ports().client()),
          "lacks the host",
          "it refused our certificate");
      assertFails(
          to(node).tls(file("ca")).token("secret"),
          "it requires a certificate",
          "it showed no certificate");
      assertFails(
          showing(node, people.sign("alice", Duration.ofDays(-1))),
          "it refused our certificate",
          "its certificate has ended");
    }
  }

  @Test
  void optionalCertificatesLetBothKindsOfUsersIn() throws Exception {
    settings.put("tls.client-certificate-optional", "true");
    Files.writeString(file("token"), "outdated");
    try (CairnNode node = TestNodes.start(file("data"), settings);
        CairnClient alice = showing(node, people.sign("alice")).build();
        CairnClient nobody = to(node).tls(file("ca")).build();
        CairnClient billing = to(node).tls(file("ca")).tokenFile(file("token")).build()) {
      Files.writeString(file("own.key"), "damaged after the client has read it");
      assertThat(alice.exists(KEY)).isFalse();
      assertThatThrownBy(() -> nobody.exists(KEY)).hasMessageContaining("without the token");
      assertThatThrownBy(() -> billing.exists(KEY)).hasMessageContaining("has the token");
      Files.writeString(file("token"), "secret\n");
      await().ignoreExceptionsInstanceOf(CairnException.class).until(() -> !billing.exists(KEY));
    }
    settings.remove("access.file");
    assertThatThrownBy(() -> TestNodes.start(file("data"), settings))
        .hasMessageContaining("needs access.file");
  }

  @Test
  void aReplacedTokenFailsNoCallAndEndsNoWatch() throws Exception {
    Files.writeString(file("token"), "secret");
    List<TextChange> seen = new CopyOnWriteArrayList<>();
    try (CairnNode node = TestNodes.start(file("data"), settings);
        CairnClient renewed = showing(node, people.sign("host")).tokenFile(file("token")).build();
        CairnClient removed = showing(node, people.sign("host")).token("secret").build();
        Watch continues = DistributedKVStore.over(renewed).watch(WatchOptions.all(), seen::add);
        Watch ends = DistributedKVStore.over(removed).watch(WatchOptions.all(), change -> {})) {
      assertThat(renewed.exists(KEY) || removed.exists(KEY)).isFalse();

      Files.writeString(file("token"), "next");
      String users = Files.readString(file("access.file"));
      Files.writeString(
          file("access.file"), users.replace(Tokens.hash("secret"), Tokens.hash("next")));
      await().until(ends.ended()::isCompletedExceptionally);

      assertThatThrownBy(() -> removed.exists(KEY)).hasMessageContaining("has the token");
      renewed.put(KEY, KEY);
      await().until(() -> seen.size() == 1);
      assertThat(continues.ended()).isNotDone();
    }
  }

  /** Tries again, because a reset of the connection can overtake the node's reason. */
  private void assertFails(CairnClientBuilder builder, String atClient, String atNode) {
    await()
        .untilAsserted(() -> {
          try (CairnClient client = builder.maxAttempts(1).build()) {
            assertThatThrownBy(() -> client.exists(KEY)).hasMessageContaining(atClient);
          }
          assertThat(log.list).anyMatch(line -> line.getFormattedMessage().contains(atNode));
        });
  }

  private CairnClientBuilder showing(CairnNode node, TestCertificate own) throws Exception {
    own.writeTo(file("own.crt"), file("own.key"));
    return to(node).tls(file("ca"), file("own.crt"), file("own.key"));
  }

  private static CairnClientBuilder to(CairnNode node) {
    return TestNodes.clientOf(node).deadline(PATIENCE);
  }

  private Path setting(String name) {
    settings.put(name, file(name).toString());
    return file(name);
  }

  private Path file(String name) {
    return folder.resolve(name);
  }
}
