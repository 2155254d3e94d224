package io.cairn.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestShell;
import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.files.DurableFiles;
import io.cairn.node.cluster.TestCluster;
import io.cairn.replication.core.TestFolders;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Salvages nodes that cannot know what the other nodes have acknowledged without them. */
@Tag("cluster")
class SalvageOfMinorityTest {

  @TempDir Path folder;

  @Test
  void oneOfThreeNodesGivesAGapAndTwoGiveNone() {
    try (TestCluster cluster = TestCluster.started(folder, 3, Map.of())) {
      TestShell shell = new TestShell(Map.of("CAIRN_ENDPOINTS", cluster.endpoints(1, 2)));
      shell.run("put", "a", "1", "--timeout=1m").ok();
      cluster.awaitInSync(3);
      // The disk of node 3 as a crash would leave it. A node that stops would know that it is
      // behind.
      await()
          .ignoreExceptions()
          .untilAsserted(() -> {
            DurableFiles.delete(folder.resolve("crashed-3"));
            TestFolders.copy(folder.resolve("node-3"), folder.resolve("crashed-3"));
          });
      cluster.stop(3);
      shell.run("put", "b", "acknowledged", "--timeout=1m").ok();
      cluster.stop(2);
      cluster.stop(1);

      Result one = salvage("one", "crashed-3");
      Result two = salvage("two", "node-2", "crashed-3");

      assertThat(one.exitCode()).as(one.err()).isEqualTo(ExitCode.UNHEALTHY);
      assertThat(one.err()).contains("Salvaged 1 key", "majority").doesNotContain("not in sync");
      assertThat(shell.run("backup", "list", folder.resolve("one").toString()).err())
          .contains("BEHIND from the first key up to the end");
      assertThat(two.exitCode()).as(two.err()).isZero();
      assertThat(two.err()).contains("Salvaged 2 keys");
    }
  }

  private Result salvage(String name, String... nodes) {
    return new TestShell()
        .run(
            Stream.concat(
                    Stream.of("backup", "salvage", folder.resolve(name).toString()),
                    Stream.of(nodes).map(node -> "--data-dir=" + folder.resolve(node)))
                .toArray(String[]::new));
  }
}
