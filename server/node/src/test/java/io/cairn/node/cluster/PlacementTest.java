package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Replicas move between real nodes, and leave nothing behind. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class PlacementTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final int KEYS = 40;

  @TempDir Path directory;

  private static String key(int number) {
    return (char) ('a' + number % 5) + "/" + number;
  }

  private static Set<Integer> heldBy(TestCluster cluster, int nodeId) {
    return cluster.metadata().shards().values().stream()
        .filter(shard -> shard.replicas().contains(nodeId))
        .map(ShardMetadata::shard)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The names in the node's folder "shards". A folder that is being deleted has another name. */
  private static Set<String> folders(TestCluster cluster, int nodeId) {
    try (Stream<Path> all = Files.list(cluster.dataDirectory(nodeId).resolve("shards"))) {
      return all.map(path -> String.valueOf(path.getFileName()))
          .collect(Collectors.toCollection(TreeSet::new));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Waits until each node has the folders of its replicas, and no others. */
  private static void awaitTidy(TestCluster cluster, int... nodes) {
    for (int nodeId : nodes) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() ->
              assertThat(folders(cluster, nodeId))
                  .as("node %s", nodeId)
                  .isEqualTo(
                      heldBy(cluster, nodeId).stream()
                          .map(String::valueOf)
                          .collect(Collectors.toCollection(TreeSet::new))));
    }
  }

  @Test
  void aNewNodeGetsItsShare() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "b,c,d"))) {
      try (DistributedKVStore store = cluster.store(1)) {
        for (int i = 0; i < KEYS; i++) {
          store.put(key(i), "before");
        }
        cluster.startNew(4);
        await().atMost(PATIENCE).until(() -> heldBy(cluster, 4).size() == 3);
        for (int i = 0; i < KEYS; i += 2) {
          store.put(key(i), "after");
        }
      }
      cluster.awaitInSync(3);
      awaitTidy(cluster, 1, 2, 3, 4);
      for (int nodeId = 1; nodeId <= 4; nodeId++) {
        assertThat(heldBy(cluster, nodeId)).hasSize(3);
        try (DistributedKVStore store = cluster.store(nodeId)) {
          assertThat(store.keys()).hasSize(KEYS);
          for (int i = 0; i < KEYS; i++) {
            assertThat(store.get(key(i), ConsistencyLevel.STRONG))
                .isEqualTo(i % 2 == 0 ? "after" : "before");
          }
        }
      }
    }
  }

  /** The node that was away finds that others have its replica. Later it gets one again. */
  @Test
  void aNodeThatStaysAwayIsReplaced() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      cluster.startNew(4);
      cluster.awaitAlive(4, true);
      cluster.propose(new ChangeSetting(ClusterSetting.REPAIR_AFTER, 1_000));
      int away = cluster.leader() == 2 ? 3 : 2;
      try (DistributedKVStore store = cluster.store(1)) {
        store.put("key", "1");
        cluster.stop(away);
        await()
            .atMost(PATIENCE)
            .until(() -> cluster.replicas().contains(4) && !cluster.replicas().contains(away));
        // On a busy machine, a node that runs may seem away for a second.
        cluster.propose(new ChangeSetting(ClusterSetting.REPAIR_AFTER, 3_600_000));
        store.put("key", "2");
        cluster.start(away);
        awaitTidy(cluster, away);
        assertThat(cluster.replicas()).doesNotContain(away);

        cluster.propose(new NodeChange.Leave(4, true));
        await().atMost(PATIENCE).until(() -> cluster.replicas().contains(away));
        awaitTidy(cluster, 4, away);
        cluster.awaitInSync(3);
        store.put("key", "3");
      }
      try (DistributedKVStore store = cluster.store(away)) {
        assertThat(store.get("key", ConsistencyLevel.EVENTUAL)).isEqualTo("3");
      }
    }
  }

  /** If the node joined, it would lose its data, which the cluster knows nothing about. */
  @Test
  void aNodeWithDataOfItsOwnIsRefused() throws InterruptedException {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      Map<String, String> alone =
          Map.of(
              "data-dir", cluster.dataDirectory(2).toString(),
              "node-id", "2",
              "listen", "127.0.0.1:0",
              "metrics-listen", "off");
      try (CairnNode node = CairnNode.start(NodeConfigLoader.load(alone, Map.of(), null).config());
          DistributedKVStore store = DistributedKVStore.connect(TestNodes.address(node))) {
        store.put("own", "data");
      }
      CairnNode joining = cluster.startNew(2);
      joining.awaitTermination();
      assertThat(joining.failureOrNull())
          .contains("node 2 has data of its own")
          .contains("start the node on an empty data directory");
      cluster.stop(2);
      assertThat(folders(cluster, 2)).containsExactly("0");
    }
  }
}
