package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.files.DurableFiles;
import io.cairn.node.CairnNode;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.replication.core.TestFolders;
import io.cairn.v1.Consistency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose files of the cluster metadata are damaged or lost. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class DamagedMetadataTest {

  @TempDir Path directory;

  @Test
  void aMemberWaitsForAMajorityWithoutItAndThenHeals() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      TestCalls.put(cluster, "before", "all");
      cluster.stopAll();
      DurableFiles.delete(cluster.dataDirectory(3).resolve("metadata-quorum"));
      Files.writeString(cluster.dataDirectory(1).resolve("newest-starts"), "rot");
      Files.writeString(
          cluster.dataDirectory(1).resolve("metadata-quorum/founding.properties"), "rot");
      cluster.start(1);
      assertThat(cluster.start(3).problems())
          .anyMatch(problem -> problem.contains("has lost its data"));
      cluster.start(2);
      awaitHealed(cluster, 3);
      assertThat(cluster.node(1).cluster().checkMetadata()).isEmpty();

      cluster.stop(2);
      Path quorum = cluster.dataDirectory(2).resolve("metadata-quorum");
      for (Path file : TestFolders.files(quorum, "(.*/)?(log_|snapshot)[^/]*")) {
        Files.writeString(file, "rot");
      }
      cluster.start(2);
      awaitHealed(cluster, 2);
      assertThat(quorum.resolve("set-aside")).isNotEmptyDirectory();
      cluster.stop(1);
      cluster.awaitInSync(2);
    }
  }

  /**
   * With node 1, which has missed a write, the former disk would make a majority that undoes it.
   */
  @Test
  void aReplacedDiskWaitsForAMajorityWithoutIt() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      awaitRegistered(cluster);
      cluster.stop(3);
      Path former = Files.move(cluster.dataDirectory(3), directory.resolve("former"));
      cluster.start(3);
      awaitHealed(cluster, 3);
      awaitRegistered(cluster);
      cluster.stop(1);
      cluster.awaitInSync(2);
      TestCalls.put(cluster, "precious", "value");
      cluster.stopAll();
      cluster.wipe(3);
      Files.move(former, cluster.dataDirectory(3));

      cluster.start(1);
      CairnNode replaced = cluster.start(3);
      await().until(() -> replaced.problems().toString().contains("run on another data directory"));
      assertThat(cluster.quorum(3)).isEmpty();

      cluster.start(2);
      awaitHealed(cluster, 3);
      TestCalls.awaitValue(
          () -> cluster.node(cluster.leader()),
          "precious",
          Consistency.CONSISTENCY_STRONG,
          "value");
    }
  }

  /** Waits until nodes 1 and 3 have noted the present disk of node 3. */
  private static void awaitRegistered(TestCluster cluster) {
    String disk = cluster.node(3).identity().storeUuid().toString();
    for (int nodeId : List.of(1, 3)) {
      Path file = cluster.dataDirectory(nodeId).resolve("newest-starts");
      await().until(() -> Files.exists(file) && Files.readString(file).contains(disk));
    }
  }

  private static void awaitHealed(TestCluster cluster, int nodeId) throws IOException {
    await()
        .until(
            () -> cluster.node(nodeId).problems().isEmpty() && cluster.quorum(nodeId).size() == 3);
    cluster.awaitInSync(3);
    assertThat(cluster.founding(nodeId).joined()).isTrue();
    assertThat(cluster.node(nodeId).cluster().checkMetadata()).isEmpty();
  }

  @Test
  void theOnlyMemberDoesNotFoundASecondQuorum() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      cluster.stopAll();
      Path quorum = cluster.dataDirectory(1).resolve("metadata-quorum");
      DurableFiles.delete(quorum);
      assertThatThrownBy(cluster::startAll)
          .hasMessageContainingAll(quorum + " is missing", "salvage");
      assertThat(quorum).doesNotExist();
    }
  }

  @Test
  void aStandaloneNodeRewritesItsFileWhileItRunsAndDoesNotStartWithoutIt() throws IOException {
    Map<String, String> flags =
        Map.of(
            "data-dir",
            directory.toString(),
            "listen",
            "127.0.0.1:0",
            "metrics-listen",
            "off",
            "storage.scrub-every",
            "1s");
    NodeConfig config = NodeConfigLoader.load(flags, Map.of(), null).config();
    Path file = directory.resolve("metadata");
    try (CairnNode node = CairnNode.start(config)) {
      Files.delete(file);
      await().until(() -> Files.exists(file));
      assertThat(node.cluster().checkMetadata()).isEmpty();
    }
    Files.delete(file);
    assertThatThrownBy(() -> CairnNode.start(config))
        .hasMessageContainingAll(file + " is missing", "salvage");
    assertThat(file).doesNotExist();
  }
}
