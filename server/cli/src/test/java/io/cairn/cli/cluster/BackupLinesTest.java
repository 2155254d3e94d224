package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.LastCut;
import io.cairn.v1.UnfinishedRestore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupLinesTest {

  @Test
  void theNotesAreShownUntilTheyAreDismissed(@TempDir Path data) throws Exception {
    Map<String, String> flags =
        Map.of(
            "data-dir", data.toString(), "listen", "127.0.0.1:0", "metrics-listen", "127.0.0.1:0");
    try (CairnNode node = CairnNode.start(NodeConfigLoader.load(flags, Map.of(), null).config());
        CairnClient client = TestNodes.clientOf(node).deadline(Duration.ofMinutes(1)).build()) {
      long ageMillis = Duration.ofDays(2).toMillis();
      client.backups(
          BackupsRequest.newBuilder()
              .setStoredCut(LastCut.newBuilder().setRun("monday\033").setAgeMillis(ageMillis))
              .build());
      client.backups(
          BackupsRequest.newBuilder()
              .setBeginRestore(UnfinishedRestore.newBuilder().setOptions("--into \033"))
              .build());

      for (String command : List.of("status", "cluster status")) {
        assertThat(run(node, command).out())
            .contains("2d 0h ago, in run monday", "backup is overdue", "restore is unfinished")
            .doesNotContain("\033");
        assertThat(run(node, command + " -o json").out()).contains("lastCut", "cutTimeMillis");
      }
      assertThat(ClusterReport.json(ClusterView.askWith(client.describe(), address -> client)))
          .contains("backupAgeMillis", "restore is unfinished");
      assertThat(TestNodes.http(node, "/metrics").body())
          .contains("\ncairn_backup_overdue 1", "\ncairn_restores_unfinished 1");

      assertThat(run(node, "backup dismiss restore --prefix a").err()).contains("1 before, 1 now");
      assertThat(run(node, "backup dismiss restore").err()).contains("1 before, 0 now");
      assertThat(run(node, "backup dismiss cut --prefix a").exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(run(node, "backup dismiss cut").exitCode()).isZero();
      assertThat(run(node, "cluster status").out()).doesNotContain("backup", "restore");
      assertThat(TestNodes.http(node, "/metrics").body())
          .contains("\ncairn_backup_age_seconds NaN", "\ncairn_restores_unfinished 0");
    }
  }

  private static TestShell.Result run(CairnNode node, String command) {
    return TestNode.shell(node).run((command + " --timeout=1m").split(" ", -1));
  }
}
