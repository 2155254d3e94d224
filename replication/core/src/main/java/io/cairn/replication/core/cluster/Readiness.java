package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node is ready, which means that the next node may be started or restarted.
 *
 * <p>A node is not ready while it is still catching up with nodes that serve, because those nodes
 * must keep running. But it counts as ready if it cannot catch up until more nodes are started.
 * Otherwise, starting the nodes one by one would block forever. Problems of other nodes do not
 * matter: one failure must not make all nodes unready.
 *
 * <p>The cluster has <i>taken a node in</i> once the metadata names its current process and marks
 * it as alive. A node <i>stands aside</i> while its network links or its disk are bad: it keeps
 * following its leaders, but leaves the in-sync replicas unless a shard needs it.
 */
public final class Readiness {
  public static final String NOT_TAKEN_IN = "The cluster has not taken this node in yet.";
  public static final String NO_SHARDS = "The cluster has no shards yet.";

  private Readiness() {}

  /** True if a replica has had all committed writes lately, and hears its leader. */
  public static boolean keepsUp(ReplicaStatus status, long nowNanos) {
    return !status.isIsolated() && status.isFresh(Timeouts.nanos(Timeouts.FRESH_TICKS), nowNanos);
  }

  /**
   * Returns the reasons why this node is not ready, one sentence each. The list is empty if it is
   * ready.
   *
   * @param isFounded false if this node is configured as a member of the metadata quorum, but has
   *     not yet founded or joined the quorum with its present disk
   * @param members the node ids of the members of the metadata quorum
   * @param absent nodes that certainly do not run
   * @param outdated the reasons why this node's copy of the metadata may be outdated, from {@link
   *     ClusterConnectivity}
   * @param aside why this node should stand aside, or null
   * @param keepsUp tells whether this node's replica of a shard is close behind its leader
   */
  public static List<String> problems(
      ProcessId self,
      boolean isFounded,
      ClusterMetadata metadata,
      Collection<Integer> members,
      Set<Integer> absent,
      List<String> outdated,
      StandAsidePolicy.@Nullable Reason aside,
      IntPredicate keepsUp) {
    NodeMetadata own = metadata.nodes().get(self.nodeId());
    boolean takenIn = own != null && own.process().equals(self) && own.alive();
    boolean hasShards = !metadata.shards().isEmpty();
    // If more members are absent than the quorum can spare, this node counts as ready, so that they
    // get started. Forming a cluster needs all members; later a majority is enough.
    boolean needsAll = !isFounded || (takenIn && !hasShards);
    int dispensable = needsAll ? 0 : members.size() - ShardMetadata.majority(members.size());
    if (members.stream().filter(absent::contains).count() > dispensable) {
      return List.of();
    }
    if (own != null && own.process().equals(self)) {
      if (!own.alive() && aside != null) {
        // A node at another site stands aside permanently because of its slow links. It is ready if
        // all its replicas keep up, because it can then become in sync as soon as another node
        // stops.
        boolean canStepIn =
            aside == StandAsidePolicy.Reason.SLOW_LINK
                && metadata.shards().values().stream()
                    .filter(shard -> shard.involves(self.nodeId()))
                    .allMatch(shard -> keepsUp.test(shard.shard()));
        return canStepIn
            ? outdated
            : List.of("This node stands aside because of " + words(aside) + ".");
      }
      if (!outdated.isEmpty()) {
        return List.copyOf(outdated);
      }
    }
    if (own == null || !takenIn) {
      return List.of(NOT_TAKEN_IN);
    }
    if (!hasShards) {
      return List.of(NO_SHARDS);
    }
    List<String> problems = new ArrayList<>();
    for (ShardMetadata shard : metadata.shards().values()) {
      if (shard.involves(self.nodeId()) && shard.hasLeader() && !isInSync(own, shard)) {
        problems.add("Shard " + shard.shard() + ": this node is not in sync yet.");
      }
    }
    return List.copyOf(problems);
  }

  private static String words(StandAsidePolicy.Reason reason) {
    return switch (reason) {
      case BROKEN_LINK -> "a broken link";
      case SLOW_LINK -> "slow or lossy links";
      case SICK_DISK -> "a sick disk";
    };
  }

  /**
   * True if the node has been in sync since it last started. Being in the ISR does not prove that,
   * because a stopped node stays in it for a while. So a leader must also have checked the logs of
   * the ISR at a version of the metadata that already had the node's registration.
   */
  private static boolean isInSync(NodeMetadata own, ShardMetadata shard) {
    return shard.leader() == own.nodeId()
        || (shard.isr().contains(own.process().member())
            && own.registeredAtVersion() <= shard.checkedAtVersion());
  }
}
