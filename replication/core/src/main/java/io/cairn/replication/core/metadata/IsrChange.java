package io.cairn.replication.core.metadata;

import static io.cairn.replication.core.metadata.ClusterMetadata.notAReplica;
import static io.cairn.replication.core.metadata.ClusterMetadata.notAlive;
import static io.cairn.replication.core.metadata.ClusterMetadata.refused;
import static io.cairn.replication.core.metadata.ClusterMetadata.unknownNode;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A change of the in-sync replicas of a shard (its ISR), or of its leader.
 *
 * <p>Each change is proposed to the metadata quorum, and checked when it is applied. The
 * <i>agreed</i> ISR is the one in the metadata. A <i>learner</i> is a node that is copying the
 * shard in order to become a replica. An <i>incarnation</i> identifies one start of a node's
 * process. A member of the ISR is <i>checked</i> if a leader has seen its log since it last
 * restarted. An unchecked member may run on an old copy of its disk, and so lack committed records.
 */
public sealed interface IsrChange extends ShardChange {

  /**
   * The leader sets the list of its in-sync replicas. This is a compare-and-set on epoch and
   * version.
   *
   * <p>No other change adds a replica to the ISR within an epoch: {@link
   * ReplicaChange.RemoveReplica} only takes one out, and {@link ForceLeader} begins another epoch.
   * A leader commits a record only when the members of the ISR that it knows, and of its own open
   * proposals, have that record. So those members always include the agreed ISR, from which the
   * next leader comes.
   *
   * <p>A learner that enters the ISR becomes a replica, and the replica that it replaces is
   * removed. The change is refused if the replaced replica is in sync, and too few in-sync replicas
   * for a STRONG write would remain. Any removal needs a {@linkplain ShardElection#mayShrink
   * checked member that remains}.
   *
   * <p>Setting the same ISR again counts as a change. It raises the version, so no earlier proposal
   * can be accepted any more, and the leader need no longer wait for their members. It also records
   * that the leader has seen the logs of members that have restarted.
   *
   * @param isr the processes that are in sync. {@link #NOT_SEEN} is the incarnation of a member
   *     whose log the leader has not seen yet.
   * @param expectedVersion the version of the shard's metadata that the leader knew
   */
  record AlterIsr(int shard, int leader, long epoch, long expectedVersion, List<ProcessId> isr)
      implements IsrChange {

    /** No process has this incarnation. */
    public static final long NOT_SEEN = 0;

    public AlterIsr {
      isr = List.copyOf(isr);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      ChangeResult refusal = refusalOrNull(before, old);
      return refusal == null ? new Applied(before.withShard(shardAfter(before, old))) : refusal;
    }

    /**
     * Returns this proposal amended to keep those members that it would remove and that {@code
     * stays} accepts. Returns null if the ISR would then be unchanged. The leader need not learn of
     * the amendment, because it keeps waiting for all agreed members until it sees a newer version.
     */
    @Nullable AlterIsr keepingOrNull(ShardMetadata agreed, Predicate<IsrMember> stays) {
      if (agreed.version() != expectedVersion) {
        return this;
      }
      List<ProcessId> kept = new ArrayList<>(isr);
      for (IsrMember member : agreed.isr()) {
        if (isr.stream().noneMatch(named -> named.nodeId() == member.nodeId())
            && stays.test(member)) {
          kept.add(new ProcessId(member.nodeId(), member.storeId(), NOT_SEEN));
        }
      }
      boolean isAgreed =
          kept.size() == agreed.isr().size()
              && kept.stream().map(ProcessId::member).allMatch(agreed.isr()::contains);
      return isAgreed && kept.size() > isr.size()
          ? null
          : new AlterIsr(shard, leader, epoch, expectedVersion, kept);
    }

    @Nullable ChangeResult refusalOrNull(ClusterMetadata before, ShardMetadata old) {
      ChangeResult stale = old.staleOrNull(leader, epoch, expectedVersion);
      if (stale != null) {
        return stale;
      }
      if (isr.stream().noneMatch(candidate -> candidate.nodeId() == leader)
          || isr.stream().map(ProcessId::nodeId).distinct().count() < isr.size()) {
        return refused(Refusal.INVALID, "an ISR contains its leader, and each node once");
      }
      for (ProcessId candidate : isr) {
        if (!old.isr().contains(candidate.member())) {
          ChangeResult refusal = newcomerRefusalOrNull(before, old, candidate);
          if (refusal != null) {
            return refusal;
          }
        }
      }
      ShardMetadata after = after(before, old);
      int needed = before.minInsyncReplicas(after.replicas().size());
      // The result is smaller than the proposal only if a learner displaces an in-sync replica.
      if (after.isr().size() < Math.min(isr.size(), needed)) {
        return refused(
            Refusal.TOO_FEW_IN_SYNC,
            "the replica to be replaced on shard "
                + shard
                + " is needed until "
                + needed
                + " others are in sync");
      }
      // The leader names a member's current incarnation only after it has seen its log. Such a
      // member is as good as checked, although the metadata does not say so yet.
      boolean isSeen =
          isr.stream()
              .anyMatch(named -> before.isRegistered(named) && before.isElectable(named.member()));
      return isSeen || before.election().mayShrink(old, after.isr())
          ? null
          : ShardElection.noCheckedRemains(shard);
    }

    /**
     * Returns the shard with this change applied, which {@link #refusalOrNull} must have accepted.
     * If the proposal names the current process of every member, all of them become checked.
     */
    ShardMetadata shardAfter(ClusterMetadata before, ShardMetadata old) {
      ShardMetadata after = after(before, old);
      boolean allSeen = isr.stream().allMatch(before::isRegistered);
      return allSeen ? after.checkedAt(before.version() + 1) : after;
    }

    private static @Nullable ChangeResult newcomerRefusalOrNull(
        ClusterMetadata before, ShardMetadata shard, ProcessId candidate) {
      NodeMetadata node = before.nodes().get(candidate.nodeId());
      if (node == null) {
        return unknownNode(candidate.nodeId());
      }
      if (!shard.involves(candidate.nodeId())) {
        return notAReplica(candidate.nodeId(), shard.shard());
      }
      if (!node.holds(candidate.member()) || node.incarnation() != candidate.incarnation()) {
        return refused(
            Refusal.STALE_INCARNATION,
            "node " + candidate.nodeId() + " has restarted since it had caught up");
      }
      return node.alive() ? null : notAlive(candidate.nodeId());
    }

    /** Returns the shard with the proposed ISR, completing a move if that admits the learner. */
    private ShardMetadata after(ClusterMetadata before, ShardMetadata old) {
      List<IsrMember> members = new ArrayList<>(isr.stream().map(ProcessId::member).toList());
      PendingMembership pending = old.pending();
      if (pending == null || members.stream().noneMatch(m -> m.nodeId() == pending.adding())) {
        return old.withIsr(members);
      }
      List<Integer> replicas = new ArrayList<>(old.replicas());
      replicas.add(pending.adding());
      replicas.removeIf(nodeId -> nodeId == pending.removing());
      members.removeIf(member -> member.nodeId() == pending.removing());
      return ReplicaChange.withReplicas(before, old, replicas, members);
    }
  }

  /**
   * Elects a leader for a shard without one, even if only a part of the in-sync replicas runs. The
   * controller proposes it when it has waited long enough for the others.
   *
   * @param knownEnds the replicas' known log ends; the longest log is preferred
   */
  record Elect(int shard, long epoch, List<LogEnd> knownEnds) implements IsrChange {

    public Elect {
      knownEnds = List.copyOf(knownEnds);
    }

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (!isDue(old)) {
        return otherEpoch(old, epoch);
      }
      return new Applied(before.withShard(before.election().elect(old, knownEnds)));
    }

    boolean isDue(ShardMetadata agreed) {
      return agreed.epoch() == epoch && !agreed.hasLeader();
    }
  }

  /**
   * The leader's log lacks something that was committed, because its disk was reverted to an older
   * state, or the leader is too damaged to run. It leaves the ISR, and another replica leads.
   *
   * <p>If {@linkplain ShardElection#mayShrink no checked member would remain}, the leader stays in
   * the ISR and only passes the lead to the next member that runs. That member removes it once it
   * has opened its own log.
   */
  record Resign(int shard, int leader, long epoch) implements IsrChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (old.epoch() != epoch || old.leader() != leader) {
        return otherEpoch(old, epoch);
      }
      if (old.isr().size() == 1) {
        return refused(
            Refusal.TOO_FEW_IN_SYNC,
            "node " + leader + " is the only in-sync replica of shard " + shard);
      }
      ShardMetadata after = old.withoutLeader();
      if (before.election().mayShrink(old, after.isr())) {
        return new Applied(before.withShard(after));
      }
      int own = old.isr().indexOf(old.memberOrNull(leader));
      for (int i = 1; i < old.isr().size(); i++) {
        IsrMember next = old.isr().get((own + i) % old.isr().size());
        if (before.isElectable(next)) {
          return new Applied(before.withShard(old.withLeader(next.nodeId())));
        }
      }
      return ShardElection.noCheckedRemains(shard);
    }
  }

  /** Makes another in-sync replica the leader. */
  record Transfer(int shard, long epoch, int target) implements IsrChange, ShardBatch.Part {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (old.epoch() != epoch) {
        return otherEpoch(old, epoch);
      }
      IsrMember member = old.memberOrNull(target);
      if (member == null) {
        return refused(
            Refusal.NOT_IN_SYNC,
            "node "
                + target
                + " is not in sync on shard "
                + shard
                + ": wait until it has caught up");
      }
      if (!before.isElectable(member)) {
        return notAlive(target);
      }
      if (!before.isChecked(old, member)) {
        return refused(
            Refusal.NOT_IN_SYNC,
            "node "
                + target
                + " has restarted, and the leader has not checked its copy of shard "
                + shard
                + " yet: try again in a moment");
      }
      return new Applied(
          old.leader() == target ? before : before.withShard(old.withLeader(target)));
    }
  }

  /**
   * Makes an out-of-sync replica the leader, because no in-sync replica comes back. The operator
   * accepts the loss of what this replica does not have.
   */
  record ForceLeader(int shard, long epoch, int target) implements IsrChange {

    @Override
    public ChangeResult applyTo(ClusterMetadata before, ShardMetadata old) {
      if (old.epoch() != epoch) {
        return otherEpoch(old, epoch);
      }
      for (IsrMember member : old.isr()) {
        if (before.isElectable(member)) {
          return refused(
              Refusal.NEEDLESS_DATA_LOSS,
              "node " + member.nodeId() + " can lead shard " + shard + " without loss of data");
        }
      }
      if (!old.replicas().contains(target)) {
        return notAReplica(target, shard);
      }
      NodeMetadata node = before.nodes().get(target);
      if (node == null || !node.alive()) {
        return notAlive(target);
      }
      return new Applied(before.withShard(old.forced(new IsrMember(target, node.storeId()))));
    }
  }

  private static ChangeResult otherEpoch(ShardMetadata shard, long epoch) {
    return refused(
        Refusal.STALE_EPOCH,
        "shard "
            + shard.shard()
            + " is in epoch "
            + shard.epoch()
            + " of leader "
            + shard.leader()
            + ", not in epoch "
            + epoch);
  }
}
