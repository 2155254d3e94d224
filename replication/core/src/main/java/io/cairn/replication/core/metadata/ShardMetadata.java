package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Key;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard as the cluster knows it.
 *
 * @param shard its number
 * @param keys the keys that it has
 * @param replicas the nodes that hold it, the preferred leader first; without a learner
 * @param pending the change of the replicas that is under way, if any
 * @param leader the node that leads it, or {@link NodeMetadata#NONE}
 * @param epoch the epoch of the newest leader. Each epoch has had one leader.
 * @param isr the in-sync replicas, in the order of the replicas; never empty. Each of them has all
 *     that is committed on its disk. Failed ones stay until a leader takes them out. Only these can
 *     be elected.
 * @param forcedEpoch the newest epoch whose leader was forced with loss of data; 0 for none
 * @param blindEpoch the newest epoch whose leader was elected although its log could not be
 *     compared with enough others, so that it may have run on an old copy of its disk; 0 for none
 * @param checkedAtVersion the version of the cluster metadata at which a leader had last verified
 *     that each in-sync replica has everything committed. A node that has registered later has
 *     restarted since, perhaps on an old copy of its disk.
 * @param version counts the changes of this shard's metadata
 */
public record ShardMetadata(
    int shard,
    ShardKeys keys,
    List<Integer> replicas,
    @Nullable PendingMembership pending,
    int leader,
    long epoch,
    List<IsrMember> isr,
    long forcedEpoch,
    long blindEpoch,
    long checkedAtVersion,
    long version) {

  public ShardMetadata {
    replicas = List.copyOf(replicas);
    isr = isr.stream().sorted(inOrderOf(replicas)).toList();
    Invariant.check(!replicas.isEmpty(), "a shard has a replica; shard", shard);
    Invariant.check(areDistinct(replicas), "a node is a replica once; shard", shard);
    Invariant.check(!isr.isEmpty(), "an ISR has a member; shard", shard);
    Invariant.check(
        areDistinct(isr.stream().map(IsrMember::nodeId).toList()),
        "a node is in sync once; shard",
        shard);
    for (IsrMember member : isr) {
      Invariant.check(
          replicas.contains(member.nodeId()),
          "an ISR has only replicas; member, replicas",
          member,
          replicas);
    }
    Invariant.check(
        0 <= forcedEpoch && forcedEpoch <= epoch,
        "a forced epoch is not newer than the newest; forced, newest",
        forcedEpoch,
        epoch);
    if (leader != NodeMetadata.NONE) {
      Invariant.check(epoch > 0, "a leader has an epoch", epoch);
      Invariant.check(
          isr.stream().anyMatch(member -> member.nodeId() == leader),
          "a leader is in its ISR",
          leader,
          isr);
    }
    if (pending != null) {
      Invariant.check(!replicas.contains(pending.adding()), "a learner is not a replica", shard);
      Invariant.check(
          pending.removing() == NodeMetadata.NONE || replicas.contains(pending.removing()),
          "only a replica is replaced; shard",
          shard);
    }
  }

  private static Comparator<IsrMember> inOrderOf(List<Integer> replicas) {
    return Comparator.comparingInt(member -> replicas.indexOf(member.nodeId()));
  }

  private static boolean areDistinct(List<Integer> nodeIds) {
    return nodeIds.stream().distinct().count() == nodeIds.size();
  }

  /** Returns its first key. */
  public Key start() {
    return keys.start();
  }

  public boolean hasLeader() {
    return leader != NodeMetadata.NONE;
  }

  /**
   * Returns the newest epoch whose leader may have lacked committed records; 0 for none. Any record
   * that only a log from before this epoch has may have been acknowledged.
   */
  public long doubtfulEpoch() {
    return Math.max(forcedEpoch, blindEpoch);
  }

  /** Returns the in-sync replica on a node, whatever its store id, or null. */
  public @Nullable IsrMember memberOrNull(int nodeId) {
    for (IsrMember member : isr) {
      if (member.nodeId() == nodeId) {
        return member;
      }
    }
    return null;
  }

  /** True if the node is a replica or the learner. */
  public boolean involves(int nodeId) {
    return replicas.contains(nodeId) || (pending != null && pending.adding() == nodeId);
  }

  public static int majority(int replicas) {
    return replicas / 2 + 1;
  }

  ShardMetadata withLeader(int newLeader) {
    long newEpoch = newLeader == NodeMetadata.NONE ? epoch : epoch + 1;
    return next(keys, replicas, pending, newLeader, newEpoch, isr);
  }

  /**
   * Makes a node the leader and the only in-sync replica. Any log records that only other replicas
   * have are lost.
   */
  ShardMetadata forced(IsrMember newLeader) {
    return new ShardMetadata(
        shard,
        keys,
        replicas,
        pending,
        newLeader.nodeId(),
        epoch + 1,
        List.of(newLeader),
        epoch + 1,
        blindEpoch,
        checkedAtVersion,
        version + 1);
  }

  /** Records that the leader of this epoch was elected without a comparison of the logs. */
  ShardMetadata electedBlind() {
    return new ShardMetadata(
        shard,
        keys,
        replicas,
        pending,
        leader,
        epoch,
        isr,
        forcedEpoch,
        epoch,
        checkedAtVersion,
        version);
  }

  ShardMetadata withIsr(List<IsrMember> newIsr) {
    return next(keys, replicas, pending, leader, epoch, newIsr);
  }

  /** Takes the leader out of the in-sync replicas. The shard then needs an election. */
  ShardMetadata withoutLeader() {
    List<IsrMember> others = isr.stream().filter(member -> member.nodeId() != leader).toList();
    return next(keys, replicas, pending, NodeMetadata.NONE, epoch, others);
  }

  ShardMetadata withPending(@Nullable PendingMembership newPending) {
    return next(keys, replicas, newPending, leader, epoch, isr);
  }

  /**
   * Changes the replicas, and ends the pending change. The leader stays only if it is in the new
   * ISR.
   */
  ShardMetadata withReplicas(List<Integer> newReplicas, List<IsrMember> newIsr) {
    boolean leaderStays = newIsr.stream().anyMatch(member -> member.nodeId() == leader);
    return next(keys, newReplicas, null, leaderStays ? leader : NodeMetadata.NONE, epoch, newIsr);
  }

  ShardMetadata withKeys(ShardKeys newKeys) {
    return next(newKeys, replicas, pending, leader, epoch, isr);
  }

  /** Returns the shard's next version, which has these parts. */
  private ShardMetadata next(
      ShardKeys newKeys,
      List<Integer> newReplicas,
      @Nullable PendingMembership newPending,
      int newLeader,
      long newEpoch,
      List<IsrMember> newIsr) {
    return new ShardMetadata(
        shard,
        newKeys,
        newReplicas,
        newPending,
        newLeader,
        newEpoch,
        newIsr,
        forcedEpoch,
        blindEpoch,
        checkedAtVersion,
        version + 1);
  }

  /** Returns a copy with this version, so that a change made in two steps counts as one. */
  ShardMetadata atVersion(long newVersion) {
    return new ShardMetadata(
        shard,
        keys,
        replicas,
        pending,
        leader,
        epoch,
        isr,
        forcedEpoch,
        blindEpoch,
        checkedAtVersion,
        newVersion);
  }

  /** Records that the leader has seen the logs of all in-sync replicas. */
  ShardMetadata checkedAt(long metadataVersion) {
    return new ShardMetadata(
        shard,
        keys,
        replicas,
        pending,
        leader,
        epoch,
        isr,
        forcedEpoch,
        blindEpoch,
        metadataVersion,
        version);
  }

  /** Refuses a leader's compare-and-set unless it names this epoch and version. */
  @Nullable ChangeResult staleOrNull(int proposer, long itsEpoch, long expectedVersion) {
    if (epoch != itsEpoch || leader != proposer) {
      return ClusterMetadata.refused(
          ChangeResult.Refusal.STALE_EPOCH,
          "node " + proposer + " does not lead shard " + shard + " in epoch " + itsEpoch);
    }
    return version == expectedVersion
        ? null
        : ClusterMetadata.refused(
            ChangeResult.Refusal.STALE_VERSION,
            "shard " + shard + " is at version " + version + ", not " + expectedVersion);
  }
}
