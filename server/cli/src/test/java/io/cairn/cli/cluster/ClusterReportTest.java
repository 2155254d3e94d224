package io.cairn.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.cairn.cli.cluster.ClusterReport.Report;
import io.cairn.cli.cluster.ClusterReport.Shard;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.StatusResponse;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ClusterReportTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /** Node N leads shard N - 1, and reports a load of N for each shard. */
  private static final class Cluster extends DescribedCluster {

    Cluster() {
      for (String start : List.of("", "é", "m\n")) {
        int nodeId = agreed.getNodesCount() + 1;
        agreed.addNodesBuilder().setNodeId(nodeId).setAlive(true);
        agreed
            .addShardsBuilder()
            .setShard(nodeId - 1)
            .setStart(ByteString.copyFromUtf8(start))
            .setLeader(nodeId)
            .addAllReplicas(NODES)
            .addAllInSyncReplicas(NODES)
            .setNeededInSync(2);
        for (int shard = 0; shard < NODES.size(); shard++) {
          node(nodeId)
              .addShards(
                  ShardStatus.newBuilder()
                      .setShard(shard)
                      .setDataBytes(1_000)
                      .setOperationsPerSecond(nodeId));
        }
      }
    }

    StatusResponse.Builder node(int nodeId) {
      return running.computeIfAbsent(
          nodeId, _ -> StatusResponse.newBuilder().setHealth(NodeHealth.NODE_HEALTH_SERVING));
    }

    Cluster kill(int nodeId) {
      running.remove(nodeId);
      silent.put(nodeId, "Cannot reach it.");
      return this;
    }
  }

  private static Report after(Consumer<Cluster> change) {
    Cluster cluster = new Cluster();
    change.accept(cluster);
    return ClusterReport.of(cluster.view());
  }

  @Test
  void shardsAreInKeyOrderWithTheLoadOfTheirLeaders() {
    assertThat(after(cluster -> {}).shards())
        .extracting(Shard::start, Shard::load, Shard::trouble)
        .containsExactly(tuple("", 1L, ""), tuple("m\\n", 3L, ""), tuple("é", 2L, ""));
  }

  @Test
  void theStatusHasTheIdOfTheHeadersAndCallsTheRandomIdSo() {
    Cluster cluster = new Cluster();
    cluster.agreed.getHeaderBuilder().setClusterId("aa");
    assertThat(cluster.status(false)).contains("Cluster aa: 3 shards");

    cluster.agreed.setRandomId("bb");
    assertThat(cluster.status(false)).contains("Cluster aa (random id bb): 3 shards");
  }

  @Test
  void aShardWhoseLeaderIsGoneKeepsItsSize() {
    Report report = after(cluster -> cluster.kill(3));

    assertThat(report.headline()).isEqualTo("Unavailable: 1 problem. Not served: 1 of 3 shards.");
    assertThat(report.shards())
        .extracting(Shard::bytes, Shard::trouble)
        .containsExactly(
            tuple(1_000L, "degraded"), tuple(1_000L, "not served"), tuple(1_000L, "degraded"));
  }

  @Test
  void theLagIsKnownOnlyWhileEveryFollowerIsConnected() {
    Cluster cluster = new Cluster();
    ShardStatus.Builder leader = cluster.node(1).getShardsBuilder(0).setLogEndOffset(9);
    leader.addFollowersBuilder().setNodeId(2).setConnected(true).setLagMillis(40);
    leader.addFollowersBuilder().setNodeId(3).setConnected(true).setAckedOffset(9);
    assertThat(ClusterReport.of(cluster.view()).shards().getFirst().lagMillis()).isEqualTo(40);
    assertThat(cluster.status(true)).doesNotContain("unknown", "no answer", "at least");

    leader.getFollowersBuilder(1).setConnected(false);
    assertThat((Object) ClusterReport.of(cluster.view()).shards().getFirst().lagMillis()).isNull();
    assertThat(cluster.status(true)).containsPattern("3 +0 +no +no +unknown");
  }

  @Test
  void replicasThatDoNotAnswerAreNotShownAsInSync() {
    Cluster cluster = new Cluster().kill(2).kill(3);

    assertThat(ClusterReport.of(cluster.view()).shards())
        .extracting(Shard::inSync, Shard::load)
        .containsExactly(tuple(List.of(1), 1L), tuple(List.of(1), null), tuple(List.of(1), null));
    assertThat(cluster.status(false)).contains("2 (no answer)", "1 (unknown: 2, 3)");
  }

  @Test
  void aSizeThatNoReplicaInSyncReportsIsUnknown() {
    Cluster cluster = new Cluster().kill(3);
    cluster.agreed.getShardsBuilder(2).clearInSyncReplicas().addInSyncReplicas(3);

    assertThat(ClusterReport.of(cluster.view()).shards())
        .extracting(Shard::bytes)
        .containsExactly(1_000L, null, 1_000L);
    assertThat(cluster.status(false)).contains("3 shards with at least 2.0 KiB");
    assertThat(cluster.kill(1).kill(2).status(false)).contains("3 shards of unknown size");
  }

  @Test
  void aNodeWithoutMetadataIsNoEmptyCluster() {
    DescribedCluster cluster = new DescribedCluster();
    cluster.agreed.setController(0);
    cluster.running.put(2, StatusResponse.newBuilder().addAllConfiguredMembers(NODES));

    assertThat(cluster.status(false))
        .startsWith("Unavailable")
        .containsPattern("\n +3 +unknown")
        .doesNotContain("0 shards", "0 bytes,");
    assertThat(ClusterReport.of(cluster.view()).nodes())
        .extracting(node -> node.status() != null)
        .containsExactly(false, true, false);
  }

  @Test
  void theWordsOfAProblemDoNotChooseItsRemedy() {
    Report report = after(cluster -> cluster.node(2).addProblems("The file system is read only."));

    assertThat(report.problems().get(0).remedy()).isEmpty();
  }

  @Test
  void eachKindOfProblemHasItsOwnRemedy() {
    List<Consumer<Cluster>> troubles =
        List.of(
            cluster -> cluster.kill(3),
            cluster -> cluster.kill(3).agreed.getNodesBuilder(2).setAlive(false),
            cluster -> cluster.agreed.getNodesBuilder(2).setAlive(false),
            cluster -> cluster.node(2).setHealth(NodeHealth.NODE_HEALTH_READ_ONLY),
            cluster -> cluster.node(2).setHealth(NodeHealth.NODE_HEALTH_FAILED),
            cluster -> cluster.agreed.getShardsBuilder(0).addReplicas(4),
            cluster -> cluster.agreed.getShardsBuilder(0).setNeededInSync(4),
            cluster -> cluster.node(1).getShardsBuilder(0).setRole("RECOVERING"));

    assertThat(troubles.stream().map(trouble -> after(trouble).problems().get(0).remedy()))
        .doesNotContain("")
        .doesNotHaveDuplicates();
  }
}
