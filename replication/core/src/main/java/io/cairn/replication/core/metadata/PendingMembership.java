package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;

/**
 * A change of a shard's replicas that waits until the new replica is in sync.
 *
 * @param adding the node that is added; a learner until it is in sync
 * @param removing the replica whose place it takes, or {@link NodeMetadata#NONE}
 * @param sinceVersion the version of the cluster metadata in which the learner was added. The node
 *     may have held the shard before, and have deleted its copy. So its reports count only once it
 *     knows this version.
 */
public record PendingMembership(int adding, int removing, long sinceVersion) {
  public PendingMembership {
    Invariant.check(
        adding > NodeMetadata.NONE && adding != removing, "a pending change adds a node", adding);
  }
}
