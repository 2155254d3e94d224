package io.cairn.node.cluster;

import static io.cairn.node.TestNodes.http;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.CairnNode;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.v1.Consistency;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Stops and starts nodes one after the other, as operators and orchestrators do. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(300)
class RestartTest {
  private static final Map<String, String> WITH_PROBES = Map.of("metrics-listen", "127.0.0.1:0");

  @TempDir Path directory;

  @Test
  void aRestartedNodeIsReadyWhenItIsInSync() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        cluster.start(nodeId, WITH_PROBES);
      }
      cluster.awaitInSync(3);
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        cluster.stop(nodeId);
        TestCalls.put(cluster, "while node " + nodeId, "was away");
        awaitReady(cluster.start(nodeId, WITH_PROBES));
        assertThat(cluster.metadataOf(0).isr()).extracting(IsrMember::nodeId).contains(nodeId);
      }
    }
  }

  /** Node 2 is still in the metadata quorum while node 3 could take it out of the ISR. */
  @Test
  void theTwoNodesThatWereStoppedFirstServe() {
    try (TestCluster cluster =
        TestCluster.started(directory, 3, Map.of("cluster.failure-timeout", "400ms"))) {
      cluster.stop(1);
      cluster.awaitInSync(2);
      TestCalls.put(cluster, "after", "node 1");
      cluster.stop(2);
      cluster.stop(3);

      cluster.start(1);
      cluster.start(2);

      cluster.awaitAlive(1, true);
      cluster.awaitAlive(3, false);
      TestCalls.put(cluster, "with", "two nodes");
      assertThat(TestCalls.get(cluster.node(2), "after", Consistency.CONSISTENCY_STRONG))
          .isEqualTo("node 1");
    }
  }

  /** Starts nodes as a StatefulSet does, for the first time and after all were stopped. */
  @Test
  void nodesThatStartEachWhenTheOneBeforeIsReadyBecomeACluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      for (int round = 0; round < 2; round++) {
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
          awaitReady(cluster.start(nodeId, WITH_PROBES));
        }
        cluster.awaitInSync(3);
        cluster.stopAll();
      }
    }
  }

  @Test
  void anEmptyMemberIsNotReadyForAStrictProbeNorInAnOlderCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      CairnNode first = cluster.start(1, WITH_PROBES);
      awaitReady(first);
      assertThat(http(first, "/readyz?strict").statusCode()).isEqualTo(503);
      assertThat(http(first, "/servez").statusCode()).isEqualTo(503);
      cluster.start(2);
      cluster.start(3);
      cluster.awaitInSync(3);
      await().until(() -> cluster.node(1).cluster().readinessProblems(true).isEmpty());
      await().until(() -> http(first, "/servez").statusCode() == 200);

      cluster.stop(3);
      cluster.stop(2);
      await().until(() -> http(first, "/servez").statusCode() == 503);
      assertThat(cluster.node(1).cluster().readinessProblems(true)).isNotEmpty();
      cluster.wipe(2);
      ClusterNode empty = cluster.start(2).cluster();
      await().until(() -> empty.unreachable().containsValue(3));
      await().until(() -> !empty.readinessProblems(false).isEmpty());
    }
  }

  private static void awaitReady(CairnNode node) {
    await().until(() -> http(node, "/readyz").statusCode() == 200);
  }
}
