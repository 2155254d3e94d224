package io.cairn.replication.core.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardKeys.Origin;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.RecoveredState;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.TestMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Node 1 leads the shards 0 and 1. The log of each has one record, which its store lacks yet. */
class ReplicaReconcilerTest {
  private static final ProcessId SELF = TestMetadata.process(1);
  private static final ProcessId OTHER = TestMetadata.process(2);
  private static final long LATE = ReplicaReconciler.SPLIT_PATIENCE_NANOS;

  private final Node node = new Node();
  private final ReplicaReconciler reconciler = new ReplicaReconciler(SELF, node);

  @BeforeEach
  void lead() {
    node.hold(0);
    node.hold(1);
    assertThat(agree(1, led(0, 1, null), led(1, 1, null)))
        .containsExactly("route 1", "tell 0 of 1", "tell 1 of 1", "done");
    node.work();
    node.replicas.keySet().forEach(shard -> node.step(shard, new Input.LogDurable(0, 2, 0)));
  }

  @Test
  void aSplitCopiesThenRoutesThenTellsTheParentAndLastTheNewShard() {
    assertThat(agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0)))).isEmpty();
    apply(0);
    assertThat(advance(0)).containsExactly("split 2");
    assertThat(opened(2)).containsExactly("route 2", "tell 0 of 2", "tell 1 of 2");
    assertThat(advance(0)).isEmpty();
    node.work();
    assertThat(advance(0)).containsExactly("tell 2 of 2", "done");
  }

  /** A follower may never hear it from the old leader, whose epoch the split has ended. */
  @Test
  void aSplitTellsAParentThatItsWholeLogIsCommitted() {
    ShardMetadata alone = led(1, 2, null);
    ShardMetadata withOther =
        new ShardMetadata(
            1,
            alone.keys(),
            List.of(1, 2),
            null,
            1,
            2,
            List.of(SELF.member(), OTHER.member()),
            0,
            0,
            1,
            2);
    agree(2, led(0, 1, null), withOther);
    node.work();
    node.step(1, new Input.LogDurable(0, 4, 0));
    assertThat(agree(3, led(0, 1, null), led(1, 3, null), led(2, 3, new Origin(1, 2, 4, 0))))
        .containsExactly("Committed 1");
    node.work();
    node.step(1, new Input.Applied(4));
    assertThat(advance(0)).containsExactly("split 2");
  }

  @Test
  void aParentWhoseStoreIsFullHoldsUpNoOtherShard() {
    agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0)));
    assertThat(advance(LATE - 1)).isEmpty();
    assertThat(advance(LATE)).containsExactly("route 2", "tell 1 of 2");
    assertThat(agree(3, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0))))
        .containsExactly("route 3", "tell 1 of 3");

    apply(1);
    assertThat(agree(4, led(0, 2, null), led(1, 2, null), led(2, 2, endOf(0)), led(3, 2, endOf(1))))
        .containsExactly("split 3");
    assertThat(opened(3)).containsExactly("route 4", "tell 1 of 4");
    node.work();
    assertThat(advance(0)).containsExactly("tell 3 of 4");

    apply(0);
    assertThat(advance(0)).containsExactly("split 2");
    assertThat(opened(2)).containsExactly("tell 0 of 4");
    node.work();
    assertThat(advance(0)).containsExactly("tell 2 of 4", "done");
  }

  @Test
  void anEmptyReplicaWithTheNewShardsNumberIsNotTakenForItsData() {
    node.hold(2);
    apply(0);
    assertThat(agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0))))
        .containsExactly("split 2");
  }

  @Test
  void aSplitThatFailsIsBegunAgainBeforeTheParentHearsOfIt() {
    apply(0);
    agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0)));
    reconciler.onJobEnded(2);
    assertThat(advance(LATE)).containsExactly("split 2", "route 2", "tell 1 of 2");
  }

  /** A parent that heard of the split would drop the only copy of the new shard's keys. */
  @Test
  void theOnlyCopyIsSplitOnceItsDamagedFilesAreMended() {
    apply(0);
    Replica mended = node.replicas.remove(0);
    reconciler.maybeSuspend(0);
    agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0)));

    assertThat(reconciler.waits()).containsExactly(new ReplicaReconciler.Wait(2, 0, true));

    node.replicas.put(0, mended);
    reconciler.resume(0);
    assertThat(advance(0)).doesNotContain("tell 0 of 2");
    assertThat(reconciler.canMake(led(2, 2, endOf(0)))).isTrue();
    reconciler.resume(2);

    assertThat(advance(0)).containsExactly("split 2");
    assertThat(reconciler.isAwaited(0)).isTrue();
    opened(2);
    assertThat(reconciler.isAwaited(0)).isFalse();
  }

  @Test
  void aNodeThatHasMissedTwoSplitsMakesBothShardsBeforeTheParentHearsOfThem() {
    ShardMetadata child = followed(2, new Origin(0, 1, 9, 0));
    ShardMetadata grandchild = followed(3, new Origin(2, 2, 20, 0));

    assertThat(agree(2, followed(0, null), led(1, 1, null), child, grandchild))
        .containsExactly("split 2", "split 3");
    assertThat(advance(LATE)).containsExactly("route 2", "tell 1 of 2");
    assertThat(opened(2)).isEmpty();
    assertThat(opened(3)).startsWith("tell 0 of 2");
  }

  @Test
  void aParentThatHasMovedAwayStaysUntilTheNewShardIsMade() {
    agree(2, elsewhere(0, null), led(1, 1, null), followed(2, new Origin(0, 1, 9, 0)));

    assertThat(advance(LATE)).doesNotContain("Withdraw 0");
    assertThat(opened(2)).contains("Withdraw 0");
  }

  /** The process that has repaired the parent may have ended before it noted the new shard. */
  @Test
  void anInSyncReplicaIsNotOpenedEmptyIfItsParentHasMovedOn() {
    Origin earlier = new Origin(0, 0, 0, 0);

    assertThat(agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, earlier)))
        .doesNotContain("open 2");
    assertThat(reconciler.suspended()).containsExactly(2);
  }

  /** No repair explains that: a copy that is longer has records of a later epoch. */
  @Test
  void aParentThatHasWrittenPastTheSplitInItsEpochStopsTheNode() {
    Origin earlier = new Origin(0, 1, 1, 0);

    assertThatThrownBy(() -> agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, earlier)))
        .isInstanceOf(Invariant.Violation.class)
        .hasMessageContaining("I13");
  }

  @Test
  void theParentContinuesIfTheNewShardMovesAwayBeforeItIsMade() {
    agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, endOf(0)));
    assertThat(agree(3, led(0, 2, null), led(1, 1, null), elsewhere(2, endOf(0))))
        .containsExactly("route 3", "tell 0 of 3", "tell 1 of 3", "tell 2 of 3", "done");
  }

  @Test
  void aShardThatMovesHereTakesNothingOfAParentThatHasHeardOfIt() {
    apply(0);
    agree(2, led(0, 2, null), led(1, 1, null), elsewhere(2, endOf(0)));
    assertThat(agree(3, led(0, 2, null), led(1, 1, null), followed(2, endOf(0))))
        .containsExactly("open 2", "route 3", "tell 0 of 3", "tell 1 of 3");
  }

  @Test
  void onlyANodeThatIsNotInSyncMayLackTheParentsLog() {
    Origin further = new Origin(0, 1, 9, 0);
    assertThatThrownBy(() -> agree(2, led(0, 2, null), led(1, 1, null), led(2, 2, further)))
        .isInstanceOf(Invariant.Violation.class)
        .hasMessageContaining("I13");
    assertThat(agree(3, led(0, 2, null), led(1, 1, null), followed(2, further)))
        .startsWith("split 2");
  }

  /** Its disk may be an old copy, and the leader may split before it has seen that. */
  @Test
  void aNodeThatHasRestartedUnseenMayLackTheParentsLog() {
    ShardMetadata part = led(2, 2, new Origin(0, 1, 9, 0));
    ShardMetadata unchecked =
        new ShardMetadata(2, part.keys(), List.of(1), null, 1, 2, part.isr(), 0, 0, 0, 1);
    assertThat(agree(2, led(0, 2, null), led(1, 1, null), unchecked)).startsWith("split 2");
  }

  @Test
  void aReplicaThatMustGoIsDeletedEvenIfItsShardComesBackMeanwhile() {
    assertThat(agree(2, led(0, 1, null), elsewhere(1, null))).endsWith("Withdraw 1");
    assertThat(agree(3, led(0, 1, null), followed(1, null))).doesNotContain("tell 1 of 3");
    node.work();
    assertThat(advance(0)).containsExactly("delete 1");
    node.replicas.remove(1);
    reconciler.onJobEnded(1);
    assertThat(advance(0)).containsExactly("open 1");
    assertThat(opened(1)).containsExactly("tell 1 of 3", "done");
  }

  @Test
  void theHeirHearsOfAMergeBeforeTheMergedShardWithdraws() {
    ClusterMetadata one = metadata(2, SELF, led(0, 2, null));
    reconciler.onMetadata(
        new ClusterMetadata(
            2,
            one.level(),
            one.settings(),
            one.nodes(),
            one.shards(),
            one.forgotten(),
            new FormerShards(2, List.of())),
        0);
    assertThat(advance(0)).containsExactly("route 2", "tell 0 of 2", "tell 1 of 2", "Withdraw 1");
    node.work();
    assertThat(advance(0)).containsExactly("delete 1");
  }

  @Test
  void nothingIsDeletedForMetadataThatNamesAnotherProcess() {
    ProcessId earlier = new ProcessId(1, SELF.storeId(), 7);
    reconciler.onMetadata(metadata(2, earlier, led(0, 1, null), elsewhere(1, null)), 0);
    assertThat(advance(0)).containsExactly("route 2", "tell 0 of 2", "tell 1 of 2", "done");
  }

  private List<String> agree(long version, ShardMetadata... shards) {
    reconciler.onMetadata(metadata(version, SELF, shards), 0);
    return advance(0);
  }

  private void apply(int shard) {
    node.step(shard, new Input.Applied(2));
  }

  private List<String> opened(int shard) {
    RecoveredState copied =
        new RecoveredState(
            2,
            2,
            0,
            List.of(new ReplicaLog.EpochStart(1, 0)),
            2,
            2,
            2,
            0,
            ShardClock.Mark.NONE,
            List.of());
    node.replicas.put(shard, new Replica(SELF, shard, ReplicaOptions.defaults(), copied));
    reconciler.onJobEnded(shard);
    return advance(0);
  }

  private List<String> advance(long nowNanos) {
    node.steps.clear();
    if (reconciler.advance(nowNanos)) {
      node.steps.add("done");
    }
    return List.copyOf(node.steps);
  }

  private static Origin endOf(int parent) {
    return new Origin(parent, 1, 2, 0);
  }

  private static ShardMetadata led(int shard, long epoch, @Nullable Origin origin) {
    return shard(shard, epoch, origin, SELF, List.of(1));
  }

  private static ShardMetadata followed(int shard, @Nullable Origin origin) {
    return shard(shard, 3, origin, OTHER, List.of(2, 1));
  }

  private static ShardMetadata elsewhere(int shard, @Nullable Origin origin) {
    return shard(shard, 3, origin, OTHER, List.of(2));
  }

  private static ShardMetadata shard(
      int shard, long epoch, @Nullable Origin origin, ProcessId leader, List<Integer> replicas) {
    Key start = shard == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) "_mft".charAt(shard)});
    return new ShardMetadata(
        shard,
        new ShardKeys(start, null, null, origin, 0),
        replicas,
        null,
        leader.nodeId(),
        epoch,
        List.of(leader.member()),
        0,
        0,
        1,
        epoch);
  }

  private static ClusterMetadata metadata(long version, ProcessId self, ShardMetadata... shards) {
    ClusterMetadata one = TestMetadata.of(version, 1, 2, List.of(self, OTHER), List.of(OTHER));
    TreeMap<Integer, ShardMetadata> all = new TreeMap<>();
    for (ShardMetadata shard : shards) {
      all.put(shard.shard(), shard);
    }
    return new ClusterMetadata(
        version, one.level(), one.settings(), one.nodes(), all, one.forgotten(), FormerShards.NONE);
  }

  /** Notes the steps that it is asked for. Its replicas get their inputs only at {@link #work}. */
  private static final class Node implements ReconcilerHost {
    final Map<Integer, Replica> replicas = new TreeMap<>();
    final List<String> steps = new ArrayList<>();
    private final List<Runnable> inputs = new ArrayList<>();

    void hold(int shard) {
      replicas.put(
          shard, new Replica(SELF, shard, ReplicaOptions.defaults(), RecoveredState.empty()));
    }

    void step(int shard, Input input) {
      Objects.requireNonNull(replicas.get(shard)).step(input, effect -> {});
    }

    void work() {
      inputs.forEach(Runnable::run);
      inputs.clear();
    }

    @Override
    public List<Integer> held() {
      return List.copyOf(replicas.keySet());
    }

    @Override
    public @Nullable ReplicaStatus statusOrNull(int shard) {
      Replica replica = replicas.get(shard);
      return replica == null ? null : replica.status();
    }

    @Override
    public boolean logEndsAt(Origin origin) {
      return Objects.requireNonNull(statusOrNull(origin.shard())).logEndOffset()
          == origin.endOffset();
    }

    @Override
    public boolean isStoreOpen(int shard) {
      return true;
    }

    @Override
    public void route(ClusterMetadata metadata) {
      steps.add("route " + metadata.version());
    }

    @Override
    public void tell(int shard, ClusterMetadata metadata) {
      steps.add("tell " + shard + " of " + metadata.version());
      if (replicas.containsKey(shard)) {
        inputs.add(() -> step(shard, new Input.MetadataChanged(metadata, 0, 0, 0)));
      }
    }

    @Override
    public void report(int shard, Input input) {
      steps.add(input.getClass().getSimpleName() + " " + shard);
      inputs.add(() -> step(shard, input));
    }

    @Override
    public void open(int shard) {
      steps.add("open " + shard);
    }

    @Override
    public void split(int shard, Origin origin) {
      steps.add("split " + shard);
    }

    @Override
    public void delete(int shard) {
      steps.add("delete " + shard);
    }
  }
}
