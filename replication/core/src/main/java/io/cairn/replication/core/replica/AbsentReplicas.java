package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.util.List;

/**
 * Decides how long a leader keeps absent members among the in-sync replicas (ISR), when the ISR
 * would be too small without them. A member is <i>absent</i> if it has failed or lags, but has
 * everything that is committed. {@link InSyncReplicas} asks before each proposal.
 *
 * <p>Suppose that three nodes are stopped one after the other. If the last leader shrinks the ISR
 * to itself, only that node may lead after the restart. And it gains little, because it cannot
 * confirm a STRONG write alone. While the absent members stay in the ISR, nothing is committed
 * without them, so each may lead when it returns. Kafka calls them eligible leader replicas
 * (KIP-966).
 *
 * <p>The leader therefore drops them only for a reason. It does so at once if a client waits,
 * unless most nodes of the cluster seem to be gone. It does so after {@link #PATIENCE_LAGS} if that
 * client still waits, or if a replica on a running node lags. In both cases it keeps a member that
 * {@link #mayAnswer} soon.
 *
 * <p>This is a matter of availability only. Every choice is safe.
 */
final class AbsentReplicas {
  /**
   * The longest wait for absent members once there is a reason to drop them, in lag timeouts. By
   * then, a node that is shutting down has left the metadata quorum.
   */
  private static final int PATIENCE_LAGS = 30;

  /**
   * The number of lag timeouts after which it is known whether a silent replica is slow or has
   * failed.
   */
  private static final int DOUBT_LAGS = 4;

  private final Followers followers;

  /** The lag timeout: how long a follower may lag before it normally leaves the ISR. */
  private final long lagTicks;

  /** True if members are absent, and a client waits or a running replica lags. */
  private boolean hasReasonToDrop;

  /** How long {@link #hasReasonToDrop} has been true. */
  private long waitedTicks;

  AbsentReplicas(Followers followers, ReplicaOptions.Replication options) {
    this.followers = followers;
    lagTicks = options.isrLagTicks();
  }

  void onTick() {
    waitedTicks = hasReasonToDrop ? waitedTicks + 1 : 0;
  }

  /**
   * Returns the members that stay in the ISR.
   *
   * @param absent members that have failed or lag, but have all that is committed; empty if the ISR
   *     is large enough without them
   * @param isAwaited true if a client waits for a commit or a read
   * @param anyLags true if a replica is behind although its node runs. Waiting for it might never
   *     end: its node may never count as failed, or it may be unable to catch up until something is
   *     committed.
   */
  List<IsrMember> keep(
      List<IsrMember> absent,
      ShardMetadata shard,
      ClusterMetadata metadata,
      boolean isAwaited,
      boolean anyLags) {
    hasReasonToDrop = !absent.isEmpty() && (isAwaited || anyLags);
    boolean drops =
        hasReasonToDrop
            && (waitedTicks >= PATIENCE_LAGS * lagTicks
                || (isAwaited && !areMostNodesGone(shard, metadata)));
    return drops ? absent.stream().filter(member -> mayAnswer(member, metadata)).toList() : absent;
  }

  /**
   * True if the cluster is probably being stopped. The quorum may still agree to a smaller ISR, but
   * will soon be unable to agree to anything.
   */
  private boolean areMostNodesGone(ShardMetadata shard, ClusterMetadata metadata) {
    long running =
        metadata.nodes().values().stream()
            .filter(NodeMetadata::alive)
            .filter(node -> !mayBeGone(node.nodeId(), shard))
            .count();
    return 2 * running < metadata.nodes().size();
  }

  /**
   * True if a follower's node may have stopped although the metadata still shows it as alive: its
   * connection is lost, or it has not joined this leader and {@link #DOUBT_LAGS} have not passed
   * yet.
   */
  private boolean mayBeGone(int nodeId, ShardMetadata shard) {
    if (nodeId == shard.leader() || !shard.involves(nodeId)) {
      return false;
    }
    boolean isInDoubt = waitedTicks < DOUBT_LAGS * lagTicks;
    for (FollowerProgress follower : followers.all()) {
      if (follower.nodeId() == nodeId) {
        return follower.isConnectionLost() || (isInDoubt && !follower.isJoined());
      }
    }
    return isInDoubt;
  }

  /**
   * True if the member is worth waiting for: its node runs and may only be slow, or is stopping and
   * still acknowledges. Without it, the STRONG writes in flight would be committed with too few
   * copies, and their clients would get {@link WriteResult.BelowLevel} instead of a confirmation.
   */
  private boolean mayAnswer(IsrMember member, ClusterMetadata metadata) {
    FollowerProgress follower = followers.progress(member.nodeId());
    boolean runs = metadata.isElectable(member) && !follower.isConnectionLost();
    return runs
        ? follower.lagTicks() <= DOUBT_LAGS * lagTicks
        : follower.isJoined() && !follower.lagsTooLong();
  }
}
