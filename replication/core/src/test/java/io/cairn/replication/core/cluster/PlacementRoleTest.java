package io.cairn.replication.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Healthy shards keep their leaders while clients still wait for others. */
class PlacementRoleTest {
  private static final int SECOND_TICKS = 20;
  private static final Release RELEASE = new Release("", 1, FeatureLevel.NEWEST);

  /** The calls a second that saturate a leader. */
  private static final long CAPACITY = 12_000;

  private int aside;
  private int crowded;
  private int stopped;
  private long capacity = CAPACITY;

  private PlacementRole role = new PlacementRole(Timeouts.of(SECOND_TICKS), true, line -> {});
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** Each of three nodes has led two quiet shards for a long time. */
  @BeforeEach
  void balance() {
    for (int node = 1; node <= 3; node++) {
      UUID disk = new UUID(0, node);
      apply(
          new NodeChange.Register(
              new ProcessId(node, disk, 1), List.of(), metadata.version(), RELEASE, "", false));
      apply(new NodeChange.Ready(new ProcessId(node, disk, 1), List.of()));
    }
    for (int shard = 0; shard < 6; shard++) {
      create(shard, 1 + shard % 3);
    }
    for (int node = 1; node <= 3; node++) {
      report(node, Map.of());
    }
    for (int second = 0; second < 30; second++) {
      assertThat(role.tick(SECOND_TICKS, metadata)).isEmpty();
    }
  }

  @Test
  void noLeaderMovesJustAfterANodeHasFailed() {
    apply(new NodeChange.Failed(new ProcessId(3, new UUID(0, 3), 1), List.of()));
    makeNodeOneBusy();
    assertThat(secondsUntilALeaderMoves()).isEqualTo(10);
  }

  @Test
  void norJustAfterAShardWasAdded() {
    create(6, 1);
    makeNodeOneBusy();
    assertThat(secondsUntilALeaderMoves()).isEqualTo(10);
  }

  /** The moves would even out differences that do not exist, and be undone once it is measured. */
  @Test
  void noDataMovesBeforeTheNewHalfOfASplitIsMeasured() {
    UUID spare = new UUID(0, 4);
    apply(
        new NodeChange.Register(
            new ProcessId(4, spare, 1), List.of(), metadata.version(), Release.UNKNOWN));
    apply(new NodeChange.Ready(new ProcessId(4, spare, 1), List.of()));
    report(4, Map.of());
    Placement.ShardUsage large = new Placement.ShardUsage(1L << 30, 0, null, 0, false, 0);
    for (int node = 1; node <= 3; node++) {
      report(node, Map.of(node - 1, large, node + 2, large));
    }
    create(6, 1);

    assertThat(role.tick(SECOND_TICKS, metadata)).isEmpty();

    report(1, Map.of(6, large));
    assertThat(role.tick(SECOND_TICKS, metadata))
        .singleElement()
        .isInstanceOf(ReplicaChange.AddReplica.class);
  }

  @Test
  void leadersGatherUnderLoadAndStayThroughPauses() {
    assertThat(movesIn(60, 6_000)).isEqualTo(4);
    assertThat(leaders()).hasSize(1);
    assertThat(movesIn(3_600, 0) + movesIn(600, 6_000)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {12_600, 18_000, 30_000, 90_000})
  void aLoadThatIsTooMuchForOneSpreadsThemUntilItFalls(int load) {
    movesIn(300, load);
    assertThat(leaders()).hasSize(3);
    assertThat(movesIn(7_200, load)).isZero();
    assertThat(movesIn(3_500, 3_000)).isZero();
    movesIn(200, 3_000);
    assertThat(leaders()).hasSize(1);
  }

  /** Half of a peak that strains three leaders is still too much for one. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPeakOfSpreadLeadersDoesNotRaiseTheLoadAtWhichTheyGather(boolean isNewController) {
    movesIn(60, 6_000);
    movesIn(300, 12_600);
    if (isNewController) {
      role.reset();
    }
    assertThat(movesIn(300, 39_000) + movesIn(3_700, 15_000)).isZero();
    movesIn(3_700, 6_000);
    assertThat(leaders()).hasSize(1);
  }

  @Test
  void anHourlyPeakMovesNoLeaderAfterTheFirst() {
    int[] moves =
        IntStream.range(0, 8).map(hour -> movesIn(300, 30_000) + movesIn(3_300, 3_000)).toArray();
    assertThat(moves).endsWith(0, 0, 0, 0, 0, 0, 0);
  }

  @Test
  void aNodeThatStandsAsideGetsNoLeader() {
    aside = 1;
    assertThat(movesIn(300, 6_000)).isEqualTo(4);
    assertThat(leaders()).hasSize(1).doesNotContain(1);
    movesIn(300, 30_000);
    assertThat(leaders()).containsOnly(2, 3);
  }

  @Test
  void aShortStrainMovesNothingButALastingOneMovesEvenTheShardsThatJustCame() {
    movesIn(50, 6_000);
    assertThat(movesIn(3, 30_000) + movesIn(10, 6_000)).isZero();
    assertThat(movesIn(20, 30_000)).isEqualTo(4);
  }

  @Test
  void leadersLeaveAMachineThatOthersKeepBusyAndTryAgainAfterAQuietHour() {
    movesIn(60, 6_000);
    crowded = leaders().iterator().next();
    movesIn(30, 6_000);
    assertThat(leaders()).hasSize(3);
    crowded = 0;
    assertThat(movesIn(7_200, 6_000) + movesIn(3_600, 0)).isZero();
    movesIn(60, 6_000);
    assertThat(leaders()).hasSize(1);
  }

  @Test
  void aFewExpensiveCallsSpreadThemTooUntilThereAreManyAgain() {
    movesIn(60, 6_000);
    capacity = 200;
    assertThat(movesIn(3, 300) + movesIn(10, 0)).isZero();
    movesIn(20, 300);
    assertThat(leaders()).hasSize(3);
    assertThat(movesIn(3_600, 300)).isZero();
    capacity = CAPACITY;
    movesIn(60, 6_000);
    assertThat(leaders()).hasSize(1);
  }

  @Test
  void withoutGatheringLeadersStaySpreadAndALostNodeIsStillReplaced() {
    role = new PlacementRole(Timeouts.of(SECOND_TICKS), false, line -> {});
    assertThat(movesIn(300, 6_000)).isZero();
    aNodeThatStandsAsideIsReplacedOnlyIfItFallsBehind(false);
  }

  @Test
  void leadersStayAtTheirSites() {
    role.onSite(1, true);
    assertThat(movesIn(300, 6_000)).isZero();
  }

  @Test
  void rareBurstsDoNotAddUp() {
    assertThat(IntStream.range(0, 5).map(burst -> movesIn(20, 6_000) + movesIn(3_600, 0)).sum())
        .isZero();
  }

  @Test
  void anOperatorsTransferStays() {
    movesIn(60, 6_000);
    apply(new IsrChange.Transfer(1, Objects.requireNonNull(metadata.shards().get(1)).epoch(), 3));
    assertThat(movesIn(600, 6_000)).isZero();
  }

  @Test
  void theSurvivorsOfTheOnlyLeaderGatherAgain() {
    movesIn(200, 6_000);
    apply(new NodeChange.Failed(new ProcessId(1, new UUID(0, 1), 1), List.of()));
    movesIn(30, 6_000);
    assertThat(leaders()).hasSize(1).isSubsetOf(2, 3);
  }

  @Test
  void leadersDoNotGatherWhileTheirGetsWaitForTheDisks() {
    movesIn(200, 0);
    assertThat(movesIn(600, 6_000, 1_200)).isZero();
    assertThat(leaders()).hasSize(3);
    movesIn(200, 6_000, 600);
    assertThat(leaders()).hasSize(1);
  }

  private int movesIn(int seconds, long load) {
    return movesIn(seconds, load, 0);
  }

  /** Spreads a load evenly over the shards, and carries out the plans. */
  private int movesIn(int seconds, long load, long readMillis) {
    int moves = 0;
    for (int second = 0; second < seconds; second++) {
      Placement.ShardUsage each =
          new Placement.ShardUsage(0, load / 6, null, second, false, readMillis / 6);
      for (int node : List.of(1, 2, 3)) {
        report(
            node,
            metadata.shards().values().stream()
                .filter(shard -> shard.leader() == node)
                .collect(Collectors.toMap(ShardMetadata::shard, shard -> each)));
        if (node == aside) {
          role.avoid(node);
        }
      }
      for (MetadataChange change : role.tick(SECOND_TICKS, metadata)) {
        apply(change);
        role.onAnswer();
        moves++;
      }
    }
    return moves;
  }

  private Set<Integer> leaders() {
    return metadata.shards().values().stream()
        .map(ShardMetadata::leader)
        .collect(Collectors.toSet());
  }

  @Test
  void transfersShareOneChangeAndArePlannedAgainIfItHasNoEffect() {
    movesIn(60, 6_000);
    apply(new FeatureLevel.Raise(FeatureLevel.SHARD_BATCH, true));
    role = new PlacementRole(Timeouts.of(SECOND_TICKS), false, line -> {});
    assertThat(movesIn(10, 0)).isZero();

    assertThat(role.tick(SECOND_TICKS, metadata)).singleElement().isInstanceOf(ShardBatch.class);
    role.onAnswer();

    assertThat(movesIn(1, 0)).isOne();
    assertThat(leaders()).hasSize(3);
  }

  @Test
  void aMovedLeaderStaysUnlessAnotherNodeHasBecomeAbleToLead() {
    movesIn(60, 6_000);
    role = new PlacementRole(Timeouts.of(SECOND_TICKS), false, line -> {});
    aside = 3;
    assertThat(movesIn(30, 0)).isEqualTo(3);
    aside = 0;
    assertThat(movesIn(1, 0)).isEqualTo(2);

    Placement.ShardUsage busy = new Placement.ShardUsage(0, 50_000, null, 0, false, 0);
    report(3, metadata.shards().keySet().stream().collect(Collectors.toMap(n -> n, n -> busy)));
    for (int second = 0; second < 100; second++) {
      assertThat(role.tick(SECOND_TICKS, metadata)).isEmpty();
    }
    assertThat(secondsUntilALeaderMoves()).isEqualTo(19);
  }

  @Test
  void aMovedLeaderLeavesOnlyABusyNodeOnTheSameDay() {
    movesIn(60, 6_000);
    int target = leaders().iterator().next() % 3 + 1;
    role = new PlacementRole(Timeouts.of(SECOND_TICKS), false, line -> {});
    assertThat(movesIn(30, 0)).isPositive();
    crowded = target;
    assertThat(movesIn(300, 0)).isZero();

    crowded = 0;
    capacity = Long.MAX_VALUE;
    Placement.ShardUsage used = new Placement.ShardUsage(0, 50_000, null, 0, false, 0);
    Map<Integer, Placement.ShardUsage> led =
        metadata.shards().keySet().stream()
            .filter(
                shard -> Objects.requireNonNull(metadata.shards().get(shard)).leader() == target)
            .collect(Collectors.toMap(shard -> shard, shard -> used));
    report(target, led);
    for (int hour = 0; hour < 23; hour++) {
      assertThat(role.tick(3_600 * SECOND_TICKS, metadata)).isEmpty();
    }

    crowded = target;
    report(target, led);
    assertThat(secondsUntilALeaderMoves()).isZero();
  }

  /** With the moves of the daily load, they would otherwise move again after every split. */
  @Test
  void movedLeadersStayAndNewShardsRestoreTheBalance() {
    movesIn(60, 6_000);
    int gatherer = leaders().iterator().next();
    role = new PlacementRole(Timeouts.of(SECOND_TICKS), false, line -> {});
    assertThat(movesIn(300, 0)).isEqualTo(4);
    Map<Integer, ShardMetadata> before = metadata.shards();

    create(6, gatherer % 3 + 1);
    create(7, gatherer % 3 + 1);

    assertThat(movesIn(300, 0)).isOne();
    assertThat(metadata.shards()).containsAllEntriesOf(before);
  }

  /** It is damaged and would resign, and its successor would have no time to drop it. */
  @Test
  void noLeaderMovesToAnInSyncReplicaThatHasStopped() {
    stopped = 2;
    report(2, Map.of());
    apply(new NodeChange.Leave(1, true));

    assertThat(role.tick(SECOND_TICKS, metadata))
        .containsExactly(new IsrChange.Transfer(0, 1, 3), new IsrChange.Transfer(3, 1, 3));
  }

  @Test
  void otherwiseOneMovesAtOnce() {
    makeNodeOneBusy();
    assertThat(secondsUntilALeaderMoves()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNodeThatStandsAsideIsReplacedOnlyIfItFallsBehind(boolean keepsUp) {
    UUID spare = new UUID(0, 4);
    apply(
        new NodeChange.Register(
            new ProcessId(4, spare, 1), List.of(), metadata.version(), Release.UNKNOWN));
    apply(new NodeChange.Ready(new ProcessId(4, spare, 1), List.of()));
    report(4, Map.of());
    apply(new NodeChange.Failed(new ProcessId(3, new UUID(0, 3), 1), List.of()));

    boolean isReplaced = false;
    for (int second = 10; second < 700; second++) {
      report(1, Map.of(0, new Placement.ShardUsage(0, 1, null, second, false, 0)));
      role.onFollowing(3, List.of(new LogEnd(0, 3, 1, keepsUp ? second - 5 : 5)), metadata);
      for (MetadataChange change : role.tick(SECOND_TICKS, metadata)) {
        isReplaced |= change instanceof ReplicaChange.AddReplica add && add.removing() == 3;
        role.onAnswer();
      }
    }

    assertThat(isReplaced).isEqualTo(!keepsUp);
  }

  /** The move cannot finish, and no other replica leaves node 3 while it is pending. */
  @Test
  void aMoveToANodeThatStandsAsideIsCancelledEvenIfItKeepsUp() {
    UUID spare = new UUID(0, 4);
    apply(
        new NodeChange.Register(
            new ProcessId(4, spare, 1), List.of(), metadata.version(), Release.UNKNOWN));
    apply(new NodeChange.Ready(new ProcessId(4, spare, 1), List.of()));
    apply(new ReplicaChange.AddReplica(0, 4, 3));
    apply(new NodeChange.Failed(new ProcessId(4, spare, 1), List.of()));

    List<MetadataChange> changes = new ArrayList<>();
    for (int second = 0; second < 700; second++) {
      role.onFollowing(4, List.of(new LogEnd(0, 4, 1, second)), metadata);
      changes.addAll(role.tick(SECOND_TICKS, metadata));
    }

    assertThat(changes).containsExactly(new ReplicaChange.CancelAdd(0));
  }

  private void makeNodeOneBusy() {
    Placement.ShardUsage busy = new Placement.ShardUsage(0, 50_000, null, 0, false, 0);
    report(1, Map.of(0, busy, 3, busy));
  }

  private int secondsUntilALeaderMoves() {
    for (int second = 0; second < 60; second++) {
      if (role.tick(SECOND_TICKS, metadata).stream()
          .anyMatch(IsrChange.Transfer.class::isInstance)) {
        return second;
      }
    }
    throw new AssertionError("no leader moves in " + metadata);
  }

  private void create(int shard, int leader) {
    Key start = shard == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) shard});
    List<Integer> replicas = List.of(leader, leader % 3 + 1, (leader + 1) % 3 + 1);
    apply(new ReplicaChange.CreateShard(shard, start, replicas, 0));
    assertThat(Objects.requireNonNull(metadata.shards().get(shard)).leader()).isEqualTo(leader);
  }

  private void report(int node, Map<Integer, Placement.ShardUsage> shards) {
    NodeUsage usage =
        new NodeUsage(
            new Placement.Disk(1L << 40, 1L << 40),
            node == crowded,
            shards.values().stream().mapToLong(Placement.ShardUsage::load).sum() > capacity,
            shards,
            Set.of());
    role.onReport(
        node,
        new Heartbeat(
            true,
            false,
            false,
            metadata.shards().keySet().stream()
                .filter(shard -> node != stopped)
                .map(shard -> new LogEnd(shard, node, 1, 0))
                .toList(),
            metadata.version(),
            List.of(),
            List.of(),
            usage,
            DiskHealth.Report.WELL),
        metadata);
  }

  private void apply(MetadataChange change) {
    metadata = ((ChangeResult.Applied) metadata.apply(change)).metadata();
  }
}
