package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReadLease;
import io.cairn.replication.core.metadata.ReplicaChange.AddReplica;
import io.cairn.replication.core.metadata.ReplicaChange.CancelAdd;
import io.cairn.replication.core.metadata.ReplicaChange.CreateShard;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;

/** Creates the shard, and later changes its replicas, its leader and the cluster's settings. */
final class Operator {
  private final Simulation simulation;
  private final World world;
  private final Chance chance;

  Operator(Simulation simulation, World world) {
    this.simulation = simulation;
    this.world = world;
    chance = simulation.chance;
  }

  boolean maybeCreateShard() {
    List<Integer> replicas = new ArrayList<>();
    for (int id = 1; id <= world.replicas(); id++) {
      replicas.add(id);
    }
    CreateShard change = new CreateShard(Simulation.SHARD, replicas, 0);
    if (simulation.authority.apply(change) instanceof ChangeResult.Applied) {
      simulation.authority.apply(
          new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, world.minInsyncReplicas()));
      simulation.authority.apply(
          new ChangeSetting(ClusterSetting.READ_LEASE, world.readLeaseMillis()));
      return true;
    }
    return false;
  }

  void start() {
    if (world.givesUp()) {
      simulation.schedule(chance.between(100_000, 1_000_000), this::maybeForce);
    }
    if (world.divisions() > 0) {
      simulation.schedule(
          chance.between(1, world.faultsMicros() / 2), () -> divide(world.divisions()));
    }
    if (world.operatorMicros() > 0) {
      simulation.schedule(chance.between(1, world.operatorMicros()), this::act);
    }
  }

  private void act() {
    ShardMetadata shard = simulation.shardOrNull();
    if (simulation.isLiveness() || shard == null) {
      return;
    }
    MetadataChange change = change(shard);
    simulation.log(() -> "operator: " + change);
    simulation.counts.operatorChanges++;
    simulation.network.deliver(() -> simulation.authority.onProposal(change, result -> {}));
    if (world.readLeaseMillis() > 0 && change instanceof ChangeSetting set) {
      int millis = Math.min(set.value() * world.readLeaseMillis() / 2, ReadLease.MAX_MILLIS);
      ChangeSetting lease = new ChangeSetting(ClusterSetting.READ_LEASE, millis);
      simulation.network.deliver(() -> simulation.authority.onProposal(lease, result -> {}));
    }
    start();
  }

  /**
   * Requests a division at a key above all keys that clients write. The simulated shard therefore
   * keeps all data, and the run can continue with it.
   */
  private void divide(int times) {
    Key at = Key.of(new byte[] {(byte) ('m' + times)});
    simulation.network.deliver(
        () ->
            simulation.authority.onProposal(
                new SplitChange.PlanSplit(Simulation.SHARD, at), result -> {}));
    if (times > 1) {
      simulation.schedule(
          chance.between(1, world.faultsMicros() / 2),
          () -> divide(simulation.isLiveness() ? 1 : times - 1));
    }
    simulation.schedule(chance.between(1, 2 * world.faultsMicros()), this::maybeMerge);
  }

  /** Merges one of the new, empty shards into its left neighbour, usually the simulated shard. */
  private void maybeMerge() {
    List<ShardMetadata> inOrder = simulation.authority.metadata().shardsByKey();
    int place = chance.between(1, 3);
    ShardMetadata shard = place < inOrder.size() ? inOrder.get(place) : null;
    if (shard == null || shard.shard() == Simulation.SHARD || !shard.hasLeader()) {
      return;
    }
    ShardMetadata into = inOrder.get(place - 1);
    simulation.authority.onProposal(
        new MergeChange.PlanMerge(shard.shard(), MergePlan.of(shard, into, Long.MAX_VALUE)),
        result -> {});
    simulation.authority.onProposal(
        new MergeChange.Merge(
            shard.shard(),
            shard.leader(),
            shard.epoch(),
            shard.version() + 1,
            shard.epoch(),
            shard.keys().originOrThrow().endOffset()),
        result -> simulation.counts.merges += result instanceof ChangeResult.Applied ? 1 : 0);
  }

  /**
   * Forces a random replica to lead if the shard has no leader. The change is refused as long as
   * another replica can lead.
   */
  private void maybeForce() {
    simulation.schedule(chance.between(100_000, 1_000_000), this::maybeForce);
    ShardMetadata shard = simulation.shardOrNull();
    if (shard != null && !shard.hasLeader()) {
      simulation.authority.onProposal(
          new ForceLeader(shard.shard(), shard.epoch(), chance.pick(shard.replicas())),
          result -> {});
    }
  }

  private MetadataChange change(ShardMetadata shard) {
    int any = chance.between(1, world.nodes());
    int replica = chance.pick(shard.replicas());
    int what = chance.between(1, 100);
    if (what <= 60 || (what > 75 && world.spares() == 0)) {
      return new Transfer(shard.shard(), shard.epoch(), chance.pick(shard.isr()).nodeId());
    } else if (what <= 75) {
      return new ChangeSetting(
          ClusterSetting.MIN_INSYNC_REPLICAS, chance.between(0, world.replicas()));
    } else if (shard.pending() != null) {
      return chance.coin()
          ? new CancelAdd(shard.shard())
          : new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, chance.between(0, 1));
    } else if (shard.replicas().size() >= world.replicas()
        && (shard.replicas().contains(any) || chance.coin())) {
      return new RemoveReplica(shard.shard(), replica);
    }
    int removing = chance.coin() ? replica : NodeMetadata.NONE;
    return new AddReplica(shard.shard(), any, removing);
  }

  /** Reverts only those of the operator's changes that could keep the run from finishing. */
  void endFaults() {
    ShardMetadata shard = simulation.shardOrNull();
    simulation.authority.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 0));
    if (shard != null && shard.pending() != null && chance.coin()) {
      simulation.authority.apply(new CancelAdd(shard.shard()));
    }
  }
}
