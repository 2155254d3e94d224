package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShardBatchTest {
  private final MetadataFixture cluster = new MetadataFixture();

  ShardBatchTest() {
    for (int id = 1; id <= 3; id++) {
      cluster.apply(
          new NodeChange.Register(
              new ProcessId(id, MetadataFixture.disk(id), 1),
              List.of("n" + id),
              cluster.metadata.version(),
              new Release("2.0", 1, FeatureLevel.SHARD_BATCH)));
      cluster.ready(id);
    }
    cluster.apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    cluster.apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {1}), List.of(2, 3), 0));
    cluster.metadata = cluster.metadata.withLevel(FeatureLevel.SHARD_BATCH);
  }

  private IsrChange.Transfer move(int shard, int to) {
    return new IsrChange.Transfer(shard, cluster.shard(shard).epoch(), to);
  }

  @Test
  void allPartsAreOneVersion() {
    long version = cluster.metadata.version();

    cluster.apply(new ShardBatch(List.of(move(0, 3), new ReplicaChange.AddReplica(1, 1, 0))));

    assertThat(cluster.metadata.version()).isEqualTo(version + 1);
    assertThat(cluster.shard(0).leader()).isEqualTo(3);
    assertThat(cluster.shard(1).pending()).isEqualTo(new PendingMembership(1, 0, version + 1));
  }

  @Test
  void oneRefusedPartRefusesAll() {
    cluster.refuse(new ShardBatch(List.of(move(0, 3), move(1, 1))), Refusal.NOT_IN_SYNC);
  }

  @Test
  void noShardChangesTwice() {
    IsrChange.Transfer next = new IsrChange.Transfer(0, cluster.shard(0).epoch() + 1, 2);
    cluster.refuse(new ShardBatch(List.of(move(0, 3), next)), Refusal.INVALID);
  }

  @Test
  void aClusterWithOlderNodesRefusesIt() {
    cluster.metadata = cluster.metadata.withLevel(FeatureLevel.SHARD_BATCH - 1);
    cluster.refuse(new ShardBatch(List.of(move(0, 3), move(1, 3))), Refusal.OTHER_LEVEL);
  }
}
