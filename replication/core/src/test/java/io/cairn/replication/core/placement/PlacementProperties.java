package io.cairn.replication.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataFixture;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.metadata.SplitChange.PlanSplit;
import io.cairn.replication.core.placement.Placement.Disk;
import io.cairn.replication.core.placement.Placement.Facts;
import io.cairn.replication.core.placement.Placement.Plan;
import io.cairn.replication.core.placement.Placement.ShardUsage;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Placement moves replicas and leaders until all are well placed, and then proposes no more moves.
 */
class PlacementProperties {
  private static final long GIB = 1L << 30;

  private ClusterMetadata metadata = ClusterMetadata.empty();
  private final Map<Integer, Disk> disks = new HashMap<>();
  private final Map<Integer, Long> shardBytes = new HashMap<>();
  private final Map<Integer, Long> shardLoad = new HashMap<>();
  private final Map<Integer, Key> middles = new HashMap<>();
  private final Set<Integer> busy = new TreeSet<>();
  private final Set<Integer> full = new TreeSet<>();
  private final Set<Integer> lost = new TreeSet<>();
  private final Map<Integer, Long> ends = new HashMap<>();
  private final Set<Integer> unused = new TreeSet<>();
  private final Map<Integer, Long> readMillis = new HashMap<>();
  private final Map<Integer, Set<Integer>> left = new HashMap<>();
  private int moves;

  private void apply(MetadataChange change) {
    ChangeResult result = metadata.apply(change);
    assertThat(result).as(() -> change + " of " + metadata).isInstanceOf(Applied.class);
    metadata = ((Applied) result).metadata();
  }

  private void start(int nodeId, String zone) {
    apply(
        new NodeChange.Register(
            new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1),
            List.of(),
            metadata.version(),
            Release.UNKNOWN,
            zone,
            false));
    apply(new NodeChange.Ready(new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1), List.of()));
    disks.put(nodeId, new Disk(1000 * GIB, 1000 * GIB));
  }

  private void lose(int nodeId) {
    apply(new NodeChange.Failed(new ProcessId(nodeId, MetadataFixture.disk(nodeId), 1), List.of()));
    metadata.shards().values().forEach(this::letInAll);
    lost.add(nodeId);
  }

  /** Lets the leader propose an ISR of all live replicas and the learner, if it is alive. */
  private void letInAll(ShardMetadata shard) {
    List<ProcessId> isr = new ArrayList<>();
    for (NodeMetadata node : metadata.nodes().values()) {
      if (shard.involves(node.nodeId()) && node.alive()) {
        isr.add(node.process());
      }
    }
    if (shard.hasLeader()) {
      apply(
          new IsrChange.AlterIsr(
              shard.shard(), shard.leader(), shard.epoch(), shard.version(), isr));
    }
  }

  private Plan plan() {
    return Placement.next(metadata, facts(lost, Set.of()));
  }

  private Facts facts(Set<Integer> away, Set<Integer> repaired) {
    Map<Integer, ShardUsage> shards = new HashMap<>();
    for (int number : metadata.shards().keySet()) {
      long bytes = shardBytes.getOrDefault(number, 0L);
      long load = shardLoad.getOrDefault(number, 0L);
      shards.put(
          number,
          new ShardUsage(
              bytes,
              load,
              middles.get(number),
              ends.getOrDefault(number, 0L),
              false,
              readMillis.getOrDefault(number, 0L)));
    }
    return new Facts(
        disks,
        shards,
        busy,
        full,
        away,
        repaired,
        Set.of(),
        unused,
        LeaderColocation.Aim.SPREAD,
        Set.of(),
        Map.of(),
        left,
        Map.of());
  }

  /** Carries out what is proposed until there is nothing more to do. */
  private void settle() {
    int most = 20 * (metadata.shards().size() + 1) * metadata.nodes().size();
    for (Plan plan = plan(); !plan.changes().isEmpty(); plan = plan()) {
      for (MetadataChange change : plan.changes()) {
        Map<Integer, Integer> before = inSync();
        apply(change);
        if (change instanceof ReplicaChange.AddReplica add) {
          letInAll(MetadataFixture.shard(metadata, add.shard()));
          moves++;
          before.forEach(
              (shard, count) -> assertThat(inSync().get(shard)).isGreaterThanOrEqualTo(count));
        }
      }
      assertThat(moves).isLessThan(most);
    }
  }

  private Map<Integer, Integer> inSync() {
    Map<Integer, Integer> inSync = new HashMap<>();
    metadata.shards().values().forEach(shard -> inSync.put(shard.shard(), shard.isr().size()));
    return inSync;
  }

  private void create(int shards, Random random, int replicas) {
    for (int number = 0; number < shards; number++) {
      List<Integer> nodes = new ArrayList<>(metadata.nodes().keySet());
      Collections.shuffle(nodes, random);
      apply(
          new ReplicaChange.CreateShard(
              number,
              number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) (number >> 8), (byte) number}),
              nodes.subList(0, Math.min(nodes.size(), replicas)),
              0));
    }
  }

  @Property(tries = 500)
  void everythingFindsItsPlace(@ForAll long seed) {
    metadata = ClusterMetadata.empty();
    disks.clear();
    shardBytes.clear();
    shardLoad.clear();
    lost.clear();
    moves = 0;
    Random random = new Random(seed);
    int nodes = 1 + random.nextInt(8);
    int zones = random.nextInt(4);
    for (int nodeId = 1; nodeId <= nodes; nodeId++) {
      start(nodeId, zones == 0 ? "" : "z" + random.nextInt(zones));
      long size = (50 + random.nextInt(100)) * GIB;
      disks.put(nodeId, new Disk(size, size));
    }
    create(1 + random.nextInt(12), random, 1 + random.nextInt(4));
    metadata.shards().keySet().forEach(number -> shardBytes.put(number, random.nextInt(8) * GIB));
    metadata.shards().keySet().forEach(number -> shardLoad.put(number, random.nextLong(50_000)));
    settle();
    Set<Integer> leaving = new HashSet<>();
    if (nodes > 3) {
      int one = 1 + random.nextInt(nodes);
      if (random.nextBoolean()) {
        lose(one);
      } else {
        apply(new NodeChange.Leave(one, true));
      }
      leaving.add(one);
    }
    settle();
    int holders = nodes - leaving.size();
    for (ShardMetadata shard : metadata.shards().values()) {
      assertThat(shard.replicas()).hasSizeGreaterThanOrEqualTo(Math.min(3, holders));
      leaving.forEach(one -> assertThat(shard.replicas()).doesNotContain(one));
      assertThat(shard.replicas()).contains(shard.leader());
    }
    assertThat(plan().obstacles()).isEmpty();
  }

  /** A node that joins gets its share, and hardly any other replicas are moved. */
  @Test
  void aNewNodeGetsItsShare() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    create(40, new Random(1), 3);
    metadata.shards().keySet().forEach(number -> shardBytes.put(number, GIB));
    settle();
    moves = 0;
    start(4, "");
    settle();
    assertThat(moves).isBetween(29, 36); // a quarter of 120 replicas are 30
    for (int nodeId = 1; nodeId <= 4; nodeId++) {
      int led = nodeId;
      assertThat(metadata.shards().values()).filteredOn(shard -> shard.leader() == led).hasSize(10);
    }
  }

  @Property
  void aNewNodeGetsItsShareWhoeverLeads(@ForAll @IntRange(max = 80) int leaders) {
    metadata = ClusterMetadata.empty();
    moves = 0;
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    create(4, new Random(1), 3);
    for (int number = 0, rest = leaders; number < 4; number++, rest /= 3) {
      if (shard(number).leader() != 1 + rest % 3) {
        apply(new IsrChange.Transfer(number, shard(number).epoch(), 1 + rest % 3));
      }
    }
    start(4, "");
    settle();
    assertThat(List.of(held(1), held(2), held(3), held(4))).containsOnly(3L);
    assertThat(moves).isEqualTo(3);
  }

  @Test
  void allNodesRepairTheLossOfOne() {
    largeCluster(1_700);
    lose(30);
    long replicas = held(30);
    assertThat(roundsUntil(() -> held(30) == 0)).isLessThanOrEqualTo(replicas / 10);
  }

  @Test
  void allNodesDrainOne() {
    largeCluster(600);
    apply(new NodeChange.Leave(30, true));
    long replicas = held(30);
    assertThat(roundsUntil(() -> held(30) == 0)).isLessThanOrEqualTo(replicas / 5);
  }

  @Test
  void newNodesAreFilledSideBySide() {
    largeCluster(300);
    IntStream.rangeClosed(31, 40).forEach(nodeId -> start(nodeId, ""));
    assertThat(
            roundsUntil(() -> IntStream.rangeClosed(31, 40).allMatch(nodeId -> held(nodeId) >= 3)))
        .isEqualTo(3);
  }

  @Test
  void aRepairWaitsForTheNodeInTheMissingZone() {
    IntStream.rangeClosed(1, 6).forEach(nodeId -> start(nodeId, "z" + nodeId % 3));
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {1}), List.of(2, 1, 3), 0));
    lose(3);
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 6, 3));
  }

  private void largeCluster(int shards) {
    IntStream.rangeClosed(1, 30).forEach(nodeId -> start(nodeId, ""));
    create(shards, new Random(1), 3);
  }

  private long held(int nodeId) {
    return metadata.shards().values().stream()
        .filter(shard -> shard.replicas().contains(nodeId))
        .count();
  }

  /** A round is the time of one copy, in which no node may send two or receive two. */
  private long roundsUntil(BooleanSupplier isDone) {
    long rounds = 0;
    for (; !isDone.getAsBoolean() && rounds < 200; rounds++) {
      List<ShardMetadata> copied = new ArrayList<>();
      for (int before = -1; before < copied.size(); ) {
        before = copied.size();
        for (MetadataChange change : plan().changes()) {
          apply(change);
          if (change instanceof ReplicaChange.AddReplica add) {
            copied.add(shard(add.shard()));
          }
        }
      }
      assertThat(copied).extracting(ShardMetadata::leader).doesNotHaveDuplicates();
      assertThat(copied)
          .extracting(shard -> Objects.requireNonNull(shard.pending()).adding())
          .doesNotHaveDuplicates();
      copied.forEach(shard -> letInAll(shard(shard.shard())));
    }
    return rounds;
  }

  @Test
  void replicasLeaveAZoneThatHasTwo() {
    start(1, "a");
    start(2, "a");
    start(3, "b");
    create(1, new Random(1), 3);
    settle();
    assertThat(moves).isZero();
    start(4, "c");
    settle();
    assertThat(moves).isEqualTo(1);
    assertThat(MetadataFixture.shard(metadata, 0).replicas()).contains(3, 4);
  }

  @Test
  void aFullDiskGivesItsLargestReplicaAway() {
    for (int nodeId = 1; nodeId <= 4; nodeId++) {
      start(nodeId, "");
      disks.put(nodeId, new Disk(100 * GIB, 50 * GIB));
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {1}), List.of(1, 2, 3), 0));
    shardBytes.put(0, 5 * GIB);
    shardBytes.put(1, 10 * GIB);
    disks.put(3, new Disk(100 * GIB, 10 * GIB));
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(1, 4, 3));
    disks.put(4, new Disk(100 * GIB, 25 * GIB));
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 4, 3));
    disks.put(4, new Disk(100 * GIB, 21 * GIB));
    assertThat(plan().obstacles())
        .containsExactly(
            "The disk of node 3 is more than 85 % full, and no other node can take a shard from it:"
                + " add a node, or free space.",
            "Shard 0 does not move to node 4 because its disk would be more than 80 % full: free"
                + " space there.");
  }

  /** Leadership moves away from a node with a full disk, so balancing must not move it back. */
  @Test
  void noLeaderMovesToAFullDisk() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    for (int number = 0; number < 6; number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      apply(new ReplicaChange.CreateShard(number, start, List.of(1, 2, 3), 0));
    }
    full.add(3);
    settle();
    assertThat(metadata.shards().values())
        .extracting(ShardMetadata::leader)
        .containsOnly(1, 2)
        .filteredOn(leader -> leader == 1)
        .hasSize(3);
  }

  /** The failure detector would give the shard back, unless the drained node is unfit too. */
  @Test
  void aDrainedLeaderMakesWayForAnUnfitNodeOnlyIfItIsUnfitItself() {
    start(1, "");
    start(2, "");
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2), 0));
    apply(new NodeChange.Leave(1, true));
    full.add(2);
    assertThat(plan().changes()).isEmpty();
    assertThat(plan().obstacles())
        .containsExactly("Node 1 leads shard 0, and no other replica that may lead is in sync.");

    full.add(1);
    assertThat(plan().changes()).containsExactly(new IsrChange.Transfer(0, shard(0).epoch(), 2));
  }

  @Test
  void equallyQuietShardsTakeTurnsAtBeingMoved() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    for (int number = 0; number < 9; number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      apply(new ReplicaChange.CreateShard(number, start, List.of(1, 2, 3), 0));
    }
    settle();
    int overloaded = shard(0).leader() % 3 + 1;
    apply(new IsrChange.Transfer(0, shard(0).epoch(), overloaded));
    assertThat(plan().changes())
        .singleElement()
        .isInstanceOfSatisfying(
            IsrChange.Transfer.class, move -> assertThat(move.shard()).isNotZero());
  }

  @Test
  void aBusyMachineTakesOverOneShardAtATime() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    for (int number = 0; number < 12; number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      apply(new ReplicaChange.CreateShard(number, start, List.of(1, 2, 3), 0));
    }
    busy.addAll(Set.of(1, 2));
    assertThat(plan().changes())
        .extracting(change -> ((IsrChange.Transfer) change).target())
        .containsExactlyInAnyOrder(2, 3, 3, 3, 3);

    settle();
    assertThat(metadata.shards().values()).filteredOn(shard -> shard.leader() == 2).hasSize(4);
    assertThat(metadata.shards().values())
        .as("the idle machine has not stood in for the busy one")
        .allMatch(shard -> shard.epoch() <= 2);
  }

  @Test
  void busyShardsAreLedByDifferentNodes() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    for (int number = 0; number < 9; number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      apply(new ReplicaChange.CreateShard(number, start, List.of(1, 2, 3), 0));
      shardLoad.put(number, number < 3 ? 20_000L : 10L);
    }
    settle();
    assertThat(List.of(0, 1, 2))
        .extracting(number -> MetadataFixture.shard(metadata, number).leader())
        .doesNotHaveDuplicates();
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      int led = nodeId;
      assertThat(metadata.shards().values()).filteredOn(shard -> shard.leader() == led).hasSize(3);
    }
    shardLoad.put(0, 21_500L); // not worth a move
    assertThat(plan().changes()).isEmpty();
  }

  /** One shard keeps its leader busy, for example, when all load is on a cluster's first shard. */
  @Test
  void aShardThatKeepsItsLeaderBusyIsDivided() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    shardLoad.put(0, 80_000L);
    assertThat(plan().changes()).as("it keeps nobody busy").isEmpty();
    middles.put(0, Key.of(new byte[] {'m'}));
    PlanSplit split = new PlanSplit(0, Key.of(new byte[] {'m'}));
    assertThat(plan().changes()).containsExactly(split);
    busy.addAll(Set.of(2, 3));
    assertThat(plan().changes()).as("no node has time for the other half").isEmpty();
    busy.clear();
    apply(split);
    assertThat(plan().changes()).as("it is under way").isEmpty();
    ShardMetadata shard = MetadataFixture.shard(metadata, 0);
    apply(new SplitChange.Split(0, 1, shard.epoch(), shard.version(), 1, 100, 0));
    shardLoad.put(0, 40_000L);
    shardLoad.put(1, 40_000L);
    settle();
    assertThat(MetadataFixture.shard(metadata, 0).leader())
        .isNotEqualTo(MetadataFixture.shard(metadata, 1).leader());
    assertThat(plan().changes()).as("the old middle is no longer inside of the shard").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aBusyMachineDoesNotKeepAnIdleOneFromTakingHalfAShard(boolean isSecondBusy) {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    busy.addAll(Set.of(1, isSecondBusy ? 2 : 3));
    Key middle = Key.of(new byte[] {'m'});
    shardLoad.put(0, 80_000L);
    middles.put(0, middle);
    assertThat(plan().changes()).containsExactly(new PlanSplit(0, middle));

    apply(new PlanSplit(0, middle));
    ShardMetadata shard = MetadataFixture.shard(metadata, 0);
    apply(new SplitChange.Split(0, 1, shard.epoch(), shard.version(), 1, 100, 0));
    shardLoad.putAll(Map.of(0, 40_000L, 1, 40_000L));
    settle();
    assertThat(metadata.shards().values())
        .extracting(ShardMetadata::leader)
        .containsExactlyInAnyOrder(1, isSecondBusy ? 3 : 2);
  }

  @Test
  void aShardWhoseDisksAreAllBusyGetsAReplicaOnAnIdleOne() {
    for (int nodeId = 1; nodeId <= 6; nodeId++) {
      start(nodeId, "zone " + nodeId % 3);
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {'x'}), List.of(4, 5, 6), 0));
    busy.addAll(Set.of(1, 2, 3));
    middles.put(0, Key.of(new byte[] {'m'}));
    shardLoad.put(0, 1_000L);
    assertThat(plan().changes()).as("its load does not come from the disk").isEmpty();

    readMillis.put(0, 8_000L);
    middles.put(0, Key.EMPTY);
    assertThat(plan().changes()).as("its load is that of one key").isEmpty();

    middles.put(0, Key.of(new byte[] {'m'}));
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 5, 2));
    apply(plan().changes().get(0));
    letInAll(MetadataFixture.shard(metadata, 0));
    left.put(0, Set.of(2));

    assertThat(plan().changes())
        .as("the other shard evens out the data")
        .containsExactly(new ReplicaChange.AddReplica(1, 2, 5));
  }

  /** Node 4 is busy too, and nothing can be done for it: its followers lead nearly as much. */
  @Test
  void aLessBusyNodeDoesNotKeepTheBusiestFromGettingHelp() {
    for (int nodeId = 1; nodeId <= 6; nodeId++) {
      start(nodeId, "zone " + nodeId % 3);
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {'p'}), List.of(4, 5, 6), 0));
    apply(new ReplicaChange.CreateShard(2, Key.of(new byte[] {'r'}), List.of(5, 6, 4), 0));
    apply(new ReplicaChange.CreateShard(3, Key.of(new byte[] {'t'}), List.of(6, 4, 5), 0));
    shardBytes.putAll(Map.of(0, 3 * GIB, 1, GIB, 2, GIB, 3, GIB));
    readMillis.putAll(Map.of(0, 8_000L, 1, 5_700L, 2, 5_000L, 3, 5_100L));
    middles.putAll(Map.of(0, Key.of(new byte[] {'m'}), 1, Key.of(new byte[] {'q'})));
    busy.addAll(Set.of(1, 2, 3, 4));

    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 5, 2));
  }

  @Test
  void aTenthMoreOrLessOnModestShardsMovesNoQuietOne() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    for (int number = 0; number < 13; number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      List<Integer> replicas = List.of(number % 3 + 1, (number + 1) % 3 + 1, (number + 2) % 3 + 1);
      apply(new ReplicaChange.CreateShard(number, start, replicas, 0));
      shardLoad.put(number, shard(number).leader() == 1 ? 2_200L : 1_800L);
    }
    shardLoad.remove(12);
    assertThat(plan().changes()).isEmpty();

    shardLoad.put(0, 3_200L);
    assertThat(plan().changes()).isNotEmpty();
  }

  @Test
  void noiseBetweenFewLargeAndManySmallShardsSendsNoQuietOneBack() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    List<Integer> leaders = List.of(1, 1, 2, 2, 2, 2, 2, 3);
    for (int number = 0; number < leaders.size(); number++) {
      Key start = number == 0 ? Key.EMPTY : Key.of(new byte[] {(byte) number});
      apply(new ReplicaChange.CreateShard(number, start, List.of(1, 2, 3), 0));
      if (shard(number).leader() != leaders.get(number)) {
        apply(new IsrChange.Transfer(number, shard(number).epoch(), leaders.get(number)));
      }
    }
    for (long percent : List.of(10L, -10L)) {
      List.of(0, 1).forEach(number -> shardLoad.put(number, 4_250 * (100 - percent) / 100));
      List.of(2, 3, 4, 5).forEach(number -> shardLoad.put(number, 2_000 * (100 + percent) / 100));
      shardLoad.put(7, 10_000L);
      settle();

      assertThat(shard(6).leader()).as("the quiet shard evens out the numbers").isEqualTo(1);
    }
  }

  @Test
  void aBusyShardWithoutAMiddleStaysWhole() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    shardLoad.put(0, 80_000L);
    middles.put(0, Key.EMPTY);
    assertThat(plan().changes()).isEmpty();
    assertThat(plan().obstacles())
        .singleElement()
        .asString()
        .startsWith("Node 1 is busy with shard 0, which cannot be divided");
  }

  @Test
  void anUnusedShardGoesToANeighbourWithALongerLog() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    create(3, new Random(1), 3);
    settle();
    unused.add(1);
    ends.putAll(Map.of(0, 10L, 1, 20L, 2, 15L));
    assertThat(plan().changes()).as("no version may fall").isEmpty();
    ends.put(2, 20L);
    MetadataChange merge =
        new MergeChange.PlanMerge(1, ShardKeys.MergePlan.of(shard(1), shard(2), 20));
    shardBytes.put(1, (512L << 20) + 1);
    assertThat(plan().changes()).as("it is not small").isEmpty();
    shardBytes.put(1, 512L << 20);
    assertThat(plan().changes()).containsExactly(merge);
    apply(merge);
    assertThat(plan().changes()).as("it is under way").isEmpty();
    apply(new IsrChange.Transfer(2, shard(2).epoch(), shard(2).leader() % 3 + 1));
    assertThat(plan().changes())
        .as("the neighbour has dropped the copy")
        .containsExactly(new MergeChange.PlanMerge(1, null));
  }

  @Test
  void aMergeThatWaitsForAReplicaIsReported() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    create(2, new Random(1), 3);
    settle();
    ShardMetadata small = shard(1);
    NodeMetadata leader = Objects.requireNonNull(metadata.nodes().get(small.leader()));
    apply(
        new IsrChange.AlterIsr(
            1, small.leader(), small.epoch(), small.version(), List.of(leader.process())));
    unused.add(1);

    assertThat(plan().changes()).isEmpty();
    assertThat(plan().obstacles())
        .singleElement()
        .asString()
        .startsWith("Shard 1 is small and unused.");
  }

  private ShardMetadata shard(int number) {
    return Objects.requireNonNull(metadata.shards().get(number));
  }

  @Test
  void whatCannotBeDoneIsTold() {
    for (int nodeId = 1; nodeId <= 4; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    apply(new NodeChange.Leave(4, true));
    apply(new NodeChange.Leave(3, true));
    assertThat(plan().obstacles())
        .containsExactly(
            "Shard 0 cannot leave node 3, because no other node can hold it (node 4 is leaving): add"
                + " a node.");
    assertThat(plan().stuck()).isEqualTo(Map.of(plan().obstacles().getFirst(), 3));
    apply(new ChangeSetting(ClusterSetting.REPLICATION_FACTOR, 2));
    assertThat(plan().changes()).containsExactly(new ReplicaChange.RemoveReplica(0, 3));
  }

  @Test
  void theOnlyReplicaOfAShardLeavesADrainedNode() {
    start(1, "");
    start(2, "");
    apply(new ChangeSetting(ClusterSetting.REPLICATION_FACTOR, 1));
    apply(new ReplicaChange.CreateShard(0, List.of(1), 0));
    apply(new NodeChange.Leave(1, true));
    settle();
    assertThat(shard(0).replicas()).containsExactly(2);
    assertThat(shard(0).leader()).isEqualTo(2);
  }

  @Test
  void aNewNodeThatGetsNothingHasAReason() {
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId, "");
    }
    create(8, new Random(1), 3);
    settle();
    start(4, "");
    Disk nearlyFull = new Disk(1_000 * GIB, 170 * GIB);
    disks.put(4, nearlyFull);

    assertThat(nearlyFull.isTooFullForMoves()).isTrue();
    assertThat(plan().changes()).isEmpty();
    assertThat(plan().obstacles())
        .singleElement()
        .asString()
        .containsPattern("Shard . does not move to node 4 because .* 80 % full");

    Disk freed = new Disk(1_000 * GIB, 300 * GIB);
    disks.put(4, freed);

    assertThat(freed.isTooFullForMoves()).isFalse();
    assertThat(plan().changes()).singleElement().isInstanceOf(ReplicaChange.AddReplica.class);
    assertThat(plan().obstacles()).isEmpty();
  }

  /**
   * A disk of unknown size used to count as large, so replicas moved to every node that started.
   */
  @Test
  void aNodeWhoseDiskIsUnknownGetsNothing() {
    for (int nodeId = 1; nodeId <= 5; nodeId++) {
      start(nodeId, "");
      disks.put(nodeId, new Disk(nodeId == 5 ? 0 : 100 * GIB, nodeId == 5 ? 0 : 100 * GIB));
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3, 4), 0));
    assertThat(plan()).isEqualTo(Plan.NONE);
    apply(new NodeChange.Leave(4, true));
    apply(new ChangeSetting(ClusterSetting.REPLICATION_FACTOR, 4));
    assertThat(plan().obstacles())
        .containsExactly(
            "Shard 0 cannot leave node 4, because no other node can hold it (node 5 has not reported the"
                + " size of its disk): add a node.");
  }

  @Test
  void onlyALeavingNodeLosesItsReplicasWhileTheyAreHeld() {
    for (int nodeId = 1; nodeId <= 4; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2), 0));
    apply(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    assertThat(plan()).isEqualTo(Plan.NONE);
    apply(new NodeChange.Leave(2, true));
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 3, 2));
  }

  @Test
  void manyAtOnceAreNotReplaced() {
    for (int nodeId = 1; nodeId <= 5; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3, 4, 5), 0));
    apply(new ReplicaChange.CreateShard(1, Key.of(new byte[] {1}), List.of(1, 2, 3), 0));
    lose(2);
    lose(3);
    assertThat(plan().changes()).hasOnlyElementsOfType(IsrChange.Transfer.class);
    assertThat(plan().obstacles())
        .containsExactly(
            "More than a third of the nodes are away, so nothing is replaced: a failure of the"
                + " network or the power is more likely.");
  }

  /** A lost node that comes back has everything, so its replacement need not continue. */
  @Test
  void aReplacementIsTakenBackWhenTheNodeReturns() {
    for (int nodeId = 1; nodeId <= 4; nodeId++) {
      start(nodeId, "");
    }
    apply(new ReplicaChange.CreateShard(0, List.of(1, 2, 3), 0));
    lose(3);
    assertThat(plan().changes()).containsExactly(new ReplicaChange.AddReplica(0, 4, 3));
    apply(new ReplicaChange.AddReplica(0, 4, 3));
    assertThat(plan().changes()).isEmpty();
    apply(new NodeChange.Ready(new ProcessId(3, MetadataFixture.disk(3), 1), List.of()));
    assertThat(Placement.next(metadata, facts(Set.of(), Set.of(0))).changes())
        .containsExactly(new ReplicaChange.CancelAdd(0));
  }
}
