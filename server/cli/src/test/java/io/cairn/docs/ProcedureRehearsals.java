package io.cairn.docs;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.io.CleanupMode.ON_SUCCESS;

import io.cairn.backup.files.FakeBucket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the procedures of docs/run into a shell, on the manual's cluster of three nodes with TLS.
 * They take minutes, so the name keeps this class out of the build, and {@code .ci/nightly
 * procedures} runs it.
 */
@Timeout(900)
class ProcedureRehearsals {
  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final String CLUSTER = "docs/run/cluster.md#three-nodes-on-one-machine";
  private static final String CERTIFICATES =
      "docs/run/certificates.md#create-the-ca-and-the-node-certificates";
  private static final String UPGRADE = "docs/run/upgrade.md#on-one-machine";
  private static final Path TARGET = Path.of("target").toAbsolutePath();

  /** Replaces 127.0.0.1, so that the manual's ports are free. */
  private final String host = "127.78." + new Random().nextInt(256) + ".1";

  @TempDir(cleanup = ON_SUCCESS)
  private Path home;

  private Terminal terminal;

  @BeforeEach
  void openTerminal() throws IOException {
    terminal = new Terminal(home, PATIENCE);
  }

  @AfterEach
  void closeTerminal() throws Exception {
    terminal.close();
  }

  @Test
  void clientsNeedACertificateAndAUser() throws Exception {
    startCluster();
    String restart = blocks(UPGRADE).get(1);

    follow("docs/run/certificates.md#create-a-client-certificate");
    type("echo 'tls.client-ca: certs/client-ca.crt' | tee -a node?.yaml");
    assertThat(type(restart)).contains("All is well.");
    String withoutCertificate = "env -u CAIRN_CLIENT_TLS_CERTIFICATE -u CAIRN_CLIENT_TLS_KEY ";
    assertThat(attempt(withoutCertificate + "cairn get users/1"))
        .contains("requires a certificate");

    List<String> users = blocks("docs/run/security.md#users-and-rights");
    type(users.get(0));
    type("echo 'access.file: access.yaml' | tee -a node?.yaml");
    type("cp access.yaml closed.yaml; echo '  anonymous: {roles: [admin]}' >> access.yaml");
    assertThat(type(restart)).contains("All is well.");
    type("mv closed.yaml access.yaml");
    assertThat(attempt(users.get(1))).contains("The user billing may not");
    assertThat(type("cairn scan")).isEqualTo("orders/1\tpaid\nusers/1\tactive\n");
    eventually(() ->
        assertThat(attempt("env -u CAIRN_CLIENT_TOKEN_FILE cairn get users/1"))
            .contains("without the token"));

    type(blocks(CERTIFICATES).get(1)); // renews them
    String renewed =
        type(
            "for crt in certs/node?.crt; do openssl x509 -in $crt -noout -fingerprint -sha256;"
                + " done | cut -d = -f 2 | cut -c -23");
    eventually(() -> assertThat(type("cairn status")).contains(renewed.lines().toList()));
  }

  @Test
  void aDiskIsReplacedUnderLoad() throws Exception {
    startCluster();
    Counters counters = startCounters();
    try (counters) {
      counters.assertCounting();
      follow("docs/run/cluster.md#replace-a-disk");
      counters.assertCounting();
    }
    assertKept(counters);
  }

  @Test
  void aWrongClearIsUndone() throws Exception {
    startCluster();
    type("cairn put users/2 active; cairn put orders/1 open");
    follow("docs/run/backup.md#each-night");
    assertThat(follow("docs/run/backup.md#try-a-restore")).contains("users/2\tactive\n");
    type("cairn clear --prefix users/ --yes; cairn put users/2 newer; cairn put orders/1 paid");
    follow("docs/run/backup.md#each-night"); // the newest restore point includes the clear

    List<String> undo = blocks("docs/run/backup.md#undo-a-wrong-clear");
    String before = type(undo.get(0)).lines().sorted().findFirst().orElseThrow().split("\t", 2)[0];
    type(undo.get(1).replaceFirst("^before=.*", "before=" + before));
    type(undo.get(2));
    assertThat(type(undo.get(3))).contains("old-users/1\tactive\nold-users/2\tactive\n");
    assertThat(type("cairn scan")).isEqualTo("orders/1\tpaid\nusers/1\tactive\nusers/2\tnewer\n");
  }

  @Test
  void theLastReleaseIsUpgradedAndRolledBackUnderLoad() throws Exception {
    String archive = requireNonNull(System.getProperty("cairn.old.archive"), "cairn.old.archive");
    String old = archive.replaceAll(".*/cairn-|\\.tar\\.gz$", "");
    type("ln -s '" + archive + "' .");
    startCluster(blocks(CLUSTER).getFirst().replaceAll("cairn-\\d+(\\.\\d+)+", "cairn-" + old));
    Counters counters = startCounters();
    try (counters) {
      counters.assertCounting();
      type("ln -s '" + TARGET + "'/cairn-*.tar.gz .");
      assertThat(follow(UPGRADE)).contains("All is well.", "feature level").doesNotContain(old);
      counters.assertCounting();

      type("PATH=~/cairn-" + old + "/bin:$PATH");
      assertThat(type(blocks(UPGRADE).get(1))).contains("All is well.");
      assertThat(type("cairn cluster upgrade").lines().filter(line -> line.contains(old)))
          .hasSize(3);
      counters.assertCounting();
    }
    assertKept(counters);
  }

  @Test
  void serviceResumesAtTheSecondSiteAndTheFirstReturns() throws Exception {
    startCluster();
    Counters counters = startCounters();
    try (counters) {
      counters.assertCounting();
      follow("docs/run/site-loss.md#rehearse-it");
    }
    follow("docs/run/site-loss.md#salvage-the-surviving-node");
    List<String> resume = blocks("docs/run/site-loss.md#start-a-new-cluster");
    type(resume.get(0));
    follow(CERTIFICATES);
    type(resume.get(1));
    type(resume.get(2));
    assertKept(counters);
    type("cairn put users/2 new-site");

    // Nobody has fenced the old nodes, so they serve those who still trust their CA.
    String oldSite = " --endpoints " + host + ":7410," + host + ":7420";
    type(
        """
        cd ../shop
        for n in 1 2; do cairn start --config node$n.yaml >> node$n.log 2>&1 & echo $! > node$n.pid; done
        until cairn put users/2 old-site --tls-ca certs/ca.crt %s; do sleep 1; done
        cd ../shop2
        """
            .formatted(oldSite));
    assertThat(attempt("cairn get users/2" + oldSite)).contains("no trusted authority");
    assertThat(type("cairn get users/2" + oldSite + ",$CAIRN_ENDPOINTS")).isEqualTo("new-site\n");
    type("cairn cluster status");
    type("kill $(cat ../shop/node[12].pid); wait $(cat ../shop/node[12].pid) || true");

    assertThat(follow("docs/run/site-loss.md#recover-the-writes-that-were-lost"))
        .contains("old-users/2\told-site\n");
    follow("docs/run/site-loss.md#grow-back-to-three-nodes");
    type("kill -9 $(cat node3.pid)");
    type("cairn put users/3 without-node-3 --timeout 1m");
    assertThat(type("cairn scan --prefix users/"))
        .isEqualTo("users/1\tactive\nusers/2\tnew-site\nusers/3\twithout-node-3\n");
    assertKept(counters);
  }

  @Test
  void aLostSiteIsRestoredFromADistantBucket() throws Exception {
    startCluster();
    try (FakeBucket bucket = new FakeBucket(FakeBucket.Conditions.HONOURED)) {
      List<String> backUp = blocks("docs/run/site-loss.md#back-up-to-the-bucket");
      type("bucket='" + bucket.address() + "'"); // in place of the first block
      for (Map.Entry<String, String> credential : FakeBucket.CREDENTIALS.entrySet()) {
        type("export " + credential.getKey() + "=" + credential.getValue());
      }
      long backedUp;
      Counters counters = startCounters();
      try (counters) {
        type(backUp.get(1));
        counters.assertCounting(); // these writes come after the full copy
        backedUp = counters.acknowledged();
        // The next restore point may have been taken already, but not the one after it.
        long stored = countRestorePoints(bucket);
        await().atMost(PATIENCE).until(() -> countRestorePoints(bucket) >= stored + 2);
        type(backUp.get(2));
      }
      type("wait; rm -r data? certs");

      List<String> restore = blocks("docs/run/site-loss.md#restore-from-the-bucket");
      type(restore.get(0));
      follow(CERTIFICATES);
      assertThat(type(restore.get(1))).contains("It has no gaps.");
      assertThat(readCounters()).isBetween(backedUp, counters.acknowledged() + 1);
      type("cairn put users/2 new-site");
      assertThat(type("cairn scan --prefix users/"))
          .isEqualTo("users/1\tactive\nusers/2\tnew-site\n");
    }
  }

  private static long countRestorePoints(FakeBucket bucket) {
    return bucket.objects().keySet().stream().filter(name -> name.endsWith(".cut")).count();
  }

  private void startCluster() throws IOException {
    // The build has already unpacked the distribution, and its class data make commands start fast.
    startCluster("PATH='" + TARGET + "/cairn/bin':$PATH; mkdir shop && cd shop");
  }

  private void startCluster(String install) throws IOException {
    type(install);
    follow(CERTIFICATES);
    type(blocks(CLUSTER).get(1));
    assertThat(type(blocks(CLUSTER).get(2))).endsWith("active\n");
  }

  /** Starts the application, with its two keys in different shards. */
  private Counters startCounters() throws IOException {
    type("cairn cluster split m --timeout 1m; until cairn cluster status; do sleep 1; done");
    return new Counters(type("echo $CAIRN_ENDPOINTS").strip(), home.resolve("shop/certs/ca.crt"));
  }

  private void assertKept(Counters counters) throws IOException {
    assertThat(readCounters() - counters.acknowledged()).isBetween(0L, 1L);
  }

  /** Returns the value of the two counters, which must be equal. */
  private long readCounters() throws IOException {
    // A transaction reads both at one moment, even if the last increment is still in flight.
    String read = type("printf 'get a\\nget z\\n' | cairn txn");
    List<String> values = read.lines().map(line -> line.replaceAll("\\D", "")).toList();
    assertThat(values.get(1)).as(read).isEqualTo(values.get(0));
    return Long.parseLong(values.get(0));
  }

  /** Types all commands of a section, and returns their output. */
  private String follow(String link) throws IOException {
    return type(String.join("", blocks(link)));
  }

  private List<String> blocks(String link) throws IOException {
    List<String> blocks = Markdown.at(link).blocks("bash");
    assertThat(blocks).as(link).isNotEmpty();
    return blocks.stream().map(block -> block.replace("127.0.0.1", host)).toList();
  }

  /** Also prints a transcript, from which the manual takes its times. */
  private String type(String commands) throws IOException {
    System.out.println("$ " + commands.strip());
    long beganNanos = System.nanoTime();
    String output = terminal.type(commands);
    System.out.printf(Locale.ROOT, "%s(%.1f s)%n", output, (System.nanoTime() - beganNanos) / 1e9);
    return output;
  }

  /** Runs commands that are expected to fail, and returns their output. */
  private String attempt(String commands) throws IOException {
    return type("{ " + commands.strip() + "\n} || true");
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(PATIENCE).pollInSameThread().untilAsserted(assertion);
  }
}
