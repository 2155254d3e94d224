package io.cairn.replication.simulator.elastic;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.Placement;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.simulator.Chance;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Simulates an operator, the metadata quorum and the controller. The controller runs the product's
 * {@link Placement}.
 */
final class Controller {
  private static final int PLAN_TICKS = 4;
  private static final int DRAINED_NODE = 1;
  private static final long LOST_MICROS = 2_000_000;
  private static final Placement.Disk DISK = new Placement.Disk(1L << 40, 1L << 39);

  private final ElasticSimulation simulation;
  private final Chance chance;
  private final FailureDetector detector;

  /** A shard without a write for this time counts as unused. */
  private final int unusedMicros;

  private final Map<Integer, Placement.Disk> disks = new TreeMap<>();
  private final Map<Integer, Placement.ShardUsage> usages = new TreeMap<>();
  private final Map<Integer, Long> writtenMicros = new TreeMap<>();
  private final Map<Integer, Long> heardMicros = new TreeMap<>();
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private int ticks;
  private boolean isAtRest;

  Controller(ElasticSimulation simulation) {
    this.simulation = simulation;
    chance = simulation.chance;
    detector = new FailureDetector(chance.between(8, 20), 4);
    unusedMicros = chance.between(50_000, chance.coin() ? 300_000 : 1_500_000);
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  /** True if {@link Placement} had nothing to do when it was last asked. */
  boolean isAtRest() {
    return isAtRest;
  }

  void start() {
    simulation.schedule(ElasticSimulation.TICK_MICROS, this::start);
    detector.tick().forEach(this::apply);
    if (++ticks % PLAN_TICKS == 0) {
      place();
    }
  }

  /** Creates the initial shards. Returns false if fewer than three nodes are alive. */
  boolean maybeCreateShards() {
    if (metadata.nodes().values().stream().filter(NodeMetadata::alive).count() < 3) {
      return false;
    }
    List<CreateShard> shards =
        List.of(
            new CreateShard(0, List.of(1, 2, 3), 0),
            new CreateShard(1, Client.anyKey(chance), List.of(2, 3, 1), 0));
    apply(new ReplicaChange.CreateShards(shards.subList(0, chance.between(1, 2))));
    apply(
        new ChangeSetting(
            ClusterSetting.READ_LEASE, chance.perMille(300) ? chance.between(50, 1_500) : 0));
    return true;
  }

  void onHeartbeat(
      ProcessId from,
      boolean ready,
      List<LogEnd> ends,
      Map<Integer, Placement.ShardUsage> led,
      long knownVersion) {
    detector.onHeartbeat(from.nodeId(), from.storeId(), from.incarnation(), ready, ends);
    disks.put(from.nodeId(), DISK);
    heardMicros.put(from.nodeId(), simulation.nowMicros());
    led.forEach(
        (shard, usage) -> {
          if (!usage.equals(usages.put(shard, usage))) {
            writtenMicros.put(shard, simulation.nowMicros());
          }
        });
    if (knownVersion < metadata.version()) {
      tell(simulation.host(from.nodeId()));
    }
  }

  private void place() {
    Set<Integer> unused =
        simulation.hasFaults() ? olderThan(unusedMicros, writtenMicros) : Set.of();
    Placement.Facts facts =
        new Placement.Facts(
            disks,
            usages,
            Set.of(),
            Set.of(),
            olderThan(LOST_MICROS, heardMicros),
            Set.of(),
            Set.of(),
            unused);
    List<MetadataChange> changes = Placement.next(metadata, facts).changes();
    isAtRest = changes.isEmpty();
    changes.forEach(change -> simulation.deliver(() -> apply(change)));
  }

  private Set<Integer> olderThan(long micros, Map<Integer, Long> since) {
    Map<Integer, Long> older = new TreeMap<>(since);
    older.values().removeIf(start -> simulation.nowMicros() - start < micros);
    return older.keySet();
  }

  /** An operator divides a shard, moves a leader, drains a node, or cancels the drain. */
  void operate() {
    Key key = Client.anyKey(chance);
    ShardMetadata shard = ownerOf(metadata, key);
    if (chance.perMille(100)) {
      removeAndAddAgain(shard);
    }
    apply(
        switch (chance.between(1, 6)) {
          case 1 -> new Transfer(shard.shard(), shard.epoch(), chance.pick(shard.replicas()));
          case 2 -> new NodeChange.Leave(DRAINED_NODE, chance.coin());
          default -> new SplitChange.PlanSplit(shard.shard(), key);
        });
  }

  /** Cancels a drain that leaves too few nodes to replace a removed replica. */
  void endFaults() {
    if (simulation.hosts.size() == Placement.DEFAULT_FACTOR) {
      apply(new NodeChange.Leave(DRAINED_NODE, false));
    }
  }

  /**
   * Removes a replica and adds it again at once. The node may learn of the removal only when the
   * leader already relies on it again.
   */
  private void removeAndAddAgain(ShardMetadata shard) {
    int nodeId = chance.pick(shard.replicas());

    apply(new ReplicaChange.RemoveReplica(shard.shard(), nodeId));
    simulation.schedule(
        chance.between(1, 500),
        () -> apply(new ReplicaChange.AddReplica(shard.shard(), nodeId, NodeMetadata.NONE)));
  }

  static ShardMetadata ownerOf(ClusterMetadata known, Key key) {
    ShardMetadata owner = null;
    for (ShardMetadata shard : known.shards().values()) {
      if (shard.start().compareTo(key) <= 0
          && (owner == null || owner.start().compareTo(shard.start()) < 0)) {
        owner = shard;
      }
    }
    return Invariant.checkPresent(owner, "I10: every key belongs to a shard");
  }

  void apply(MetadataChange change) {
    if (!(simulation.parts.apply(metadata, change) instanceof ChangeResult.Applied applied)
        || applied.metadata().version() == metadata.version()) {
      return;
    }
    int more = applied.metadata().shards().size() - metadata.shards().size();
    metadata = applied.metadata();
    simulation.log(() -> "agreed " + metadata.version() + ": " + change);
    if (change instanceof SplitChange.Split split) {
      simulation.count(ElasticSimulation.Event.DIVISION);
      if (chance.perMille(50)) {
        simulation.isolate(split.leader(), chance.between(10_000, 3_000_000));
      }
    } else if (more < 0) {
      simulation.count(ElasticSimulation.Event.MERGE);
    } else if (change instanceof MergeChange.PlanMerge plan && plan.plan() == null) {
      simulation.count(ElasticSimulation.Event.MERGE_GIVEN_UP);
    }
    boolean isDelicate = more != 0 || change instanceof MergeChange;
    if (isDelicate && simulation.hasFaults() && chance.perMille(200)) {
      simulation.schedule(chance.maybe(1, chance.coin() ? 3_000 : 150_000), simulation::strike);
    }
    detector.onMetadata(metadata);
    simulation.schedule(1, () -> simulation.hosts.forEach(this::tell));
  }

  private void tell(Host host) {
    ClusterMetadata newest = metadata;
    simulation.deliver(ElasticSimulation.CONTROLLER, host.id, () -> host.onMetadata(newest));
  }
}
