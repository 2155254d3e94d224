package io.cairn.backup;

import static io.cairn.backup.FaultyProxy.Fault.BROKEN_ANSWER;
import static io.cairn.backup.FaultyProxy.Fault.LOST_ANSWER;
import static io.cairn.backup.FaultyProxy.Fault.LOST_BODY;
import static io.cairn.backup.FaultyProxy.Fault.LOST_REQUEST;
import static io.cairn.backup.FaultyProxy.Fault.SLOW_DOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Target;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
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
@Tag("drawn")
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
  void aBackupIsMadeExpiredAndRestoredThroughFaults(@TempDir Path data) throws Exception {
    try (CairnNode node = TestNodes.start(data);
        CairnClient client = Recording.client(node);
        CutCoordinator cutCoordinator = new CutCoordinator(address -> TestNodes.channel(node));
        BackupDirectory backups = open("backups/shop/cairn/", S3Server.ENVIRONMENT)) {
      backups.keepAtLeast(1);
      SingleBackup backup = new SingleBackup(backups, client, cutCoordinator);
      byte[] key = "a".getBytes(UTF_8);
      client.put(key, "old".getBytes(UTF_8));
      backup.run(Duration.ofMinutes(1), null, stored -> {});
      client.put(key, "new".getBytes(UTF_8));

      proxy.spoil("^PUT .*part", SLOW_DOWN, LOST_REQUEST, LOST_ANSWER);
      proxy.spoil("^PUT .*cut", LOST_ANSWER, SLOW_DOWN);
      proxy.spoil("^DELETE", SLOW_DOWN, LOST_ANSWER);
      backup.run(Duration.ofMinutes(1), Duration.ofMillis(1), stored -> {});
      assertThat(Run.cutsOf(backups.runs())).hasSize(1);
      assertThat(backups.problems(backups.runs(), true)).isEmpty();

      client.put(key, "wrong".getBytes(UTF_8));
      proxy.spoil("^GET .*part", BROKEN_ANSWER, SLOW_DOWN, LOST_REQUEST, LOST_BODY);
      Range all = new Range(Key.EMPTY, Key.EMPTY);
      Restore restore =
          Restore.plan(backups, client, new Restore.Request(null, all, true, false, true));
      assertThat(values(client)).as("a plan changes nothing").isEqualTo(Map.of("a", "wrong"));
      restore.write();
      assertThat(values(client)).isEqualTo(Map.of("a", "new"));
    }
  }

  @Test
  void runsAndStretchesOfARunAreListed() throws IOException {
    try (Target target = Target.open(address("backups/stretches"), S3Server.ENVIRONMENT)) {
      for (int part = 1; part <= 3; part++) {
        target.create(Run.partName(RUN, part), new byte[part]);
      }
      assertThat(target.runs()).containsExactly(RUN);
      assertThat(target.list(RUN, Run.partName(RUN, 1), 1))
          .isEqualTo(Map.of(Run.partName(RUN, 2), 2L));
    }
  }

  private BackupDirectory open(String path, Map<String, String> environment) throws IOException {
    return new BackupDirectory(
        Target.open(address(path), environment), BackupClock.SYSTEM, sentence -> {});
  }

  private static Map<String, String> values(CairnClient client) {
    return Maps.transformValues(Recording.rows(client), Recording.Row::value);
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
  void aWrongSecretOrBucketIsReportedAtOnce() throws IOException {
    Map<String, String> wrong = new HashMap<>(S3Server.ENVIRONMENT);
    wrong.put("AWS_SECRET_ACCESS_KEY", "mistyped");

    try (BackupDirectory refusing = open("backups", wrong);
        BackupDirectory absent = open("none", S3Server.ENVIRONMENT)) {
      assertThatThrownBy(refusing::runs)
          .isInstanceOf(IOException.class)
          .hasMessageContainingAll("s3://backups/ cannot be listed", "403")
          .hasMessageNotContaining("mistyped");
      assertThatThrownBy(absent::runs)
          .isInstanceOf(IOException.class)
          .hasMessageContainingAll("s3://none/ cannot be listed", "404");
    }
    assertThat(proxy.requests()).hasSize(2);
  }
}
