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
        .containsExactly(tuple(1_000L, ""), tuple(1_000L, "not served"), tuple(1_000L, ""));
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
