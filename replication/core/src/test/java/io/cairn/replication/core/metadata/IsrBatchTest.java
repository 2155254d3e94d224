package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.record.Key;
import java.util.List;
import org.junit.jupiter.api.Test;

class IsrBatchTest {
  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);

  private IsrChange.AlterIsr leaderAlone(int number, int versionsBehind) {
    ShardMetadata shard = cluster.shard(number);
    ProcessId leader = MetadataFixture.node(cluster.metadata, shard.leader()).process();
    return new IsrChange.AlterIsr(
        number, shard.leader(), shard.epoch(), shard.version() - versionsBehind, List.of(leader));
  }

  @Test
  void eachProposalCountsByItselfAndAllAreOneVersion() {
    cluster.apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {1}), List.of(2, 3), 0));
    cluster.apply(new ReplicaChange.CreateShard(2, Key.of(new byte[] {2}), List.of(3, 1), 0));
    long version = cluster.metadata.version();
    IsrBatch batch =
        new IsrBatch(
            List.of(leaderAlone(0, 0), leaderAlone(1, 1), leaderAlone(2, 0)),
            List.of(new IsrChange.Elect(1, cluster.shard(1).epoch(), List.of())));

    cluster.apply(batch);

    assertThat(cluster.metadata.version()).isEqualTo(version + 1);
    assertThat(cluster.metadata.shards().values())
        .extracting(shard -> shard.isr().size())
        .containsExactly(1, 2, 1);
    assertThat(cluster.metadata.apply(batch))
        .as("repeated")
        .isEqualTo(new ChangeResult.Applied(cluster.metadata));
  }
}
