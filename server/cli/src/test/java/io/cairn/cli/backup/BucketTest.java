package io.cairn.cli.backup;

import static io.cairn.cli.backup.FaultyProxy.Fault.BROKEN_ANSWER;
import static io.cairn.cli.backup.FaultyProxy.Fault.LOST_ANSWER;
import static io.cairn.cli.backup.FaultyProxy.Fault.LOST_BODY;
import static io.cairn.cli.backup.FaultyProxy.Fault.LOST_REQUEST;
import static io.cairn.cli.backup.FaultyProxy.Fault.SLOW_DOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups in a bucket of a real S3 server, behind a network that fails. */
@Tag("slow")
class BucketTest {

  private static final String RUN = Run.newName(0);

  private static Path bucket;
  private static S3Server server;
  private FaultyProxy proxy;

  @BeforeAll
  static void startServer(@TempDir Path folder) throws IOException {
    bucket = Files.createDirectories(folder.resolve("buckets/backups"));
    server = new S3Server(folder, folder.resolve("buckets"));
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @BeforeEach
  void startProxy() throws IOException {
    proxy = new FaultyProxy(server.port());
  }

  @AfterEach
  void allFaultsHappened() throws IOException {
    proxy.close();
    assertThat(proxy.hasFaultsLeft()).as("%s", proxy.requests()).isFalse();
  }

  private String address(String path) {
    return "s3://" + path + "?endpoint=http://127.0.0.1:" + proxy.port();
  }

  @Test
  void aBackupIsMadeExpiredAndRestoredThroughFaults(@TempDir Path data) {
    try (CairnNode node = TestNode.start(data)) {
      Map<String, String> environment = new HashMap<>(S3Server.ENVIRONMENT);
      environment.put("CAIRN_ENDPOINTS", TestNode.address(node));
      TestShell shell = new TestShell(environment);
      String backups = address("backups/shop/cairn/");
      ok(shell.run("put", "a", "old"));
      ok(shell.run("backup", "create", backups));
      ok(shell.run("put", "a", "new"));

      proxy.spoil("^PUT .*part", SLOW_DOWN, LOST_REQUEST, LOST_ANSWER);
      proxy.spoil("^PUT .*cut", LOST_ANSWER, SLOW_DOWN);
      proxy.spoil("^DELETE", SLOW_DOWN, LOST_ANSWER);
      ok(shell.run("backup", "create", backups, "--keep", "1ms"));
      assertThat(ok(shell.run("backup", "list", backups, "--all", "--verify"))).hasLineCount(1);

      ok(shell.run("put", "a", "wrong"));
      proxy.spoil("^GET .*part", BROKEN_ANSWER, SLOW_DOWN, LOST_REQUEST, LOST_BODY);
      ok(shell.run("restore", backups, "--replace", "--lower-versions"));
      assertThat(ok(shell.run("scan"))).isEqualTo("a\tnew\n");
    }
  }

  private static String ok(TestShell.Result result) {
    assertThat(result.exitCode()).as(result.err()).isZero();
    return result.out();
  }

  @Test
  void aListOfSeveralPagesIsComplete() throws IOException {
    Files.createDirectories(bucket.resolve("many").resolve(RUN));
    for (int part = 1; part <= 1010; part++) {
      Files.write(bucket.resolve("many").resolve(Run.partName(RUN, part)), new byte[1]);
    }
    proxy.spoil("continuation-token", SLOW_DOWN, BROKEN_ANSWER, LOST_BODY);

    try (Target target = Target.open(address("backups/many"), S3Server.ENVIRONMENT);
        Target neighbour = Target.open(address("backups/man"), S3Server.ENVIRONMENT)) {
      assertThat(Run.list(target).get(0).firstMissingPart()).isEqualTo(1011);
      assertThat(neighbour.list()).isEmpty();
    }
  }

  @Test
  void aFileIsNeverReplaced() throws IOException {
    String name = Run.partName(RUN, 1);
    try (Target target = Target.open(address("backups/once"), S3Server.ENVIRONMENT)) {
      assertThatThrownBy(() -> target.read(name)).isInstanceOf(NoSuchFileException.class);
      target.create(name, new byte[] {1});
      assertThatThrownBy(() -> target.create(name, new byte[] {2}))
          .isInstanceOf(FileAlreadyExistsException.class);
      assertThat(target.read(name)).containsExactly(1);
    }
  }

  @Test
  void aWrongSecretOrBucketIsReportedAtOnce() {
    Map<String, String> wrong = new HashMap<>(S3Server.ENVIRONMENT);
    wrong.put("AWS_SECRET_ACCESS_KEY", "mistyped");

    assertThat(new TestShell(wrong).run("backup", "list", address("backups")).err())
        .contains("s3://backups/ cannot be listed", "403")
        .doesNotContain("mistyped");
    assertThat(new TestShell(S3Server.ENVIRONMENT).run("backup", "list", address("none")).err())
        .contains("s3://none/ cannot be listed", "404");
    assertThat(proxy.requests()).hasSize(2);
  }
}
