package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-sync replicas (ISR) as their leader sees them: those that the cluster has agreed on, and
 * the changes that the leader proposes.
 *
 * <p>A proposal may still take effect late, whatever answer the leader got. So until the leader
 * sees a newer version of the metadata, any ISR that it has proposed may become the agreed one. All
 * their members count: they are the <b>maximal ISR</b> (KIP-497, KIP-966).
 *
 * <p>For each proposal, the leader works out the ISR that it {@linkplain #wanted wants}. If that
 * would be too small, {@link AbsentReplicas} may keep members in it that have failed or lag. A
 * <i>learner</i> is a new replica that is still catching up, often to replace another one. A
 * proposal names each member's process, which is a node, its disk, and an incarnation that
 * identifies one start. In this way it tells the quorum which processes the leader has seen with
 * every committed record.
 */
final class InSyncReplicas {
  /** The limit of {@link #repeatTicks}, as a multiple of its first value. */
  private static final int MAX_BACKOFF = 16;

  private final ReplicaContext context;
  private final Followers followers;
  private final AbsentReplicas absentReplicas;

  /** The log end when the epoch began. */
  private final long epochStartOffset;

  /** How long a follower may take to acknowledge the first record of the epoch. */
  private final int openingTicks;

  /** The newest metadata of the shard that this leader has seen, with the agreed ISR. */
  private ShardMetadata agreed;

  private List<IsrMember> maximal;

  /** Followers that keep up, and may enter as soon as they have reached the high watermark. */
  private List<IsrMember> approaching = List.of();

  /**
   * True if this leader has proposed an ISR change since {@link #agreed} got its current version.
   */
  private boolean proposed;

  /** The number of members in the last proposal. */
  private int proposedSize;

  private int ticksSinceProposal;

  /** How long to wait before repeating a proposal. Grows, because the quorum may be busy. */
  private int repeatTicks;

  /**
   * @param patience the factor, at least 1, by which timeouts are stretched on nodes with many
   *     replicas
   */
  InSyncReplicas(
      ReplicaContext context,
      Followers followers,
      ShardMetadata agreed,
      long epochStartOffset,
      int patience) {
    // The extra time counts twice, because the epoch's first record is written twice in turn: by
    // the leader, then by the follower. A patience of 1 gives just the lag timeout.
    openingTicks = (2 * patience - 1) * context.options().replication().isrLagTicks();
    this.context = context;
    this.followers = followers;
    absentReplicas = new AbsentReplicas(followers, context.options().replication());
    this.agreed = agreed;
    this.epochStartOffset = epochStartOffset;
    maximal = agreed.isr();
  }

  ShardMetadata agreed() {
    return agreed;
  }

  /** Returns every replica that may be elected next, this one included. */
  List<IsrMember> maximal() {
    return maximal;
  }

  /**
   * Returns the offset below which the log may be committed, as far as the followers are concerned.
   * Commits also wait for a follower that is about to enter. Under steady writes, a follower that
   * is farther away than the others would otherwise never reach the high watermark.
   */
  long ackedOffset() {
    long acked = followers.ackedOffset(maximal);
    return approaching.isEmpty() ? acked : Math.min(acked, followers.ackedOffset(approaching));
  }

  void onMetadata(ShardMetadata shard) {
    if (shard.version() > agreed.version()) {
      agreed = shard;
      maximal = shard.isr();
      proposed = false;
    }
  }

  void onTick() {
    ticksSinceProposal++;
    absentReplicas.onTick();
  }

  /**
   * Returns the change to propose now, or null. From now on, the members that it proposes are in
   * the maximal ISR.
   *
   * @param mayAdmit false if no replica may enter the ISR
   * @param isAwaited true if a client waits for a commit or a read
   */
  @Nullable AlterIsr nextProposalOrNull(
      ClusterMetadata metadata, boolean mayAdmit, boolean isAwaited) {
    List<ProcessId> wanted = wanted(metadata, mayAdmit);
    List<IsrMember> absent = absent(wanted, metadata);
    boolean anyLags = !absent.isEmpty() && anyOtherRuns(wanted, metadata);
    absentReplicas
        .keep(absent, agreed, metadata, isAwaited, anyLags)
        .forEach(member -> wanted.add(unseen(member)));
    int usual = context.options().replication().proposalTicks();
    if (wanted.size() != proposedSize) {
      repeatTicks = usual; // a different ISR is proposed without the backoff
    }
    boolean isDue =
        proposed
            ? ticksSinceProposal >= repeatTicks
            : !isAgreed(wanted) || isNewlyChecked(wanted, metadata);
    if (!isDue) {
      return null;
    }
    repeatTicks = proposed ? Math.min(2 * repeatTicks, MAX_BACKOFF * usual) : usual;
    proposed = true;
    proposedSize = wanted.size();
    ticksSinceProposal = 0;
    List<IsrMember> counted = new ArrayList<>(maximal);
    for (ProcessId process : wanted) {
      if (!counted.contains(process.member())) {
        counted.add(process.member());
      }
    }
    maximal = List.copyOf(counted);
    return new AlterIsr(
        context.shard(), context.self().nodeId(), agreed.epoch(), agreed.version(), wanted);
  }

  private boolean isAgreed(List<ProcessId> wanted) {
    return wanted.size() == agreed.isr().size()
        && wanted.stream().allMatch(process -> agreed.isr().contains(process.member()));
  }

  /**
   * True if the leader has verified that all ISR members have every committed record, but the
   * metadata does not record that check yet. A member that has restarted needs the check, because
   * its disk may be an old copy. The leader records the check by proposing the unchanged ISR.
   */
  private boolean isNewlyChecked(List<ProcessId> wanted, ClusterMetadata metadata) {
    return agreed.isr().size() > 1
        && !metadata.isChecked(agreed)
        && wanted.stream().noneMatch(process -> process.incarnation() == AlterIsr.NOT_SEEN);
  }

  // Who should be in sync

  /**
   * Returns the desired ISR: the members that may stay, followed by the replicas that may enter.
   */
  private List<ProcessId> wanted(ClusterMetadata metadata, boolean mayAdmit) {
    List<ProcessId> wanted = new ArrayList<>();
    for (IsrMember member : agreed.isr()) {
      if (member.nodeId() == context.self().nodeId()) {
        wanted.add(context.self());
      } else {
        FollowerProgress follower = followers.progress(member.nodeId());
        if (mayStay(member, follower, metadata)) {
          wanted.add(processOf(member, follower));
        }
      }
    }
    List<IsrMember> behind = new ArrayList<>();
    for (FollowerProgress follower : followers.all()) {
      if (mayAdmit && mayComeIn(follower, metadata)) {
        if (hasCommitted(follower)) {
          wanted.add(follower.process());
        } else {
          behind.add(follower.process().member());
        }
      }
    }
    approaching = behind;
    PendingMembership pending = agreed.pending();
    if (pending != null && leavesTooFew(wanted, pending, metadata)) {
      wanted.removeIf(process -> process.nodeId() == pending.adding());
    }
    return wanted;
  }

  /**
   * Returns the members that are not wanted but could still lead without loss. Returns none if the
   * ISR is large enough without them.
   */
  private List<IsrMember> absent(List<ProcessId> wanted, ClusterMetadata metadata) {
    if (wanted.size() >= metadata.smallestIsr(agreed)) {
      return List.of();
    }
    List<Integer> settled = new ArrayList<>(wanted.stream().map(ProcessId::nodeId).toList());
    PendingMembership pending = agreed.pending();
    if (pending != null && settled.contains(pending.adding())) {
      settled.add(pending.removing()); // the learner takes its place
    }
    return agreed.isr().stream()
        .filter(member -> !settled.contains(member.nodeId()))
        .filter(member -> isIntact(member, followers.progress(member.nodeId()), metadata))
        .toList();
  }

  /** True if a replica or learner is not in the wanted ISR, although its node is alive. */
  private boolean anyOtherRuns(List<ProcessId> wanted, ClusterMetadata metadata) {
    return metadata.nodes().values().stream()
        .filter(node -> node.alive() && agreed.involves(node.nodeId()))
        .anyMatch(node -> wanted.stream().noneMatch(other -> other.nodeId() == node.nodeId()));
  }

  /** False if the member's disk was replaced, or has lost committed records. */
  private boolean isIntact(IsrMember member, FollowerProgress follower, ClusterMetadata metadata) {
    NodeMetadata node = metadata.nodes().get(member.nodeId());
    boolean hasOtherDisk = follower.isJoined() && !follower.isOnDiskOf(member);
    return node != null
        && node.storeId().equals(member.storeId())
        && !hasOtherDisk
        && !follower.lacksCommitted();
  }

  private boolean mayStay(IsrMember member, FollowerProgress follower, ClusterMetadata metadata) {
    return metadata.isElectable(member)
        && isIntact(member, follower, metadata)
        && !follower.isConnectionLost()
        && (!follower.lagsTooLong() || mayStillOpen(follower));
  }

  /**
   * True if the follower still has extra time to acknowledge the first record of the epoch. That
   * record needs a new file, and hundreds of other shards may need one at the same time.
   */
  private boolean mayStillOpen(FollowerProgress follower) {
    return context.status().role() == ReplicaStatus.Role.OPENING_EPOCH
        && follower.lagTicks() <= openingTicks;
  }

  /**
   * Returns the process to name for a member in a proposal. Its incarnation is {@code NOT_SEEN}
   * until the leader has seen that the member has everything committed.
   */
  private ProcessId processOf(IsrMember member, FollowerProgress follower) {
    return follower.isOnDiskOf(member) && hasCommitted(follower)
        ? follower.process()
        : unseen(member);
  }

  private static ProcessId unseen(IsrMember member) {
    return new ProcessId(member.nodeId(), member.storeId(), AlterIsr.NOT_SEEN);
  }

  private boolean mayComeIn(FollowerProgress follower, ClusterMetadata metadata) {
    if (!follower.isJoined()
        || agreed.memberOrNull(follower.nodeId()) != null
        || !agreed.involves(follower.nodeId())) {
      return false;
    }
    return metadata.isAlive(follower.nodeId())
        && metadata.isRegistered(follower.process())
        && follower.hasKeptUp();
  }

  /**
   * True if the follower has everything that is committed. The high watermark alone does not show
   * that, because a new leader's may be lower than the previous leader's. So the follower must also
   * have reached the start of the epoch, below which lies all that earlier leaders have committed.
   */
  private boolean hasCommitted(FollowerProgress follower) {
    return follower.ackedOffset() >= context.status().highWatermark()
        && follower.ackedOffset() >= epochStartOffset;
  }

  /**
   * True if admitting the learner would leave too few replicas in sync. The change that admits a
   * learner also removes the replica that it replaces. If that replica is in sync and still needed,
   * the learner must wait, because it could otherwise become the only copy.
   */
  private boolean leavesTooFew(
      List<ProcessId> wanted, PendingMembership pending, ClusterMetadata metadata) {
    int needed = metadata.minInsyncReplicas(agreed.replicas().size());
    return wanted.size() - 1 < needed
        && wanted.stream().anyMatch(process -> process.nodeId() == pending.removing());
  }
}
