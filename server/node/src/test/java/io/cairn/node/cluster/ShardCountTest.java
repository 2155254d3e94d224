package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.v1.Consistency;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The cluster decides which shards there are, whatever its nodes were configured with. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class ShardCountTest {
  private static final int SHARDS = 4;
  private static final int KEYS = 40;

  @TempDir Path directory;

  /** Follows docs/run/cluster.md: the other two nodes start on empty directories. */
  @Test
  void aNodeWithSeveralShardsBecomesAClusterOfThree() {
    putAllOnANodeByItself();
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        awaitAllRead(cluster.node(nodeId));
      }
      assertThat(cluster.metadata().shards()).hasSize(SHARDS);

      // Another node leads, and node 2, which adopted the cluster's shards, restarts.
      cluster.stop(1);
      cluster.awaitInSync(2);
      cluster.stop(2);
      cluster.start(2);
      cluster.awaitInSync(2);
      assertThat(cluster.node(2).shards()).hasSize(SHARDS);
      awaitAllRead(cluster.node(2));
      awaitAllRead(cluster.node(3));
    }
  }

  private void putAllOnANodeByItself() {
    try (CairnNode alone =
        TestNodes.start(directory.resolve("node-1"), Map.of("split-keys", "key-1,key-2,key-3"))) {
      for (int i = 0; i < KEYS; i++) {
        TestCalls.put(alone, "key-" + i, "value-" + i);
      }
    }
  }

  private static void awaitAllRead(CairnNode node) {
    for (int i = 0; i < KEYS; i++) {
      String key = "key-" + i;
      String value = "value-" + i;
      TestCalls.awaitValue(() -> node, key, Consistency.CONSISTENCY_EVENTUAL, value);
    }
  }
}
