package io.cairn.node.quorum;

import io.cairn.peer.v1.SeatRequest;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.replication.metadata.RatisOptions.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the membership of the metadata quorum, while this node is the controller. It replaces
 * members that have lost their disk, and removes those that will not return. A member's entry in
 * Raft's configuration is called its <i>seat</i>.
 */
final class QuorumReconfiguration {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumReconfiguration.class);

  private final RatisMetadata metadata;

  /** The last change of the members. The next one must wait for its result. */
  private CompletableFuture<Void> lastChange = CompletableFuture.completedFuture(null);

  QuorumReconfiguration(RatisMetadata metadata) {
    this.metadata = metadata;
  }

  /**
   * Removes a member from the quorum, so that it can join again after losing its disk.
   *
   * @return fails with a sentence if the change is refused or did not succeed
   */
  synchronized CompletableFuture<Void> vacate(int nodeId, UUID storeId) {
    CompletableFuture<Void> refusal = refusalOrNull();
    if (refusal != null) {
      return refusal;
    }
    if (rivalOrNull(nodeId, storeId, metadata.current()) != null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "node "
                  + nodeId
                  + " runs with another disk, or did until a moment ago: two processes must not have"
                  + " one node-id."));
    }
    List<Peer> members = new ArrayList<>(metadata.members());
    if (!members.removeIf(member -> member.nodeId() == nodeId)) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.info("Node {} has lost its part of the metadata quorum, and is removed from it", nodeId);
    return change(members);
  }

  /**
   * Returns the node's entry in the metadata if that shows it alive on another disk, or else null.
   */
  static @Nullable NodeMetadata rivalOrNull(int nodeId, UUID storeId, ClusterMetadata metadata) {
    NodeMetadata known = metadata.nodes().get(nodeId);
    return known != null && known.alive() && !known.storeId().equals(storeId) ? known : null;
  }

  /**
   * Removes one member that an operator has told the cluster to forget. The controller calls this
   * regularly, because nothing reports when the change is possible or whether it succeeded.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles the failure
  synchronized void maybeForget() {
    if (refusalOrNull() != null) {
      return;
    }
    List<Peer> members = new ArrayList<>(metadata.members());
    for (Peer member : metadata.members()) {
      if (metadata.current().forgotten().contains(member.nodeId())) {
        members.remove(member);
        LOG.info("Node {} is forgotten and removed from the metadata quorum", member.nodeId());
        change(members)
            .exceptionally(failed -> {
              LOG.warn("Removing the member failed, and is tried again: {}", failed.getMessage());
              return null;
            });
        return;
      }
    }
  }

  /** Adds a node to the quorum. The node has started as a joining member, not as a founder. */
  synchronized CompletableFuture<Void> take(SeatRequest request) {
    CompletableFuture<Void> refusal = refusalOrNull();
    if (refusal != null) {
      return refusal;
    }
    Peer joining = new Peer(request.getFrom().getNodeId(), request.getHost(), request.getPort());
    List<Peer> members = new ArrayList<>(metadata.members());
    if (members.contains(joining)) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.info("Node {} joins the metadata quorum", joining.nodeId());
    members.removeIf(member -> member.nodeId() == joining.nodeId());
    members.add(joining);
    return change(members);
  }

  private CompletableFuture<Void> change(List<Peer> members) {
    lastChange = metadata.changeMembers(members);
    return lastChange;
  }

  /** Returns null if this node may change the members now. */
  private @Nullable CompletableFuture<Void> refusalOrNull() {
    if (!metadata.isController()) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "node " + metadata.controllerOrNone() + " is the controller, if any is."));
    }
    return lastChange.isDone()
        ? null
        : CompletableFuture.failedFuture(
            new IllegalStateException(
                "another change of the metadata quorum's members is in progress."));
  }
}
