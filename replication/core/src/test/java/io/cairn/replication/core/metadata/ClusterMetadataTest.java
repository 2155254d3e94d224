package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.MetadataFixture.SHARD;
import static io.cairn.replication.core.metadata.MetadataFixture.disk;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ReplicaChange.CancelAdd;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShards;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The changes of a cluster's metadata, one after the other. */
class ClusterMetadataTest {
  private static final Key M = Key.of(new byte[] {'m'});
  private final MetadataFixture cluster = MetadataFixture.ofNodesWithShard(4);

  @Test
  void aNewShardIsInSyncEverywhere() {
    assertThat(cluster.shard().leader()).isEqualTo(1);
    assertThat(cluster.shard().epoch()).isEqualTo(1);
    assertThat(cluster.isr()).containsExactly(1, 2, 3);
    cluster.refuse(new CreateShard(SHARD, List.of(1), 0), Refusal.INVALID);
    cluster.refuse(new CreateShard(1, M, List.of(1, 1), 0), Refusal.INVALID);
    cluster.refuse(new CreateShard(1, M, List.of(9), 0), Refusal.UNKNOWN_NODE);
  }

  @Test
  void aShardThatHasALogAlreadyContinuesItsEpochsAndOthersCatchUp() {
    cluster.apply(new CreateShard(1, M, List.of(4, 1), 17));
    ShardMetadata grown = cluster.shard(1);
    assertThat(grown.epoch()).isEqualTo(18);
    assertThat(grown.isr()).containsExactly(new IsrMember(4, disk(4)));
  }

  /** A client that knows only some of the shards would look for keys in the wrong ones. */
  @Test
  void theShardsOfAClusterBeginTogetherAndOnce() {
    MetadataFixture fresh = MetadataFixture.ofNodes(2);
    CreateShard first = new CreateShard(0, List.of(1, 2), 0);
    fresh.refuse(
        new CreateShards(List.of(first, new CreateShard(2, M, List.of(1), 0))), Refusal.INVALID);
    fresh.refuse(
        new CreateShards(List.of(first, new CreateShard(1, M, List.of(9), 0))),
        Refusal.UNKNOWN_NODE);
    assertThat(fresh.metadata.shards()).isEmpty();

    CreateShards all = new CreateShards(List.of(first, new CreateShard(1, M, List.of(2, 1), 0)));
    fresh.apply(all);

    assertThat(fresh.metadata.shards()).hasSize(2);
    assertThat(fresh.shard(1).leader()).isEqualTo(2);
    fresh.refuse(all, Refusal.INVALID);
  }

  @Test
  void theLongestKnownLogLeadsNext() {
    cluster.fail(1, new LogEnd(SHARD, 2, 1, 90), new LogEnd(SHARD, 3, 1, 95));
    assertThat(cluster.shard().leader()).isEqualTo(3);
    assertThat(cluster.shard().epoch()).isEqualTo(2);
    assertThat(cluster.isr()).containsExactly(1, 2, 3);
    assertThat(cluster.shard().version()).isEqualTo(2);
  }

  @Test
  void aNewerEpochCountsMoreThanALongerLog() {
    cluster.fail(1, new LogEnd(SHARD, 2, 1, 900), new LogEnd(SHARD, 3, 2, 1));
    assertThat(cluster.shard().leader()).isEqualTo(3);
  }

  @Test
  void whoIsOutOfSyncIsNotElected() {
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.fail(1, new LogEnd(SHARD, 3, 9, 900));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    cluster.fail(2);
    assertThat(cluster.shard().hasLeader()).isFalse();
    assertThat(cluster.shard().epoch()).isEqualTo(2);
    assertThat(cluster.isr()).containsExactly(1, 2);
    cluster.ready(1);
    cluster.ready(2);
    assertThat(cluster.shard().leader()).isEqualTo(1);
    assertThat(cluster.shard().epoch()).isEqualTo(3);
  }

  /**
   * The first replica that comes back may have an old copy of its disk. Only a comparison with
   * another replica's log shows that.
   */
  @Test
  void afterAPowerCutOfAllTheLongestLogOfSeveralLeads() {
    powerCutOfAll();
    cluster.ready(2, new LogEnd(SHARD, 2, 1, 40));
    assertThat(cluster.shard().hasLeader()).isFalse();
    cluster.ready(3, new LogEnd(SHARD, 2, 1, 40), new LogEnd(SHARD, 3, 1, 95));
    assertThat(cluster.shard().leader()).isEqualTo(3);
    assertThat(cluster.isr()).containsExactly(1, 2, 3);
  }

  /** The controller leaves out the log end of a node that it suspects of having failed. */
  @Test
  void afterAPowerCutOfAllNobodyLeadsBeforeTheLogsCanBeCompared() {
    powerCutOfAll();
    LogEnd longer = new LogEnd(SHARD, 2, 1, 95);
    LogEnd shorter = new LogEnd(SHARD, 3, 1, 40);
    cluster.ready(2, longer);
    cluster.ready(3, shorter);
    assertThat(cluster.shard().hasLeader()).isFalse();
    cluster.apply(new IsrChange.Elect(SHARD, cluster.shard().epoch(), List.of(longer, shorter)));
    assertThat(cluster.shard().leader()).isEqualTo(2);
  }

  @Test
  void whoHasRestartedLeadsOnlyOnceALeaderHasSeenItsLog() {
    cluster.start(2, 2, 2);
    cluster.refuse(new Transfer(SHARD, 1, 2), Refusal.NOT_IN_SYNC);
    cluster.fail(3);
    cluster.fail(1);
    assertThat(cluster.shard().hasLeader()).isFalse();
    cluster.ready(1);
    assertThat(cluster.shard().leader()).isEqualTo(1);
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.fail(1);
    assertThat(cluster.shard().leader()).isEqualTo(2);
  }

  @Test
  void whenOthersDoNotComeBackOneCanBeElectedAlone() {
    powerCutOfAll();
    cluster.ready(2);
    long epoch = cluster.shard().epoch();
    cluster.refuse(new IsrChange.Elect(SHARD, epoch + 1, List.of()), Refusal.STALE_EPOCH);
    cluster.apply(new IsrChange.Elect(SHARD, epoch, List.of()));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    cluster.refuse(new IsrChange.Elect(SHARD, epoch + 1, List.of()), Refusal.STALE_EPOCH);
  }

  private void powerCutOfAll() {
    cluster.apply(cluster.register(1, 1, 2));
    cluster.apply(cluster.register(2, 2, 2));
    cluster.apply(cluster.register(3, 3, 2));
    assertThat(cluster.shard().hasLeader()).isFalse();
    assertThat(cluster.isr()).containsExactly(1, 2, 3);
  }

  /** Node 2 has left because of its own damage, while the resignation was under way. */
  @Test
  void aLeaderThatResignsStaysInSyncWhileNoCheckedReplicaWouldRemain() {
    cluster.metadata = MetadataFixture.atNewestLevel().metadata;
    cluster.restart(3);
    cluster.apply(leaving(2));

    cluster.apply(new IsrChange.Resign(SHARD, 1, 1));
    assertThat(cluster.shard().leader()).isEqualTo(3);
    assertThat(cluster.isr()).containsExactly(1, 3);
    cluster.refuse(leaving(1), Refusal.TOO_FEW_IN_SYNC);

    cluster.apply(cluster.alterIsr(3)); // the new leader has opened its log
    assertThat(cluster.isr()).containsExactly(3);
  }

  @Test
  void aLeaderCannotResignInFavourOfStoppedReplicas() {
    cluster.metadata = MetadataFixture.atNewestLevel().metadata;
    cluster.fail(2);
    cluster.fail(3);
    cluster.refuse(new IsrChange.Resign(SHARD, 1, 1), Refusal.TOO_FEW_IN_SYNC);

    cluster.ready(3);
    cluster.apply(new IsrChange.Resign(SHARD, 1, 1));
    assertThat(cluster.isr()).containsExactly(2, 3);
  }

  @Test
  void theLastCheckedReplicaIsNotRemoved() {
    cluster.metadata = MetadataFixture.atNewestLevel().metadata;
    cluster.restart(2);
    cluster.restart(3);
    cluster.refuse(new ReplicaChange.RemoveReplica(SHARD, 1), Refusal.TOO_FEW_IN_SYNC);

    cluster.apply(cluster.alterIsr(1, 2, 3));
    cluster.apply(new ReplicaChange.RemoveReplica(SHARD, 1));
  }

  /** The proposal of a damaged follower, which has seen nobody's log. */
  private IsrChange.AlterIsr leaving(int nodeId) {
    ShardMetadata shard = cluster.shard();
    List<ProcessId> others =
        shard.isr().stream()
            .filter(member -> member.nodeId() != nodeId)
            .map(m -> new ProcessId(m.nodeId(), m.storeId(), IsrChange.AlterIsr.NOT_SEEN))
            .toList();
    return new IsrChange.AlterIsr(SHARD, shard.leader(), shard.epoch(), shard.version(), others);
  }

  @Test
  void aLeaderThatLacksSomethingLeavesTheIsr() {
    cluster.refuse(new IsrChange.Resign(SHARD, 2, 1), Refusal.STALE_EPOCH);
    cluster.apply(new IsrChange.Resign(SHARD, 1, 1));
    assertThat(cluster.shard().hasLeader()).isFalse();
    assertThat(cluster.isr()).containsExactly(2, 3);
    cluster.apply(new IsrChange.Elect(SHARD, 1, List.of(new LogEnd(SHARD, 3, 1, 5))));
    assertThat(cluster.shard().leader()).isEqualTo(3);
    cluster.apply(cluster.alterIsr(3));
    cluster.refuse(new IsrChange.Resign(SHARD, 3, 2), Refusal.TOO_FEW_IN_SYNC);
  }

  @Test
  void aRestartThatNobodyNoticedEndsTheEpoch() {
    AlterIsr proposal = cluster.alterIsr(1, 2);
    cluster.apply(cluster.register(1, 1, 2));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    assertThat(cluster.shard().epoch()).isEqualTo(2);
    cluster.refuse(proposal, Refusal.STALE_EPOCH);
  }

  @Test
  void theOnlyReplicaLeadsInANewEpochAfterARestart() {
    cluster.apply(new CreateShard(1, M, List.of(4), 0));
    cluster.start(4, 4, 2);
    assertThat(cluster.shard(1).leader()).isEqualTo(4);
    assertThat(cluster.shard(1).epoch()).isEqualTo(2);
  }

  @Test
  void anIsrChangeIsACompareAndSet() {
    AlterIsr shrink = cluster.alterIsr(1, 2);
    AlterIsr other = cluster.alterIsr(1, 3);
    cluster.apply(shrink);
    cluster.refuse(other, Refusal.STALE_VERSION);
    cluster.refuse(shrink, Refusal.STALE_VERSION);
    cluster.refuse(cluster.alterIsr(2, 3), Refusal.INVALID);
    cluster.refuse(cluster.alterIsr(1, 1), Refusal.INVALID);
    cluster.refuse(cluster.alterIsr(1, 4), Refusal.NOT_A_REPLICA);
  }

  @Test
  void aProcessThatHasRestartedDoesNotEnterByItsOldIncarnation() {
    cluster.apply(cluster.alterIsr(1, 2));
    AlterIsr expand = cluster.alterIsr(1, 2, 3);
    cluster.start(3, 3, 2);
    cluster.refuse(expand, Refusal.STALE_INCARNATION);
    cluster.apply(cluster.alterIsr(1, 2, 3));
    assertThat(cluster.isr()).containsExactly(1, 2, 3);
  }

  @Test
  void whoIsTakenToHaveFailedDoesNotEnter() {
    cluster.apply(cluster.alterIsr(1, 2));
    AlterIsr expand = cluster.alterIsr(1, 2, 3);
    cluster.fail(3);
    cluster.refuse(expand, Refusal.NOT_ALIVE);
    assertThat(cluster.isr()).containsExactly(1, 2);
  }

  @Test
  void aWipedNodeIsNotElectedUntilItsDiskComesBack() {
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.fail(2);
    cluster.fail(1);
    cluster.start(1, 91, 1);
    assertThat(cluster.shard().hasLeader()).isFalse();
    cluster.start(1, 1, 2);
    cluster.apply(new IsrChange.Elect(SHARD, cluster.shard().epoch(), List.of()));
    assertThat(cluster.shard().leader()).isEqualTo(1);
  }

  @Test
  void anotherDiskEntersAsAnotherMember() {
    cluster.start(3, 93, 1);
    AlterIsr withNewDisk = cluster.alterIsr(1, 2, 3);
    cluster.apply(withNewDisk);
    assertThat(cluster.shard().memberOrNull(3)).isEqualTo(new IsrMember(3, disk(93)));
  }

  @Test
  void lateRegistrationsAreRefused() {
    NodeChange.Register late = cluster.register(3, 3, 2);
    cluster.start(3, 93, 1);
    cluster.refuse(late, Refusal.STALE_VERSION);
    NodeChange.Register ofACopy = cluster.register(3, 93, 6);
    cluster.start(3, 93, 5);
    cluster.refuse(ofACopy, Refusal.STALE_VERSION);
    cluster.refuse(
        new NodeChange.Ready(new ProcessId(3, disk(93), 1), List.of()), Refusal.STALE_INCARNATION);
    cluster.refuse(
        new NodeChange.Failed(new ProcessId(3, disk(93), 1), List.of()), Refusal.STALE_INCARNATION);
  }

  @Test
  void aNodeThatRunsKeepsItsPlace() {
    NodeChange.Register elsewhere =
        new NodeChange.Register(
            new ProcessId(3, disk(3), 2),
            List.of("copy:7401"),
            cluster.metadata.version(),
            Release.UNKNOWN);
    cluster.refuse(elsewhere, Refusal.NODE_RUNS);
    cluster.fail(3);
    cluster.apply(elsewhere);
  }

  @Test
  void aRegistrationSentAgainChangesNothing() {
    NodeChange.Register register = cluster.register(3, 3, 2);
    cluster.apply(register);
    cluster.ready(3);
    ClusterMetadata before = cluster.metadata;
    cluster.apply(register);
    assertThat(cluster.metadata).isSameAs(before);
  }

  @Test
  void leadershipIsTransferredWithinTheIsr() {
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.refuse(new Transfer(SHARD, 1, 3), Refusal.NOT_IN_SYNC);
    cluster.refuse(new Transfer(SHARD, 7, 2), Refusal.STALE_EPOCH);
    cluster.apply(new Transfer(SHARD, 1, 2));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    assertThat(cluster.shard().epoch()).isEqualTo(2);
    cluster.fail(1);
    cluster.refuse(new Transfer(SHARD, 2, 1), Refusal.NOT_ALIVE);
  }

  @Test
  void aLeaderIsForcedOnlyWhenNoOtherCanBeHad() {
    cluster.apply(cluster.alterIsr(1));
    cluster.refuse(new ForceLeader(SHARD, 1, 2), Refusal.NEEDLESS_DATA_LOSS);
    cluster.fail(1);
    cluster.refuse(new ForceLeader(SHARD, 1, 4), Refusal.NOT_A_REPLICA);
    cluster.apply(new ForceLeader(SHARD, 1, 2));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    assertThat(cluster.isr()).containsExactly(2);
    assertThat(cluster.shard().forcedEpoch()).isEqualTo(2);
  }

  @Test
  void aReplicaIsReplacedOnceTheNewOneIsInSync() {
    cluster.apply(new AddReplica(SHARD, 4, 1));
    cluster.refuse(new AddReplica(SHARD, 4, 2), Refusal.CHANGE_PENDING);
    cluster.refuse(new RemoveReplica(SHARD, 3), Refusal.CHANGE_PENDING);
    assertThat(cluster.shard().replicas()).containsExactly(1, 2, 3);
    cluster.apply(cluster.alterIsr(1, 2, 3, 4));
    assertThat(cluster.shard().replicas()).containsExactly(2, 3, 4);
    assertThat(cluster.isr()).containsExactly(2, 3, 4);
    assertThat(cluster.shard().leader()).isEqualTo(2);
    assertThat(cluster.shard().epoch()).isEqualTo(2);
    cluster.refuse(new CancelAdd(SHARD), Refusal.NO_CHANGE_PENDING);
    cluster.fail(1);
    cluster.apply(new NodeChange.Remove(1));
    assertThat(cluster.metadata.nodes()).containsOnlyKeys(2, 3, 4);
  }

  /**
   * The new replica would be the only copy, and could lose its disk before the replacement is
   * agreed.
   */
  @Test
  void oneOfTheLastInSyncIsNotReplaced() {
    cluster.apply(cluster.alterIsr(1));
    cluster.apply(new AddReplica(SHARD, 4, 1));
    cluster.refuse(cluster.alterIsr(1, 4), Refusal.TOO_FEW_IN_SYNC);
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.apply(cluster.alterIsr(1, 2, 4));
    assertThat(cluster.isr()).containsExactly(2, 4);
    assertThat(cluster.shard().replicas()).containsExactly(2, 3, 4);
  }

  @Test
  void aReplicaThatIsNotInSyncIsReplacedWhoeverElseIs() {
    cluster.apply(cluster.alterIsr(1));
    cluster.apply(new AddReplica(SHARD, 4, 2));
    cluster.apply(cluster.alterIsr(1, 4));
    assertThat(cluster.isr()).containsExactly(1, 4);
    assertThat(cluster.shard().replicas()).containsExactly(1, 3, 4);
  }

  @Test
  void copyingCanBeGivenUp() {
    cluster.apply(new AddReplica(SHARD, 4, NodeMetadata.NONE));
    AlterIsr promotion = cluster.alterIsr(1, 2, 3, 4);
    cluster.apply(new CancelAdd(SHARD));
    cluster.refuse(promotion, Refusal.STALE_VERSION);
    assertThat(cluster.shard().replicas()).containsExactly(1, 2, 3);
  }

  @Test
  void aReplicaIsRemovedOnlyWhileEnoughOthersAreInSync() {
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.refuse(new RemoveReplica(SHARD, 2), Refusal.TOO_FEW_IN_SYNC);
    cluster.apply(new RemoveReplica(SHARD, 3));
    assertThat(cluster.shard().replicas()).containsExactly(1, 2);
    cluster.apply(new RemoveReplica(SHARD, 1));
    assertThat(cluster.shard().leader()).isEqualTo(2);
    cluster.refuse(new RemoveReplica(SHARD, 2), Refusal.TOO_FEW_IN_SYNC);
  }

  @Test
  void aNodeThatIsNeededIsNotRemoved() {
    cluster.refuse(new NodeChange.Remove(4), Refusal.NODE_IN_USE);
    cluster.fail(4);
    cluster.apply(new NodeChange.Remove(4));
    assertThat(cluster.metadata.forgotten()).containsExactly(4);
    cluster.fail(3);
    cluster.refuse(new NodeChange.Remove(3), Refusal.NODE_IN_USE);
    cluster.refuse(new NodeChange.Remove(9), Refusal.UNKNOWN_NODE);
  }

  @Test
  void aNodeIsForgottenUntilItComesBack() {
    cluster.fail(4);
    cluster.apply(new NodeChange.Remove(4));
    cluster.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    cluster.apply(cluster.alterIsr(1, 2));
    cluster.fail(2);
    assertThat(cluster.metadata.forgotten()).containsExactly(4);
    cluster.apply(cluster.register(4, 44, 1));
    assertThat(cluster.metadata.forgotten()).isEmpty();
  }

  @Test
  void strongWritesNeedAMajorityUnlessToldOtherwise() {
    assertThat(cluster.metadata.minInsyncReplicas(3)).isEqualTo(2);
    assertThat(cluster.metadata.minInsyncReplicas(5)).isEqualTo(3);
    cluster.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 3));
    assertThat(cluster.metadata.minInsyncReplicas(2)).isEqualTo(2);
    assertThat(cluster.metadata.minInsyncReplicas(5)).isEqualTo(3);
    cluster.refuse(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, -1), Refusal.INVALID);
  }
}
