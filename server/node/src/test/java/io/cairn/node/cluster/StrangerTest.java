package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.data.DataDirectory;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Two clusters have the same name and the same addresses. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(300)
class StrangerTest {

  @TempDir Path directory;

  @Test
  void aClusterGetsAnIdWhileItRunsAndRefusesANodeOfAnother() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      List<String> foreign = ids(cluster);
      assertThat(foreign).singleElement().asString().hasSize(32);
      cluster.stopAll();
      Path foreignDisk = Files.move(cluster.dataDirectory(3), directory.resolve("foreign"));
      cluster.wipe(1);
      cluster.wipe(2);

      startWithoutAnId(cluster);
      String forClients = cluster.node(1).identity().clusterId();
      await().until(() -> ids(cluster).size() == 1 && !ids(cluster).contains(""));
      assertThat(ids(cluster)).isNotEqualTo(foreign);
      assertThat(cluster.node(1).identity().clusterId()).isEqualTo(forClients);
      TestCalls.put(cluster, "key", "ours");
      cluster.stopAll();

      CairnNode first = cluster.start(1);
      try (CairnNode stranger =
          CairnNode.start(cluster.config(3, Map.of("data-dir", foreignDisk.toString())))) {
        await().until(() -> first.problems().toString().contains("belongs to another cluster"));
        CairnNode second = cluster.start(2);
        cluster.awaitAlive(3, false);
        cluster.awaitInSync(2);
        await().until(() -> stranger.cluster().misplacedOrNull() != null);
        assertThat(stranger.cluster().quorum().controllerOrNone()).isEqualTo(NodeMetadata.NONE);
        try (DistributedKVStore store =
            DistributedKVStore.connect(
                TestNodes.address(stranger) + "," + TestNodes.address(second))) {
          await()
              .ignoreExceptionsMatching(TestCalls::isTransient)
              .until(() -> "ours".equals(store.get("key")));
        }
        TestCalls.put(cluster, "with", "two nodes");
      }
    }
  }

  /** The nodes begin as those of an earlier release do, whose founders agreed on no id. */
  private static void startWithoutAnId(TestCluster cluster) throws IOException {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      try (DataDirectory disk = DataDirectory.open(cluster.config(nodeId, Map.of()))) {
        Path quorum = Files.createDirectory(disk.clusterMetadata());
        Files.writeString(quorum.resolve("founding.properties"), "begun=founded\n");
      }
    }
    cluster.startAll();
    cluster.awaitInSync(3);
  }

  private static List<String> ids(TestCluster cluster) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(nodeId -> cluster.node(nodeId).identity().randomId())
        .distinct()
        .toList();
  }
}
