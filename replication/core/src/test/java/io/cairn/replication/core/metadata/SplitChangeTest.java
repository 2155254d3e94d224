package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.Utf8.key;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SplitChangeTest {
  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(3);

  private static SplitChange.PlanSplit plan(int shard, @Nullable String at) {
    return new SplitChange.PlanSplit(shard, at == null ? null : key(at));
  }

  /** The proposal of the present leader of shard 0. */
  private SplitChange.Split split(long endOffset) {
    ShardMetadata shard = cluster.shard();
    return new SplitChange.Split(
        0, shard.leader(), shard.epoch(), shard.version(), shard.epoch(), endOffset, 7);
  }

  @Test
  void bothPartsContinueInTheNextEpochWithTheSameReplicas() {
    cluster.apply(plan(0, "m"));
    long epoch = cluster.shard().epoch();
    cluster.apply(split(100));
    ShardMetadata old = cluster.shard();
    ShardMetadata other = cluster.shard(1);
    assertThat(old.epoch()).isEqualTo(epoch + 1).isEqualTo(other.epoch());
    assertThat(old.leader()).isEqualTo(other.leader());
    assertThat(old.isr()).isEqualTo(other.isr());
    assertThat(old.keys().splitAt()).isNull();
    assertThat(other.keys())
        .isEqualTo(new ShardKeys(key("m"), null, null, new ShardKeys.Origin(0, epoch, 100, 7), 0));
    assertThat(cluster.metadata.keysOf(old).contains(key("lz"))).isTrue();
    assertThat(cluster.metadata.keysOf(old).contains(key("m"))).isFalse();
  }

  @Test
  void aPlanNeedsAKeyInsideOfTheShard() {
    cluster.refuse(plan(0, ""), Refusal.INVALID);
    cluster.apply(plan(0, "m"));
    cluster.apply(split(100));
    cluster.refuse(plan(0, "m"), Refusal.INVALID);
    cluster.refuse(plan(0, "x"), Refusal.INVALID);
    cluster.refuse(plan(1, "m"), Refusal.INVALID);
    cluster.apply(plan(1, "x"));
  }

  @Test
  void onlyTheLeaderDividesAndOnlyAsPlanned() {
    cluster.refuse(split(100), Refusal.INVALID);
    cluster.apply(plan(0, "m"));
    SplitChange.Split late = split(100);
    cluster.apply(plan(0, null));
    cluster.refuse(late, Refusal.STALE_VERSION);
    cluster.refuse(split(100), Refusal.INVALID);
    cluster.apply(plan(0, "n"));
    late = split(100);
    cluster.apply(new IsrChange.Transfer(0, cluster.shard().epoch(), 2));
    cluster.refuse(late, Refusal.STALE_EPOCH);
    cluster.apply(split(100));
    assertThat(cluster.shard(1).start()).isEqualTo(key("n"));
  }
}
