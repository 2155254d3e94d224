package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.v1.Consistency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Members of the metadata quorum that start, join, leave and lose their disks. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class QuorumMembershipTest {

  @TempDir Path directory;

  /** The member may have voted, but its new disk has no record of that. */
  @Test
  void aMemberOfTheQuorumWhoseDirectoryIsWipedJoinsItAnewAndCountsAgain() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      assertThat(cluster.founding(1).joined()).isFalse();
      assertThat(cluster.founding(1).stores()).containsOnlyKeys(2, 3);
      assertThatASecondNodeIsRefusedAs(
          cluster.node(1).cluster().quorum().controllerOrNone(), cluster);
      int wiped = cluster.leader() % 3 + 1;
      for (int i = 0; i < 20; i++) {
        TestCalls.put(cluster, "key" + i, "value" + i);
      }
      cluster.stop(wiped);
      cluster.wipe(wiped);
      cluster.start(wiped);
      cluster.awaitInSync(3);
      assertThat(TestCalls.get(cluster.node(wiped), "key19", Consistency.CONSISTENCY_EVENTUAL))
          .isEqualTo("value19");
      assertThat(cluster.founding(wiped).joined()).isTrue();
      assertThat(cluster.node(wiped).identity().randomId())
          .isEqualTo(cluster.node(wiped % 3 + 1).identity().randomId());

      cluster.stop(wiped % 3 + 1);
      // Needs a majority of the quorum: the wiped member and another one.
      cluster.awaitInSync(2);
      cluster.stop(wiped);
      cluster.start(wiped);
      cluster.awaitInSync(2);
      TestCalls.put(cluster, "after", "all");
    }
  }

  /** The second node has an empty disk too. It does not ask the node whose number it has. */
  private void assertThatASecondNodeIsRefusedAs(int controller, TestCluster cluster) {
    int nodeId = Math.max(1, controller);
    List<Integer> ports = TestPorts.take(2);
    Map<String, String> elsewhere =
        Map.of(
            "data-dir",
            directory.resolve("second").toString(),
            "listen",
            "127.0.0.1:0",
            "cluster.failure-timeout",
            "200ms",
            "cluster.members",
            cluster.membersWith(nodeId, "127.0.0.1:" + ports.get(0) + "/" + ports.get(1)));
    try (CairnNode second = CairnNode.start(cluster.config(nodeId, elsewhere))) {
      await().until(() -> second.failureOrNull() != null);
      assertThat(second.failureOrNull())
          .contains("node-id " + nodeId + " is taken", cluster.peerAddress(nodeId));
    }
  }

  @Test
  void aMemberOfTheQuorumWhoseVoteIsLostJoinsItAnew() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      int lost = cluster.leader();
      cluster.stop(lost);
      cluster.loseVote(lost);
      Files.delete(cluster.dataDirectory(lost).resolve("metadata-quorum/promises"));
      cluster.start(lost);
      cluster.awaitInSync(3);
      await().until(() -> cluster.founding(lost).joined());
      cluster.stop(lost % 3 + 1);
      cluster.awaitInSync(2);
    }
  }

  /** Members that are added later start with empty disks, and join a quorum that already exists. */
  @Test
  void theQuorumGrowsFromOneMemberToThree() {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      cluster.start(1, "cluster.members", cluster.members(1));
      cluster.awaitInSync(1);
      cluster.start(2);
      cluster.start(3);
      await()
          .until(() ->
              cluster.metadata().nodes().size() == 3
                  && cluster.metadata().nodes().values().stream().allMatch(NodeMetadata::alive));
      cluster.stop(1);
      await()
          .until(
              () -> List.of(2, 3).contains(cluster.node(2).cluster().quorum().controllerOrNone()));
      cluster.start(1);
      cluster.awaitInSync(1);
    }
  }

  /** The node must send its heartbeats to a controller that its configuration does not name. */
  @Test
  void aNodeIsHeardByAControllerThatItsConfigurationDoesNotName() {
    try (TestCluster cluster =
        new TestCluster(directory, 3, Map.of("cluster.failure-timeout", "500ms"))) {
      cluster.start(1, "cluster.members", cluster.members(1));
      cluster.awaitInSync(1);
      cluster.start(2);
      cluster.start(3);
      await().until(() -> cluster.quorum(1).equals(List.of(1, 2, 3)));
      cluster.awaitAlive(1, true);

      cluster.makeController(2);

      await()
          .during(Duration.ofMillis(1_500))
          .until(() -> Objects.requireNonNull(cluster.metadata().nodes().get(1)).alive());
    }
  }

  @Test
  void aClusterBeginsWhenAllMembersOfItsQuorumWereStarted() {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      cluster.start(1);
      cluster.start(2);
      assertThat(cluster.metadata().version()).isZero();
      assertThat(directory.resolve("node-1/metadata-quorum")).doesNotExist();
      cluster.start(3);
      cluster.awaitInSync(3);
    }
  }

  /**
   * If forgotten members stayed in the quorum, replacing machines one by one would lose its
   * majority.
   */
  @Test
  void aMemberThatIsForgottenLeavesTheQuorumAndAnotherNodeTakesItsSeat() throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 4, Map.of())) {
      String founders = cluster.members(1, 2, 3);
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        cluster.start(nodeId, "cluster.members", founders);
      }
      cluster.start(4, "cluster.members", founders, "peer-listen", cluster.newPeerAddress());
      cluster.awaitInSync(3);
      cluster.awaitAlive(4, true);
      int lost = cluster.leader() % 3 + 1;
      cluster.propose(new ReplicaChange.AddReplica(0, 4, lost));
      await().until(() -> !cluster.replicas().contains(lost));
      cluster.stop(lost);
      cluster.awaitAlive(lost, false);
      List<Integer> left = new ArrayList<>(List.of(1, 2, 3));
      left.remove(Integer.valueOf(lost));
      int first = left.get(0);
      int second = left.get(1);
      assertThat(cluster.quorum(first)).containsExactly(1, 2, 3);

      cluster.propose(new NodeChange.Remove(lost));

      await().until(() -> cluster.quorum(first).equals(left));
      await().until(() -> TestNodes.clusterProblems(cluster.node(first)).isEmpty());
      cluster.stop(4);
      cluster.start(4, "cluster.members", cluster.members(first, second, 4));
      await().until(() -> cluster.quorum(first).equals(List.of(first, second, 4)));
      cluster.awaitInSync(3);
      // Needs a majority of the quorum: the new member and one of the others.
      cluster.stop(second);
      cluster.awaitInSync(2);
      TestCalls.put(cluster, "after", "all");

      // The restarted node knows only the founders, and asks the controller to rejoin the quorum.
      cluster.makeController(first);
      cluster.start(lost, "cluster.members", founders);
      await().until(() -> cluster.quorum(first).contains(lost));
      cluster.awaitAlive(lost, true);
      assertThat(cluster.founding(lost).joined()).isTrue();
      assertThat(cluster.metadata().forgotten()).isEmpty();
    }
  }

  @Test
  void aMemberIsCalledWhereItIsSaidToBeNotWhereItListens() {
    try (TestCluster cluster = new TestCluster(directory, 1, Map.of())) {
      cluster.start(1, "peer-listen", cluster.newPeerAddress());
      cluster.awaitInSync(1);

      NodeMetadata node = Objects.requireNonNull(cluster.metadata().nodes().get(1));
      assertThat(node.peerAddress()).isEqualTo(cluster.peerAddress(1));
    }
  }
}
