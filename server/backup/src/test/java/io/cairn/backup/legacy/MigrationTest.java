package io.cairn.backup.legacy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.backup.stopped.StoppedNode;
import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCluster;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.TestFolders;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The hashed shards that release 0.1 has written become one shard. */
class MigrationTest {
  @TempDir Path folder;

  private Recording unpack(String name) throws IOException {
    return Recording.unpack("149962e", name, folder.resolve(name));
  }

  private Path target() {
    return folder.resolve("node-1");
  }

  private Migration.Result migrate(Set<Integer> lost, Consumer<String> onStep, Path... from)
      throws IOException {
    return Migration.run(
        List.of(from),
        lost,
        target(),
        new Migration.Listener() {
          @Override
          public void onStep(String sentence) {
            onStep.accept(sentence);
          }

          @Override
          public void onKeys(long keys, long total) {}
        });
  }

  private Migration.Result migrate(Path... from) throws IOException {
    return migrate(Set.of(), step -> {}, from);
  }

  @Test
  void aStandaloneNodeKeepsKeysAndVersionsThoughTheMigrationWasInterrupted() throws IOException {
    Recording old = unpack("hashed");
    Map<Path, Long> before = TestFolders.checksums(old.folder());
    assertThatThrownBy(() -> TestNodes.start(old.node(1)))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("cairn migrate --data-dir " + old.node(1) + " --to ");

    for (String last : List.of("Copying shard 2", "Verifying")) {
      Consumer<String> dies = step -> assertThat(step).doesNotStartWith(last);
      assertThatThrownBy(() -> migrate(Set.of(), dies, old.node(1)))
          .isInstanceOf(AssertionError.class);
      assertThatThrownBy(() -> TestNodes.start(target())).hasMessageContaining("has not finished");
    }
    // As if it had died while it moved the result into place.
    Files.move(target().resolve("unfinished-migration/result/shards"), target().resolve("shards"));
    assertThat(migrate(old.node(1)).keys()).isEqualTo(old.expected().size());

    assertThat(TestFolders.checksums(old.folder())).isEqualTo(before);
    assertThatThrownBy(() -> migrate(old.node(1))).hasMessageContaining("is not empty");
    try (CairnNode node = TestNodes.start(target(), Map.of("split-keys", "m"));
        CairnClient client = Recording.client(node)) {
      old.assertWhole(client);
    }
  }

  /** Node 1 has the longest logs, but of an older epoch. */
  @Test
  @Tag("cluster")
  void aClusterKeepsWhatItsNewestReplicasHave() throws IOException {
    Recording old = unpack("hashed-cluster");
    assertThatThrownBy(() -> TestNodes.start(old.node(2))).hasMessageContaining("Stop all nodes");
    assertThat(migrate(old.node(1), old.node(2), old.node(3)).nodeId()).isEqualTo(1);
    try (TestCluster cluster = new TestCluster(folder, 3, Map.of())) {
      List.of(3, 2, 1).forEach(nodeId -> cluster.start(nodeId, Map.of()));
      cluster.awaitInSync(3);
      try (CairnClient client = Recording.client(cluster.node(3))) {
        old.assertWhole(client);
      }
    }
  }

  @Test
  void aNodeIsLeftOutOnlyByName() throws IOException {
    Recording old = unpack("hashed-cluster");
    assertThatThrownBy(() -> migrate(old.node(1))).hasMessageContaining("has the nodes [2, 3]");
    assertThatThrownBy(() -> migrate(old.node(2), old.node(2))).hasMessageContaining("twice");
    assertThatThrownBy(() -> migrate(old.node(2), unpack("hashed").node(1)))
        .hasMessageContaining("not of the same cluster");
    assertThat(target()).doesNotExist();

    migrate(Set.of(1, 2), step -> {}, old.node(3));
    try (CairnNode node = TestNodes.start(target());
        CairnClient client = Recording.client(node)) {
      old.assertWhole(client);
      assertThat(client.put(new byte[] {1}, new byte[0])).isGreaterThan(1L << 40);
    }
  }

  @Test
  void wrongDirectoriesAreRefusedBeforeAnythingIsWritten() throws IOException {
    Recording old = unpack("hashed");
    assertThatThrownBy(() -> migrate(old.folder())).hasMessageContaining("not the data directory");
    assertThatThrownBy(() -> migrate(folder)).hasMessageContaining("lie in each other");
    assertThatThrownBy(() -> migrate(unpack("killed").node(1)))
        .hasMessageContaining("needs no migration");
    try (StoppedNode locked = StoppedNode.open(old.node(1))) {
      assertThatThrownBy(() -> migrate(locked.path())).hasMessageContaining("stop it first");
    }
    assertThat(target()).doesNotExist();
  }

  @Test
  void damageEndsTheMigrationInsteadOfLosingKeys() throws IOException {
    for (String damaged : List.of("0/store/.*sst", "1/log/seg-2.*cq4")) {
      Recording old =
          Recording.unpack("149962e", "hashed", Files.createTempDirectory(folder, "old"));
      for (Path file : TestFolders.files(old.node(1), ".*")) {
        if (file.toString().matches(".*/shards/" + damaged)) {
          try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.write(new byte[damaged.endsWith("sst") ? 8 : (int) bytes.length()]);
          }
        }
      }
      assertThatThrownBy(() -> migrate(old.node(1))).as(damaged).isInstanceOf(IOException.class);
      assertThatThrownBy(() -> TestNodes.start(target())).hasMessageContaining("has not finished");
    }
  }
}
