package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.List;

/**
 * Decides how long a leader keeps absent members in an ISR that would be too small without them.
 *
 * <p>No STRONG write can be confirmed without them, so taking them out gains little. While they
 * stay, nothing is committed without them, and each may lead when it returns. They are KIP-966's
 * eligible leader replicas. The leader continues alone only for a client that waits.
 *
 * <p>This is a matter of availability only. Every choice is safe.
 */
final class AbsentReplicas {
  /** The long wait, in lag timeouts. A node that stops has left the metadata quorum by then. */
  private static final int PATIENCE_LAGS = 30;

  private final Followers followers;
  private final long patienceTicks;
  private boolean hasReasonToDrop;
  private long waitedTicks;

  AbsentReplicas(Followers followers, ReplicaOptions.Replication options) {
    this.followers = followers;
    patienceTicks = (long) PATIENCE_LAGS * options.isrLagTicks();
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
   * @param anyLags true if a replica is behind although its node runs. It may never fail, or need a
   *     commit to catch up.
   */
  List<IsrMember> keep(
      List<IsrMember> absent, ClusterMetadata metadata, boolean isAwaited, boolean anyLags) {
    hasReasonToDrop = !absent.isEmpty() && (isAwaited || anyLags);
    boolean drops =
        hasReasonToDrop
            && (waitedTicks >= patienceTicks || (isAwaited && !areMostNodesGone(metadata)));
    return drops ? absent.stream().filter(this::answers).toList() : absent;
  }

  /**
   * True if the cluster is probably being stopped. The quorum may still agree to a smaller ISR, but
   * will soon be unable to agree to anything.
   */
  private boolean areMostNodesGone(ClusterMetadata metadata) {
    long running =
        metadata.nodes().values().stream()
            .filter(NodeMetadata::alive)
            .filter(node -> !isDisconnected(node.nodeId()))
            .count();
    return 2 * running < metadata.nodes().size();
  }

  private boolean isDisconnected(int nodeId) {
    return followers.all().stream()
        .anyMatch(follower -> follower.nodeId() == nodeId && follower.isConnectionLost());
  }

  /** True for a node that is stopping and still acknowledges, so that nobody waits for it. */
  private boolean answers(IsrMember member) {
    FollowerProgress follower = followers.progress(member.nodeId());
    return follower.isJoined() && !follower.lagsTooLong();
  }
}
