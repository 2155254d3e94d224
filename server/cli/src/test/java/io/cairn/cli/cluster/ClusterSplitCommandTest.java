package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code cairn cluster split} on a standalone node. */
class ClusterSplitCommandTest {

  @TempDir Path directory;

  @Test
  void aShardIsDividedAndKeepsItsKeys() {
    try (CairnNode node = TestNode.start(directory)) {
      TestShell shell = TestNode.shell(node);
      for (String key : new String[] {"apple", "melon", "plum"}) {
        assertThat(shell.run("put", key, "fruit").exitCode()).isZero();
      }
      assertThat(shell.run("cluster", "split", "m").out())
          .contains("Shard 1 is new: it has the keys from m on, which shard 0 had.");
      assertThat(shell.run("cluster", "split", "m").out()).contains("There is nothing to do.");
      assertThat(shell.run("cluster", "split", "--hex", "7000").out()).contains("Shard 2 is new");
      assertThat(shell.run("keys").out()).isEqualTo("apple\nmelon\nplum\n");
      assertThat(shell.run("put", "melon", "sweet").exitCode()).isZero();
      assertThat(shell.run("cluster", "split", "--cancel").out())
          .contains("No division is pending.");
      assertThat(shell.run("cluster", "split").exitCode()).isEqualTo(ExitCode.USAGE);
    }
    try (CairnNode again = TestNode.start(directory)) {
      TestShell shell = TestNode.shell(again);
      assertThat(shell.run("get", "melon").out()).isEqualTo("sweet\n");
      assertThat(shell.run("keys").out()).isEqualTo("apple\nmelon\nplum\n");
      assertThat(shell.run("cluster", "status").out()).containsPattern("1 +m +1");
    }
  }
}
