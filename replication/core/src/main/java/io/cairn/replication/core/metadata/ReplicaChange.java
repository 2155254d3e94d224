package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.notAReplica;
import static io.cairn.replication.core.metadata.ClusterMetadata.notAlive;
import static io.cairn.replication.core.metadata.ClusterMetadata.refused;
import static io.cairn.replication.core.metadata.ClusterMetadata.unknownNode;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.record.Key;
import java.util.ArrayList;
import java.util.List;

/** Changes which nodes hold a shard. A shard can have only one such change at a time. */
public sealed interface ReplicaChange extends MetadataChange {

  /**
   * Creates a shard. Its first replica leads it.
   *
   * @param start its first key; no other shard has the same
   * @param lastEpoch the newest epoch in the log that the first replica already has; 0 if it has
   *     none. If it has a log, the other replicas must catch up before they are in sync.
   */
  record CreateShard(int shard, Key start, List<Integer> replicas, long lastEpoch)
      implements ReplicaChange {

    public CreateShard {
      replicas = List.copyOf(replicas);
    }

    /** Creates the first shard, whose range starts at the empty key. */
    public CreateShard(int shard, List<Integer> replicas, long lastEpoch) {
      this(shard, Key.EMPTY, replicas, lastEpoch);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      if (before.shards().containsKey(shard) || before.isMerged(shard)) {
        return refused(Refusal.INVALID, "shard " + shard + " exists already, or has existed");
      }
      if (shard < 0
          || lastEpoch < 0
          || replicas.isEmpty()
          || replicas.stream().distinct().count() < replicas.size()) {
        return refused(
            Refusal.INVALID, "a shard needs a number from 0 on, and replicas on different nodes");
      }
      if (before.shards().isEmpty() != start.equals(Key.EMPTY)
          || before.shards().values().stream().anyMatch(other -> other.start().equals(start))) {
        return refused(
            Refusal.INVALID,
            "the first shard begins with the first key, and each other one with a key of its own");
      }
      List<IsrMember> isr = new ArrayList<>();
      for (int nodeId : replicas) {
        NodeMetadata node = before.nodes().get(nodeId);
        if (node == null) {
          return unknownNode(nodeId);
        }
        if (!node.alive()) {
          return notAlive(nodeId);
        }
        if (isr.isEmpty() || lastEpoch == 0) {
          isr.add(new IsrMember(nodeId, node.storeId()));
        }
      }
      return new Applied(
          before.withShard(
              new ShardMetadata(
                  shard,
                  ShardKeys.from(start),
                  replicas,
                  null,
                  replicas.getFirst(),
                  lastEpoch + 1,
                  isr,
                  0,
                  0,
                  before.version() + 1,
                  1)));
    }
  }

  /**
   * Creates all shards of a new cluster at once, so that nobody sees an incomplete set of shards.
   * The cluster then has the newest feature level that all of its nodes know.
   *
   * @param shards in the order of their numbers, which begin with 0
   */
  record CreateShards(List<CreateShard> shards) implements ReplicaChange {

    public CreateShards {
      shards = List.copyOf(shards);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before) {
      if (!before.shards().isEmpty()) {
        return refused(Refusal.INVALID, "the shards of this cluster exist already");
      }
      ClusterMetadata after = before;
      for (int number = 0; number < shards.size(); number++) {
        if (shards.get(number).shard() != number) {
          return refused(Refusal.INVALID, "the shards of a cluster are numbered from 0 on");
        }
        ChangeResult result = shards.get(number).applyTo(after);
        if (!(result instanceof Applied applied)) {
          return result;
        }
        after = applied.metadata();
      }
      return new Applied(after.withLevel(FeatureLevel.newestOf(after.nodes().values())));
    }
  }

  /**
   * Adds a node as a learner, which copies the shard. It becomes a replica when it is in sync.
   *
   * @param removing the replica that it then replaces, or {@link NodeMetadata#NONE}
   */
  record AddReplica(int shard, int adding, int removing) implements ReplicaChange, ShardBatch.Part {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (old.pending() != null) {
        return changePending(shard);
      }
      if (!before.nodes().containsKey(adding)) {
        return unknownNode(adding);
      }
      if (old.replicas().contains(adding)) {
        return refused(
            Refusal.ALREADY_A_REPLICA, "node " + adding + " already holds shard " + shard);
      }
      if (removing != NodeMetadata.NONE && !old.replicas().contains(removing)) {
        return notAReplica(removing, shard);
      }
      return new Applied(
          before.withShard(
              old.withPending(new PendingMembership(adding, removing, before.version() + 1))));
    }
  }

  /** Takes back an {@link AddReplica}. */
  record CancelAdd(int shard) implements ReplicaChange, ShardBatch.Part {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      return old.pending() == null
          ? refused(
              Refusal.NO_CHANGE_PENDING, "the replicas of shard " + shard + " are not changing")
          : new Applied(before.withShard(old.withPending(null)));
    }
  }

  /** Removes a node's replica. If that node is the leader, another in-sync replica takes over. */
  record RemoveReplica(int shard, int removing) implements ReplicaChange, ShardBatch.Part {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (old.pending() != null) {
        return changePending(shard);
      }
      if (!old.replicas().contains(removing)) {
        return notAReplica(removing, shard);
      }
      List<Integer> replicas = new ArrayList<>(old.replicas());
      replicas.removeIf(nodeId -> nodeId == removing);
      List<IsrMember> isr = new ArrayList<>(old.isr());
      isr.removeIf(member -> member.nodeId() == removing);
      long living = isr.stream().filter(before::isElectable).count();
      int needed = Math.max(1, before.minInsyncReplicas(replicas.size()));
      if (living < needed) {
        return refused(
            Refusal.TOO_FEW_IN_SYNC,
            "without node "
                + removing
                + " shard "
                + shard
                + " would have "
                + living
                + " running in-sync replicas, and it needs "
                + needed
                + ": add a replica first, or wait until one has caught up");
      }
      if (!before.election().mayShrink(old, isr)) {
        return ShardElection.noCheckedRemains(shard);
      }
      return new Applied(before.withShard(withReplicas(before, old, replicas, isr)));
    }
  }

  /** Changes the replicas. If the leader is no longer among them, elects another one at once. */
  static ShardMetadata withReplicas(
      ClusterMetadata before, ShardMetadata old, List<Integer> replicas, List<IsrMember> isr) {
    ShardMetadata changed = old.withReplicas(replicas, isr);
    if (changed.hasLeader() || !old.hasLeader()) {
      return changed;
    }
    return before.election().maybeElect(changed, List.of()).atVersion(changed.version());
  }

  private static ChangeResult changePending(int shard) {
    return refused(
        Refusal.CHANGE_PENDING,
        "the replicas of shard " + shard + " are changing already: wait for it, or cancel it");
  }
}
