package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.v1.NodeHealth;
import io.cairn.v1.ShardDescription;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The output of the commands for three nodes with 500 shards. */
class LargeClusterTest extends DescribedCluster {
  private static final int SHARDS = 500;
  private static final int SCREEN_LINES = 24;
  private static final List<Integer> NODES = List.of(1, 2, 3);

  LargeClusterTest() {
    for (int nodeId : NODES) {
      agreed.addNodesBuilder().setNodeId(nodeId).setAlive(true);
      StatusResponse.Builder status =
          StatusResponse.newBuilder().setHealth(NodeHealth.NODE_HEALTH_SERVING);
      for (int shard = 0; shard < SHARDS; shard++) {
        status.addShards(ShardStatus.newBuilder().setShard(shard));
      }
      running.put(nodeId, status);
    }
    for (int shard = 0; shard < SHARDS; shard++) {
      agreed
          .addShardsBuilder()
          .setShard(shard)
          .setLeader(1 + shard % 2)
          .addAllReplicas(NODES)
          .addAllInSyncReplicas(NODES)
          .setNeededInSync(2);
    }
  }

  private void kill(int nodeId) {
    running.remove(nodeId);
    silent.put(nodeId, "Cannot reach it.");
    String sentence = "Node " + nodeId + " cannot be reached.";
    running.values().forEach(other -> other.addProblems(sentence).putUnreachable(sentence, nodeId));
  }

  private void keepInSync(Integer... nodeIds) {
    agreed
        .getShardsBuilderList()
        .forEach(shard -> shard.clearInSyncReplicas().addAllInSyncReplicas(List.of(nodeIds)));
  }

  private List<String> screen(boolean all, Integer... named) {
    return status(all, named).lines().toList();
  }

  @Test
  void theVerdictComesFirstAndShardsComeOnRequest() {
    assertThat(screen(false)).startsWith("All is well.").hasSizeLessThan(SCREEN_LINES);
    assertThat(screen(true)).anyMatch(line -> line.startsWith("  499 "));
    assertThat(screen(false, 77))
        .anyMatch(line -> line.startsWith("  77 "))
        .hasSizeLessThan(SCREEN_LINES);
  }

  @Test
  void oneDeadNodeIsOneProblem() {
    kill(3);
    agreed.getNodesBuilder(2).setAlive(false);
    keepInSync(1, 2);

    assertThat(screen(false))
        .startsWith(
            "Degraded: 1 problem. Every shard can be read and written.",
            "problem: Node 3 is not alive.",
            "         500 shards (0, 1, 2, 3, 4, ...): node 3 is not in sync.",
            "")
        .anyMatch(line -> line.matches("  3 +down .*"))
        .hasSizeLessThan(SCREEN_LINES);
  }

  /**
   * Without a majority the metadata cannot change, so it still names live nodes and a controller.
   */
  @Test
  void aDeadMajorityIsNotAlive() {
    kill(2);
    kill(3);

    assertThat(screen(false))
        .startsWith(
            "Unavailable: 2 problems. Not served: 250 of 500 shards. Not writable: 250 of 500 shards.")
        .hasSizeLessThan(SCREEN_LINES)
        .filteredOn(line -> line.contains("alive"))
        .singleElement()
        .asString()
        .startsWith("  1 ");
  }

  @Test
  void aShardThatItsLeaderCannotOpenIsNotServed() {
    running.computeIfPresent(1, (nodeId, status) -> status.removeShards(0));

    assertThat(screen(false)).startsWith("Unavailable: 1 problem. Not served: 1 of 500 shards.");
  }

  @Test
  void anOlderNodeWithAProblemForEachShardFitsTheScreen() {
    for (int shard = 0; shard < SHARDS; shard++) {
      for (StatusResponse.Builder status : running.values()) {
        status.addProblems("Shard " + shard + " refuses puts.").addPlacementObstacles("No room.");
      }
    }
    assertThat(screen(false))
        .contains("problem: and 1,496 more; --all lists them.")
        .hasSizeLessThan(SCREEN_LINES);
  }

  @Test
  void aTransferSaysWhatItCannotDo() {
    keepInSync(1, 2);
    agreed.getShardsBuilder(7).addInSyncReplicas(3);
    List<ShardDescription> all = agreed.getShardsList();

    ClusterTransferCommand.Plan toThird =
        ClusterTransferCommand.plan(agreed.build(), all, 0, 3, false);
    assertThat(toThird.possible()).containsExactly(7);
    assertThat(toThird.obstacles())
        .containsExactly(
            "499 shards (0, 1, 2, 3, 4, ...): node 3 is not in sync, so it cannot lead.");
    assertThat(ClusterTransferCommand.plan(agreed.build(), all, 0, 4, false).obstacles())
        .singleElement()
        .asString()
        .contains("node 4 is no replica");

    keepInSync(1);
    assertThat(
            ClusterTransferCommand.plan(agreed.build(), agreed.getShardsList(), 1, 0, false)
                .obstacles())
        .singleElement()
        .asString()
        .contains("250 shards", "no other replica");
  }

  @Test
  void leadersAreNotEvenWhileARunningNodeIsBehind() {
    assertThat(LeaderBalance.tooFarBehind(agreed.build())).isEmpty();
    keepInSync(1, 2);
    assertThat(LeaderBalance.tooFarBehind(agreed.build())).containsExactly(3);
    agreed.getNodesBuilder(2).setAlive(false);
    assertThat(LeaderBalance.tooFarBehind(agreed.build())).isEmpty();
  }
}
