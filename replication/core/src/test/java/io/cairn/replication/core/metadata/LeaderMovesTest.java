package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.MetadataFixture.SHARD;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.IsrChange.Resign;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 1 leads a shard on the nodes 1, 2 and 3. */
class LeaderMovesTest {
  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(4);

  private boolean moves(MetadataChange change) {
    return LeaderMoves.of(change, cluster.metadata).contains(cluster.shard());
  }

  @Test
  void aTransferMovesTheLeader() {
    assertThat(moves(new Transfer(SHARD, 1, 2))).isTrue();
    assertThat(moves(new ShardBatch(List.of(new Transfer(SHARD, 1, 2))))).isTrue();
    assertThat(moves(new Transfer(9, 1, 2))).isFalse();
  }

  @Test
  void removingItsReplicaMovesTheLeader() {
    assertThat(moves(new RemoveReplica(SHARD, 1))).isTrue();
    assertThat(moves(new RemoveReplica(SHARD, 2))).isFalse();
  }

  @Test
  void theLeaderMovesWhenTheLearnerThatReplacesItComesIn() {
    AddReplica replace = new AddReplica(SHARD, 4, 1);
    assertThat(moves(replace)).isFalse();
    cluster.apply(replace);

    assertThat(moves(cluster.alterIsr(1, 2))).isFalse();
    assertThat(moves(cluster.alterIsr(1, 2, 3, 4))).isTrue();
    assertThat(moves(new IsrBatch(List.of(cluster.alterIsr(1, 2, 3, 4)), List.of()))).isTrue();
  }

  @Test
  void replacingAFollowerMovesNoLeader() {
    cluster.apply(new AddReplica(SHARD, 4, 2));

    assertThat(moves(cluster.alterIsr(1, 2, 3, 4))).isFalse();
  }

  @Test
  void nobodyWaitsForALeaderThatHasFailed() {
    assertThat(moves(new Resign(SHARD, 1, 1))).isFalse();
  }
}
