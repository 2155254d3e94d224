package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.Utf8.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.feed.ShardLineage;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The first keys of shards 0, 1 and 2 are "", "h" and "p". */
class MergeChangeTest {
  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);

  @BeforeEach
  void createShards() {
    cluster.apply(new ReplicaChange.CreateShard(1, key("h"), List.of(2, 3), 0));
    cluster.apply(new ReplicaChange.CreateShard(2, key("p"), List.of(3, 1), 0));
  }

  private void plan(int shard, int into) {
    cluster.apply(planOf(shard, into));
  }

  private MergeChange.PlanMerge planOf(int shard, int into) {
    return new MergeChange.PlanMerge(
        shard, MergePlan.of(cluster.shard(shard), cluster.shard(into), 100));
  }

  /** The proposal of the present leader. */
  private MergeChange.Merge merge(int number, long endOffset) {
    ShardMetadata shard = cluster.shard(number);
    return new MergeChange.Merge(
        number, shard.leader(), shard.epoch(), shard.version(), shard.epoch(), endOffset);
  }

  private int ownerOf(String key) {
    return cluster.metadata.shards().values().stream()
        .filter(shard -> cluster.metadata.keysOf(shard).contains(key(key)))
        .map(ShardMetadata::shard)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void theNeighbourOnTheLeftGetsTheKeysInItsNextEpoch() {
    long epoch = cluster.shard(0).epoch();
    plan(1, 0);
    cluster.apply(merge(1, 100));
    assertThat(cluster.metadata.shards()).doesNotContainKey(1);
    assertThat(ownerOf("k")).isZero();
    assertThat(cluster.shard(0).epoch()).isEqualTo(epoch + 1);
    assertThat(new ShardLineage(cluster.metadata).keysAt(0, epoch, false).contains(key("k")))
        .isFalse();
  }

  @Test
  void theNeighbourOnTheRightGetsTheKeysToo() {
    plan(0, 1);
    cluster.apply(merge(0, 7));
    assertThat(ownerOf("a")).isEqualTo(1);
    assertThat(cluster.shard(1).start()).isEqualTo(Key.EMPTY);
  }

  @Test
  void noOtherShardGetsTheNumber() {
    plan(2, 1);
    cluster.apply(merge(2, 7));
    assertThat(cluster.metadata.isMerged(2)).isTrue();
    cluster.refuse(new ReplicaChange.CreateShard(2, key("x"), List.of(1), 0), Refusal.INVALID);
    cluster.apply(new SplitChange.PlanSplit(1, key("x")));
    ShardMetadata shard = cluster.shard(1);
    cluster.apply(
        new SplitChange.Split(
            1, shard.leader(), shard.epoch(), shard.version(), shard.epoch(), 9, 0));
    assertThat(cluster.metadata.shards()).containsOnlyKeys(0, 1, 3);
  }

  /**
   * A merge plan becomes invalid if the versions of keys would decrease, or if the shard that was
   * to receive the keys is gone.
   */
  @Test
  void aPlanThatNoLongerFitsIsTakenBack() {
    plan(1, 0);
    cluster.apply(merge(1, 101));
    assertThat(cluster.shard(1).keys().mergePlan()).isNull();
    cluster.refuse(merge(1, 7), Refusal.INVALID);
    plan(2, 1);
    plan(1, 0);
    cluster.apply(merge(1, 7));
    cluster.apply(merge(2, 7));
    assertThat(cluster.shard(2).keys().mergePlan()).isNull();
    cluster.refuse(new MergeChange.PlanMerge(2, new MergePlan(1, 1, 1, 100)), Refusal.INVALID);
  }

  @Test
  void theNeighbourGetsOneCopyInAnEpoch() {
    MergeChange.PlanMerge first = planOf(1, 0);
    cluster.apply(first);
    cluster.refuse(first, Refusal.CHANGE_PENDING);
    cluster.apply(new MergeChange.PlanMerge(1, null));
    cluster.refuse(first, Refusal.STALE_EPOCH);

    plan(1, 0);
    cluster.apply(new IsrChange.Transfer(0, cluster.shard(0).epoch(), 3)); // drops the copy
    cluster.apply(merge(1, 7));
    assertThat(cluster.shard(1).keys().mergePlan()).isNull();
  }

  @Test
  void keysDoNotGoToTooFewReplicas() {
    plan(1, 0);
    ShardMetadata heir = cluster.shard(0);
    ProcessId leader = MetadataFixture.node(cluster.metadata, heir.leader()).process();
    cluster.apply(
        new IsrChange.AlterIsr(0, heir.leader(), heir.epoch(), heir.version(), List.of(leader)));
    cluster.apply(merge(1, 7));
    assertThat(cluster.shard(1).keys().mergePlan()).isNull();
  }

  @Test
  void onlyTheLeaderMergesAndOnlyAsPlanned() {
    cluster.refuse(merge(1, 7), Refusal.INVALID);
    plan(1, 0);
    MergeChange.Merge late = merge(1, 7);
    cluster.apply(new SplitChange.PlanSplit(1, key("k")));
    cluster.refuse(late, Refusal.STALE_VERSION);
    cluster.refuse(merge(1, 7), Refusal.INVALID);
    cluster.refuse(planOf(1, 0), Refusal.CHANGE_PENDING);
    cluster.apply(new SplitChange.PlanSplit(1, null));
    plan(1, 0);
    late = merge(1, 7);
    cluster.apply(new IsrChange.Transfer(1, cluster.shard(1).epoch(), 3));
    cluster.refuse(late, Refusal.STALE_EPOCH);
  }

  /** A shard gives keys away, gets them back, and gives them away again. */
  @Test
  void theKeysOfEachTimeAreKnown() {
    long[] epochs = new long[3];
    for (int turn = 0; turn < 2; turn++) {
      int number = cluster.metadata.nextNumber();
      long end = 10 + 20L * turn;
      epochs[turn] = cluster.shard(0).epoch();
      cluster.apply(new SplitChange.PlanSplit(0, key("c")));
      ShardMetadata old = cluster.shard(0);
      cluster.apply(
          new SplitChange.Split(0, old.leader(), old.epoch(), old.version(), old.epoch(), end, 0));
      plan(number, 0);
      cluster.apply(merge(number, end + 5));
      epochs[turn + 1] = cluster.shard(0).epoch();
    }
    assertThat(hasD(epochs[0])).isTrue();
    assertThat(hasD(epochs[0] + 1)).isFalse();
    assertThat(hasD(epochs[1])).isTrue();
    assertThat(hasD(epochs[1] + 1)).isFalse();
    assertThat(hasD(epochs[2])).isTrue();
  }

  private boolean hasD(long epoch) {
    return new ShardLineage(cluster.metadata).keysAt(0, epoch, false).contains(key("d"));
  }
}
