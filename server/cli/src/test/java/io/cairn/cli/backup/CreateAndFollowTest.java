package io.cairn.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.backup.Times;
import io.cairn.backup.files.DirectoryTarget;
import io.cairn.backup.files.Run;
import io.cairn.backup.files.Run.CutFile;
import io.cairn.backup.files.RunReader;
import io.cairn.backup.files.RunWriter;
import io.cairn.backup.files.Target;
import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code cairn backup create} and {@code follow} at a single node with two shards. */
class CreateAndFollowTest {

  @TempDir Path data;
  @TempDir Path backups;
  @AutoClose private CairnNode node;
  private TestShell shell;

  @BeforeEach
  void startNode() {
    node = TestNode.start(data, Map.of("split-keys", "m"));
    shell = TestNode.shell(node);
    ok("put", "cart/1", "apples");
    ok("put", "user/1", "ada");
  }

  private String ok(String... args) {
    return shell
        .run(Stream.concat(Stream.of(args), Stream.of("--timeout=1m")).toArray(String[]::new))
        .ok();
  }

  private List<Run> runs() throws IOException {
    return Run.list(new DirectoryTarget(backups));
  }

  /** The steps of docs/run/backup.md, with a restart of the service in between. */
  @Test
  void aWrongClearIsUndone() throws Exception {
    try (FollowThread follow = new FollowThread(shell, backups)) {
      follow.awaitCut();
    }
    ok("put", "user/2", "grace", "--ttl", "1h");
    CutFile before;
    try (FollowThread follow = new FollowThread(shell, backups)) {
      before = follow.awaitCut();
      ok("clear", "--prefix", "user/", "--yes");
      ok("put", "cart/1", "pears");
      follow.awaitCut();
      assertThat(follow.stop()).contains("Continuing the run");
    }
    assertThat(runs()).hasSize(1);

    String time = Times.text(before.timeMillis());
    ok("restore", backups.toString(), "--prefix", "user/", "--to-time", time, "--replace");
    assertThat(ok("scan")).isEqualTo("cart/1\tpears\nuser/1\tada\nuser/2\tgrace\n");
    assertThat(ok("get", "user/2", "-o", "json")).contains("ttl_millis");

    ok("restore", backups.toString(), "--replace", "--yes");
    assertThat(ok("scan")).isEqualTo("cart/1\tpears\n");
  }

  @Test
  void createKeepsTheNewestBackupAndRefusesThoseOfAnotherCluster(@TempDir Path other)
      throws IOException {
    ok("backup", "create", backups.toString());
    ok("backup", "create", backups.toString(), "--keep", "1h");
    assertThat(runs()).hasSize(2);
    String time =
        ok("backup", "create", backups.toString(), "--keep", "1ms", "--keep-runs=1").trim();
    assertThat(Run.cutsOf(runs()).stream().map(cut -> Times.text(cut.timeMillis())))
        .containsExactly(time);

    try (CairnNode stranger = TestNode.start(other)) {
      TestShell.Result refused =
          TestNode.shell(stranger).run("backup", "create", backups.toString());
      assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(refused.err()).contains("another cluster");

      TestNode.shell(stranger).run("restore", backups.toString(), "--lower-versions");
      assertThat(TestNode.shell(stranger).run("scan").out()).isEqualTo(ok("scan"));
    }
  }

  @Test
  void followBeginsANewRunIfTheFeedCannotContinue() throws Exception {
    ok("backup", "create", backups.toString());
    Target target = new DirectoryTarget(backups);
    Run old = runs().getFirst();
    RunReader reader = new RunReader(target, old);
    RunWriter continued = RunWriter.after(target, old, reader.part(old.lastPart()));
    continued.flush(new byte[] {1});
    continued.cutAfterFlush(reader.cut(old.cuts().get(0)));

    try (FollowThread follow = new FollowThread(shell, backups)) {
      assertThat(follow.awaitCut().run().name()).isNotEqualTo(old.name());
      assertThat(follow.stop()).contains("The run " + old.name() + " ends here.");
    }
    assertThat(shell.run("backup", "list", backups.toString(), "--verify").exitCode()).isZero();
  }

  @Test
  void followBeginsANewRunAfterDamageAndWhenTheRunIsOld() throws Exception {
    try (FollowThread follow = new FollowThread(shell, backups)) {
      follow.awaitCut();
    }
    Run damaged = runs().getFirst();
    Files.write(backups.resolve(Run.partName(damaged.name(), damaged.lastPart())), new byte[0]);
    String second;
    try (FollowThread follow = new FollowThread(shell, backups)) {
      second = follow.awaitCut().run().name();
      assertThat(second).isNotEqualTo(damaged.name());
      assertThat(follow.stop()).contains("is truncated");
    }

    try (FollowThread follow = new FollowThread(shell, backups, "--copy-every=1s", "--keep=1ms")) {
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() -> runs().stream().allMatch(run -> run.name().compareTo(second) > 0));
      assertThat(follow.stop()).contains("Deleted the run " + damaged.name());
    }
    ok("clear", "--yes");
    ok("restore", backups.toString(), "--lower-versions");
    assertThat(ok("keys")).isEqualTo("cart/1\nuser/1\n");
  }
}
