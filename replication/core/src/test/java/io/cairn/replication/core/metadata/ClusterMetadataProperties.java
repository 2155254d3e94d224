package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.feed.ShardLineage;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Applies random changes in any order: valid ones, stale ones, and ones that were made for older
 * metadata. After each, the metadata must follow from the history by the rules that this test
 * states.
 */
class ClusterMetadataProperties {
  private static final int CHANGES = 150;

  /** By shard and epoch. */
  private final Map<String, Integer> leaders = new HashMap<>();

  private int applied;

  @Property(tries = 300)
  void holdsWhateverComes(@ForAll long seed) {
    leaders.clear();
    applied = 0;
    Random random = new Random(seed);
    MetadataFixture cluster = MetadataFixture.ofNodesWithShard(5);
    cluster.apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {7}), List.of(2, 3), 4));
    List<MetadataChange> late = new ArrayList<>();
    // With few living nodes most changes are refused. Such a run continues for longer.
    for (int i = 0; i < CHANGES || (applied <= CHANGES / 10 && i < 100 * CHANGES); i++) {
      MetadataChange change = RandomChanges.next(random, cluster.metadata);
      if (random.nextInt(4) == 0) {
        late.add(change);
        change = late.get(random.nextInt(late.size()));
      }
      ClusterMetadata before = cluster.metadata;
      ChangeResult result = before.apply(change);
      assertThat(before.apply(change)).isEqualTo(result);
      if (result instanceof Applied done) {
        check(before, change, done.metadata());
        cluster.metadata = done.metadata();
      } else {
        assertThat(((Refused) result).sentence()).isNotBlank();
      }
    }
    assertThat(applied).isGreaterThan(CHANGES / 10);
  }

  private void check(ClusterMetadata before, MetadataChange change, ClusterMetadata after) {
    if (after.equals(before)) {
      assertThat(after).isSameAs(before);
      return;
    }
    applied++;
    assertThat(after.level()).isBetween(before.level(), before.level() + 1);
    if (after.level() > before.level()) {
      assertThat(after.nodes().values())
          .allMatch(node -> node.release().newestLevel() >= after.level());
    }
    assertThat(after.version()).isEqualTo(before.version() + 1);
    Set<Integer> gone = new HashSet<>(before.nodes().keySet());
    gone.removeAll(after.nodes().keySet());
    assertThat(after.forgotten()).containsAll(gone);
    checkKeys(before, change, after);
    for (ShardMetadata shard : after.shards().values()) {
      ShardMetadata old = before.shards().get(shard.shard());
      if (shard.hasLeader()) {
        String epoch = shard.shard() + "/" + shard.epoch();
        assertThat(leaders.computeIfAbsent(epoch, e -> shard.leader())).isEqualTo(shard.leader());
        assertThat(shard.memberOrNull(shard.leader())).isNotNull();
        assertThat(MetadataFixture.node(after, shard.leader()).alive()).isTrue();
      }
      assertThat(shard.isr()).isNotEmpty();
      assertThat(shard.replicas())
          .containsAll(shard.isr().stream().map(IsrMember::nodeId).toList());
      if (old != null) {
        checkSuccessor(after, change, old, shard);
        if (after.isSameFor(shard.shard(), before)) { // its replicas are not notified
          assertThat(shard).isEqualTo(old);
          assertThat(after.keysOf(shard).ranges()).isEqualTo(before.keysOf(old).ranges());
          assertThat(after.isChecked(shard)).isEqualTo(before.isChecked(old));
          assertThat(after.minInsyncReplicas(3)).isEqualTo(before.minInsyncReplicas(3));
        }
      }
    }
  }

  /** Each key has one shard, and only splits and merges move a key to another shard. */
  private static void checkKeys(
      ClusterMetadata before, MetadataChange change, ClusterMetadata after) {
    if (after.shards().keySet().equals(before.shards().keySet())) {
      assertThat(after.shardsByKey().stream().map(ShardMetadata::start).toList())
          .isEqualTo(before.shardsByKey().stream().map(ShardMetadata::start).toList());
      return;
    }
    assertThat(after.keyChanges()).isEqualTo(before.keyChanges() + 1);
    if (change instanceof MergeChange.Merge merge) {
      checkMerge(before, merge, after);
      return;
    }
    assertThat(change).isInstanceOf(SplitChange.Split.class);
    ShardLineage lineage = new ShardLineage(after);
    for (int first = 0; first < 256; first++) {
      Key key = Key.of(new byte[] {(byte) first});
      ShardMetadata owner = ownerOf(after, key);
      ShardMetadata old = ownerOf(before, key);
      if (owner.shard() != old.shard()) {
        assertThat(before.shards()).doesNotContainKey(owner.shard());
        assertThat(owner.keys().originOrThrow().shard()).isEqualTo(old.shard());
        assertThat(owner.isr()).isEqualTo(old.isr());
        long epoch = owner.keys().originOrThrow().epoch();
        assertThat(lineage.keysAt(old.shard(), epoch, false).contains(key)).isTrue();
        assertThat(lineage.keysAt(old.shard(), epoch, true).contains(key)).isFalse();
        assertThat(lineage.keysAt(old.shard(), epoch + 1, false).contains(key)).isFalse();
      }
    }
  }

  /** The receiving shard owns the merged keys from its next epoch on, and nothing else changes. */
  private static void checkMerge(
      ClusterMetadata before, MergeChange.Merge merge, ClusterMetadata after) {
    assertThat(after.isMerged(merge.shard())).isTrue();
    assertThat(after.nextNumber()).isEqualTo(before.nextNumber());
    MergedShard gone = after.former().mergedOrNull(merge.shard());
    assertThat(gone).isNotNull();
    ShardMetadata heir = before.shards().get(gone.into());
    assertThat(heir).isNotNull();
    assertThat(gone.sinceEpoch()).isEqualTo(heir.epoch() + 1);
    ShardLineage lineage = new ShardLineage(after);
    boolean waits = // the heir still waits for a leader after an earlier merge
        before.former().merged().stream()
            .anyMatch(each -> each.into() == heir.shard() && each.sinceEpoch() > heir.epoch());
    for (int first = 0; first < 256; first++) {
      Key key = Key.of(new byte[] {(byte) first});
      int old = ownerOf(before, key).shard();
      assertThat(ownerOf(after, key).shard()).isEqualTo(old == gone.shard() ? gone.into() : old);
      if (!waits) {
        assertThat(lineage.keysAt(gone.into(), heir.epoch(), false).contains(key))
            .isEqualTo(old == gone.into());
      }
      assertThat(lineage.keysAt(gone.into(), gone.sinceEpoch(), false).contains(key))
          .isEqualTo(old == gone.into() || old == gone.shard());
    }
  }

  private static ShardMetadata ownerOf(ClusterMetadata metadata, Key key) {
    List<ShardMetadata> owners =
        metadata.shards().values().stream()
            .filter(shard -> metadata.keysOf(shard).contains(key))
            .toList();
    assertThat(owners).hasSize(1);
    return owners.getFirst();
  }

  private static void checkSuccessor(
      ClusterMetadata after, MetadataChange change, ShardMetadata old, ShardMetadata shard) {
    assertThat(shard.epoch()).isBetween(old.epoch(), old.epoch() + 1);
    boolean forced = change instanceof IsrChange.ForceLeader;
    // All committed data is on each in-sync replica, and on each that the leader has proposed. So
    // only one of these may lead.
    if (shard.leader() != old.leader() && shard.hasLeader() && !forced) {
      boolean named =
          change instanceof IsrChange.AlterIsr alter
              && alter.isr().stream().anyMatch(entry -> entry.nodeId() == shard.leader());
      assertThat(old.isr().contains(shard.memberOrNull(shard.leader())) || named).isTrue();
    }
    // Only the shard's leader admits a node to the ISR, and only its current, living process.
    Set<IsrMember> entered = new HashSet<>(shard.isr());
    old.isr().forEach(entered::remove);
    if (!entered.isEmpty() && !forced) {
      IsrChange.AlterIsr alter = (IsrChange.AlterIsr) change;
      assertThat(alter.epoch()).isEqualTo(old.epoch());
      for (IsrMember member : entered) {
        NodeMetadata node = MetadataFixture.node(after, member.nodeId());
        assertThat(node.alive()).isTrue();
        assertThat(alter.isr())
            .contains(new ProcessId(node.nodeId(), node.storeId(), node.incarnation()));
      }
    }
    // At most one replica is added, removed or replaced; such changes never overlap.
    Set<Integer> came = new HashSet<>(shard.replicas());
    old.replicas().forEach(came::remove);
    Set<Integer> went = new HashSet<>(old.replicas());
    shard.replicas().forEach(went::remove);
    assertThat(came).hasSizeLessThan(2);
    assertThat(went).hasSizeLessThan(2);
    if (old.pending() != null && shard.pending() != null) {
      assertThat(shard.pending()).isEqualTo(old.pending());
      assertThat(shard.replicas()).isEqualTo(old.replicas());
    }
    // A failed or restarted node alone never shrinks an ISR.
    if (change instanceof NodeChange) {
      assertThat(shard.isr()).isEqualTo(old.isr());
    }
  }
}
