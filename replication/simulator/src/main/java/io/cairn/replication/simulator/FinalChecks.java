package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.check.HistoryChecks;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Folder;
import io.cairn.replication.simulator.node.RunningReplica;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.node.SimulatedProcess;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import io.cairn.replication.simulator.world.World;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides when a run may end, and checks the cluster then. */
final class FinalChecks {
  private final Cluster cluster;
  private final World world;

  FinalChecks(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
  }

  /**
   * Returns why the run may not end yet, or null. At the end each shard has a leader, all its
   * replicas are in sync and hold the same data, and nothing is under way.
   */
  @Nullable String whatIsMissingOrNull() {
    ClusterMetadata metadata = cluster.metadata();
    for (ShardMetadata shard : metadata.shards().values()) {
      String missing = whatIsMissingOrNull(shard);
      if (missing != null) {
        return missing + " (shard " + shard.shard() + ")";
      }
    }
    for (SimulatedNode node : cluster.nodes()) {
      for (int number : node.disk().folders.keySet()) {
        ShardMetadata shard = metadata.shards().get(number);
        if (shard == null || !shard.involves(node.id())) {
          return "node " + node.id() + " has not deleted shard " + number;
        }
      }
    }
    if (cluster.second.runningOrNull() != null) {
      return "two processes run as one node";
    }
    if (Keys.ALL.stream()
        .map(cluster.truth.ledger::newest)
        .anyMatch(value -> value != null && value.expiryMillis() != 0)) {
      return "some keys have not expired";
    }
    return cluster.authority.isAtRest() ? null : "placement has not come to an end";
  }

  private @Nullable String whatIsMissingOrNull(ShardMetadata shard) {
    if (!shard.hasLeader()) {
      return "the shard has no leader";
    }
    if (shard.pending() != null
        || shard.keys().splitAt() != null
        || shard.keys().mergePlan() != null) {
      return "a planned change has not happened";
    }
    RunningReplica leader = replicaOrNull(shard.leader(), shard);
    if (leader == null
        || leader.status().role() != Role.LEADER
        || leader.status().epoch() != shard.epoch()) {
      return "node " + shard.leader() + " should lead, but does not serve";
    }
    if (!leader.folder().store.transactions().isEmpty()) {
      return "a transaction has not ended";
    }
    long end = leader.status().logEndOffset();
    for (int nodeId : shard.replicas()) {
      IsrMember member = shard.memberOrNull(nodeId);
      if (member == null || !cluster.holds(member, shard.shard())) {
        return "node " + nodeId + " is not in sync";
      }
      RunningReplica replica = replicaOrNull(nodeId, shard);
      if (replica == null) {
        return "node " + nodeId + " is not ready";
      }
      ReplicaStatus status = replica.status();
      if (status.appliedOffset() != end || status.logEndOffset() != end) {
        return "node "
            + nodeId
            + " has a log up to "
            + status.logEndOffset()
            + " and a store up to "
            + status.appliedOffset()
            + ", but the leader's log ends at "
            + end;
      }
      String open = replica.checks().openOrNull();
      if (open != null) {
        return open + " by node " + nodeId;
      }
    }
    return null;
  }

  private @Nullable RunningReplica replicaOrNull(int nodeId, ShardMetadata shard) {
    SimulatedProcess process = cluster.node(nodeId).processOrNull();
    return process == null || !process.isReady()
        ? null
        : process.shards().replicaOrNull(shard.shard());
  }

  void check() {
    cluster.metadata().shards().values().forEach(this::checkStores);
    if (!world.hasHappened(Event.FORCED_LEADERS)) {
      cluster.truth.cuts.check();
      new HistoryChecks(cluster.truth).check();
      if (Stream.of(Event.WIPES, Event.RESTORES, Event.TAKEOVERS, Event.UNMOUNTS)
          .noneMatch(world::hasHappened)) {
        cluster.truth.requireNothingIsLost();
      }
    }
  }

  /** Fails unless each replica has the newest values of the shard's keys, and no other keys. */
  private void checkStores(ShardMetadata shard) {
    List<String> own = Keys.within(cluster.metadata().keysOf(shard));
    for (int nodeId : shard.replicas()) {
      Folder folder = Invariant.checkPresent(replicaOrNull(nodeId, shard), "a replica").folder();
      folder.truth.checkStore(folder.store);
      for (String key : Keys.ALL) {
        Versioned expected = own.contains(key) ? cluster.truth.ledger.newest(key) : null;
        if (!Versioned.isSame(folder.store.get(key), expected)) {
          throw new Failure(
              "a replica holds " + key + "=" + folder.store.get(key) + " instead of " + expected);
        }
      }
    }
  }
}
