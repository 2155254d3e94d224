package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReadLease;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ReplicaChange.CancelAdd;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/** Creates the first shards. Later splits them, and changes replicas, leaders and settings. */
public final class Operator {
  private static final int DRAINED_NODE = 1;

  /** Without faults, all nodes know of a change after this time. */
  private static final int MOVE_MICROS = 100_000;

  private final Cluster cluster;
  private final World world;
  private final Shape shape;
  private final Chance chance;

  public Operator(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
    shape = world.shape;
    chance = world.chance;
  }

  /** Returns false if some nodes are not ready yet. */
  public boolean maybeCreateShards() {
    if (cluster.metadata().nodes().values().stream().filter(NodeMetadata::alive).count()
        < shape.nodes()) {
      return false;
    }
    List<CreateShard> shards = new ArrayList<>();
    for (int shard = 0; shard < shape.shards(); shard++) {
      int first = shard;
      List<Integer> replicas =
          IntStream.range(0, shape.replicas())
              .mapToObj(i -> 1 + (first + i) % shape.nodes())
              .toList();
      String start =
          shard == 0 ? "" : Keys.REGISTERS.get(shard * Keys.REGISTERS.size() / shape.shards());
      shards.add(new CreateShard(shard, Keys.key(start), replicas, 0));
    }
    cluster.authority.apply(new ReplicaChange.CreateShards(shards));
    set(ClusterSetting.MIN_INSYNC_REPLICAS, shape.minInsyncReplicas());
    set(ClusterSetting.READ_LEASE, shape.readLeaseMillis());
    set(ClusterSetting.REPLICATION_FACTOR, shape.replicas());
    set(ClusterSetting.PLACEMENT_HOLD, shape.has(Trait.RESHAPING) ? 0 : 1);
    // The liveness mode has the default, which outlasts its runs.
    set(ClusterSetting.REPAIR_AFTER, shape.has(Trait.LASTING_FAULT) ? 0 : 2_000);
    return true;
  }

  private void set(ClusterSetting setting, int value) {
    cluster.authority.apply(new ChangeSetting(setting, value));
  }

  public void start() {
    if (shape.has(Trait.FORCED_LEADERS)) {
      maybeForce();
    }
    if (shape.has(Trait.RESHAPING)) {
      // The keys of a merge that a forced leader has missed are only set aside.
      set(
          ClusterSetting.MERGE_AFTER,
          shape.has(Trait.FORCED_LEADERS) ? 0 : shape.mergeAfterMillis());
      world.repeat(chance.between(500_000, 3_000_000), this::reshape);
    }
    if (shape.has(Trait.MERGING)) {
      world.repeat(1_500_000, this::maybeMerge);
    }
    if (shape.has(Trait.REPLICAS_COME_BACK)) {
      world.repeat(shape.has(Trait.RESHAPING) ? 3_000_000 : 600_000, this::removeAndAddAgain);
    }
    if (shape.has(Trait.PLANNED_MOVES)) {
      // A follower drops a record that has overtaken another, and the move would not wait for it.
      world.network.keepOrder();
      world.schedule(MOVE_MICROS, () -> moveLeader(ClusterMetadata.empty()));
    } else if (shape.operatorMicros() > 0) {
      world.repeat(shape.operatorMicros(), this::act);
    }
  }

  private void propose(MetadataChange change) {
    world.log(() -> "operator: " + change);
    world.network.deliver(() -> cluster.authority.onProposal(change, result -> {}));
  }

  /** Sends the change to a node, which prepares the leaders that it moves. */
  private void announce(MetadataChange change) {
    world.log(() -> "operator: " + change);
    world.network.deliver(
        () -> chance.pick(cluster.nodes()).run(process -> process.onChange(change)));
  }

  /**
   * Moves a leader in one of the three ways, or adds the replica that an earlier move has removed.
   * Waits until the shard has stayed as it is, because a node prepares only the leader that it
   * knows.
   */
  private void moveLeader(ClusterMetadata before) {
    if (world.isLiveness()) {
      return;
    }
    ClusterMetadata now = cluster.metadata();
    world.schedule(MOVE_MICROS, () -> moveLeader(now));
    ShardMetadata shard = chance.pick(now.shardsByKey());
    if (shard.pending() != null || !shard.equals(before.shards().get(shard.shard()))) {
      return;
    }
    List<Integer> spare =
        cluster.nodes().stream().map(SimulatedNode::id).filter(id -> !shard.involves(id)).toList();
    if (shard.replicas().size() < shape.replicas()) {
      announce(new AddReplica(shard.shard(), chance.pick(spare), NodeMetadata.NONE));
    } else {
      List<Integer> followers =
          shard.replicas().stream().filter(id -> id != shard.leader()).toList();
      announce(
          chance.pick(
              List.of(
                  new Transfer(shard.shard(), shard.epoch(), chance.pick(followers)),
                  new RemoveReplica(shard.shard(), shard.leader()),
                  new AddReplica(shard.shard(), chance.pick(spare), shard.leader()))));
    }
  }

  /** Changes most shards at once. */
  private ShardBatch batch() {
    return new ShardBatch(
        cluster.metadata().shardsByKey().stream()
            .filter(shard -> chance.perMille(700))
            .map(this::change)
            .filter(ShardBatch.Part.class::isInstance)
            .map(ShardBatch.Part.class::cast)
            .toList());
  }

  private void act() {
    List<ShardMetadata> shards = cluster.metadata().shardsByKey();
    MetadataChange change =
        shards.size() > 1 && chance.perMille(250) ? batch() : change(chance.pick(shards));
    if (chance.perMille(250)) {
      announce(change);
    } else {
      propose(change);
    }
    if (shape.readLeaseMillis() > 0 && change instanceof ChangeSetting set) {
      int millis = Math.min(set.value() * shape.readLeaseMillis() / 2, ReadLease.MAX_MILLIS);
      propose(new ChangeSetting(ClusterSetting.READ_LEASE, millis));
    }
  }

  private MetadataChange change(ShardMetadata shard) {
    int any = chance.between(1, shape.nodes());
    int replica = chance.pick(shard.replicas());
    int what = chance.between(1, 100);
    if (what <= 60 || (what > 75 && shape.nodes() == shape.replicas())) {
      return new Transfer(shard.shard(), shard.epoch(), chance.pick(shard.isr()).nodeId());
    } else if (what <= 75) {
      return new ChangeSetting(
          ClusterSetting.MIN_INSYNC_REPLICAS, chance.between(0, shape.replicas()));
    } else if (shard.pending() != null) {
      return chance.coin()
          ? new CancelAdd(shard.shard())
          : new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, chance.between(0, 1));
    } else if (shard.replicas().size() >= shape.replicas()
        && (shard.replicas().contains(any) || chance.coin())) {
      return new RemoveReplica(shard.shard(), replica);
    }
    return new AddReplica(shard.shard(), any, chance.coin() ? replica : NodeMetadata.NONE);
  }

  /** Splits a shard, or drains a node, or cancels the drain. */
  private void reshape() {
    Key key = Keys.key(chance.pick(Keys.REGISTERS));
    ShardMetadata shard = Keys.ownerOf(cluster.metadata(), key);

    propose(
        chance.perMille(150)
            ? new NodeChange.Leave(DRAINED_NODE, chance.coin())
            : new SplitChange.PlanSplit(shard.shard(), key));
  }

  /** Plans a merge sooner than placement would. A write to the shard meanwhile cancels it. */
  private void maybeMerge() {
    List<ShardMetadata> inOrder = cluster.metadata().shardsByKey();
    if (inOrder.size() > 1) {
      int first = chance.between(0, inOrder.size() - 2);
      List<ShardMetadata> pair =
          inOrder.subList(first, first + 2).stream()
              .sorted(Comparator.comparingLong(this::committedEnd))
              .toList();
      ShardMetadata heir = pair.get(1);
      propose(
          new MergeChange.PlanMerge(
              pair.get(0).shard(), ShardKeys.MergePlan.of(pair.get(0), heir, committedEnd(heir))));
    }
  }

  private long committedEnd(ShardMetadata shard) {
    return cluster.truth.shard(shard.shard()).committed().endOffset();
  }

  /** The node may learn of the removal only when the leader already relies on it again. */
  private void removeAndAddAgain() {
    ShardMetadata shard = chance.pick(cluster.metadata().shardsByKey());
    int nodeId = chance.pick(shard.replicas());
    if (shard.pending() == null) {
      cluster.authority.apply(new RemoveReplica(shard.shard(), nodeId));
      cluster.authority.apply(new AddReplica(shard.shard(), nodeId, NodeMetadata.NONE));
    }
  }

  /**
   * Forces a random replica to lead a shard that has no leader. The change is refused as long as
   * another replica can lead.
   */
  private void maybeForce() {
    world.schedule(chance.between(100_000, 1_000_000), this::maybeForce);
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      if (!shard.hasLeader()) {
        int target = chance.pick(shard.replicas());
        // A node objects to leading a new shard that it has yet to make.
        if (shard.keys().origin() == null
            || cluster.node(target).disk().folders.containsKey(shard.shard())) {
          cluster.authority.onProposal(
              new ForceLeader(shard.shard(), shard.epoch(), target), result -> {});
        }
      }
    }
  }

  /** Lets the shards stay, although nobody uses them any more. */
  public void endMerges() {
    set(ClusterSetting.MERGE_AFTER, 0);
  }

  /** Reverts only those of the operator's changes that could keep the run from finishing. */
  public void endFaults() {
    endMerges();
    set(ClusterSetting.MIN_INSYNC_REPLICAS, 0);
    if (shape.nodes() == shape.replicas()) {
      cluster.authority.apply(new NodeChange.Leave(DRAINED_NODE, false));
    }
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      if (shard.pending() != null && chance.coin()) {
        cluster.authority.apply(new CancelAdd(shard.shard()));
      }
    }
  }
}
