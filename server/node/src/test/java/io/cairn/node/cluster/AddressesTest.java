package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.TestNodes;
import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReplicaChange;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Nodes whose addresses differ from those that the others know. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class AddressesTest {

  @TempDir Path directory;

  @Test
  void allNodesMoveWhileNoneRuns() {
    try (TestCluster before = new TestCluster(directory, 3, Map.of())) {
      before.startAll();
      before.awaitInSync(3);
      TestCalls.put(before, "before", "all");
    }
    try (TestCluster after = new TestCluster(directory, 3, Map.of())) {
      after.startAll();
      awaitAllTakenIn(after, 3);
      after.awaitInSync(3);
      TestCalls.put(after, "after", "all");
    }
  }

  /** The other nodes keep running, configured with the moved node's old address. */
  @Test
  void aNodeMovesWhileTheOthersRun() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      int moving = cluster.leader();
      cluster.stop(moving);
      cluster.awaitInSync(2);

      List<Integer> ports = TestPorts.take(2);
      String place = "127.0.0.1:" + ports.get(0) + "/" + ports.get(1);
      cluster.start(moving, "cluster.members", cluster.membersWith(moving, place));

      cluster.awaitInSync(3);
      awaitAllTakenIn(cluster, 3);
      // Needs a majority of the metadata quorum: the moved node and another one.
      cluster.stop(moving % 3 + 1);
      cluster.awaitInSync(2);
      TestCalls.put(cluster, "after", "all");
    }
  }

  /** At first, a call to the old address of either node reaches the other node. */
  @Test
  void twoNodesExchangeTheirAddressesWhileTheThirdRuns() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      cluster.stop(1);
      cluster.stop(2);
      String exchanged = cluster.membersWith(1, cluster.place(2));
      exchanged = exchanged.replace("2=" + cluster.place(2), "2=" + cluster.place(1));
      cluster.start(1, "cluster.members", exchanged);
      cluster.start(2, "cluster.members", exchanged);

      awaitAllTakenIn(cluster, 3);
      cluster.awaitInSync(3);
      TestCalls.put(cluster, "after", "all");
    }
  }

  /** The configuration of node 7 names three members that are all gone later. */
  @Test
  void aNodeOutlivesAllMembersThatItsFileNames() {
    try (TestCluster cluster = new TestCluster(directory, 6, Map.of())) {
      String founders = cluster.members(1, 2, 3);
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        cluster.start(nodeId, "cluster.members", founders);
      }
      cluster.start(7, "cluster.members", founders, "peer-listen", cluster.newPeerAddress());
      cluster.awaitInSync(3);
      cluster.awaitAlive(7, true);
      cluster.propose(new ReplicaChange.AddReplica(0, 7, 0));
      cluster.awaitInSync(4);

      cluster.replaceMember(1, 4, founders, cluster.members(4, 2, 3));
      cluster.replaceMember(2, 5, cluster.members(4, 2, 3), cluster.members(4, 5, 3));
      cluster.replaceMember(3, 6, cluster.members(4, 5, 3), cluster.members(4, 5, 6));

      cluster.awaitInSync(4);
      assertThat(TestNodes.clusterProblems(cluster.node(7))).isEmpty();
      // Node 7 still learns of new metadata, and the others still hear from it.
      cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 3));
      await().until(() -> cluster.node(7).cluster().quorum().current().minInsyncReplicas(7) == 3);
      TestCalls.put(cluster, "after", "all");

      cluster.stop(7);
      cluster.awaitInSync(3);
      cluster.start(7, "cluster.members", founders, "peer-listen", cluster.newPeerAddress());
      cluster.awaitInSync(4);
    }
  }

  private static void awaitAllTakenIn(TestCluster cluster, int size) {
    await()
        .until(() -> {
          for (int nodeId = 1; nodeId <= size; nodeId++) {
            if (!TestNodes.clusterProblems(cluster.node(nodeId)).isEmpty()) {
              return false;
            }
          }
          return true;
        });
  }
}
