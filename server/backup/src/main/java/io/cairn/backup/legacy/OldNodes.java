package io.cairn.backup.legacy;

import io.cairn.backup.stopped.StoppedNode;
import io.cairn.backup.stopped.StoppedReplica;
import io.cairn.node.data.NodeIdentity;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The input of a {@code Migration}: the stopped nodes of one cluster with hash-partitioned shards,
 * or one standalone node. Checks that they belong together and that none is missing, because any of
 * them may be the only one with an acknowledged write.
 */
final class OldNodes {
  private final List<StoppedNode> nodes;
  private final int shards;

  /** The newest metadata that any of them has; empty for a standalone node. */
  private final ClusterMetadata metadata;

  /**
   * @param lost the nodes that the operator has given up
   */
  OldNodes(List<StoppedNode> nodes, Set<Integer> lost) throws IOException {
    this.nodes = nodes;
    shards = nodes.stream().mapToInt(StoppedNode::hashedShards).max().orElse(0);
    if (shards == 0) {
      throw new IOException(
          nodes.getFirst().path() + " needs no migration: start the node on it as it is");
    }
    ClusterMetadata newest = ClusterMetadata.empty();
    for (StoppedNode node : nodes) {
      ClusterMetadata known = node.clusterMetadata();
      newest = known.version() > newest.version() ? known : newest;
    }
    metadata = newest;
    checkBelongTogether(lost);
    checkComplete(lost);
  }

  private void checkBelongTogether(Set<Integer> lost) throws IOException {
    Set<Integer> nodeIds = new HashSet<>();
    for (StoppedNode node : nodes) {
      NodeIdentity identity = node.identity();
      if (!identity.clusterId().equals(nodes.getFirst().identity().clusterId())) {
        throw new IOException(
            node.path() + " and " + nodes.getFirst().path() + " are not of the same cluster");
      }
      NodeMetadata known = metadata.nodes().get(identity.nodeId());
      if (!metadata.nodes().isEmpty()
          && (known == null || !known.storeId().equals(identity.storeUuid()))) {
        throw new IOException(
            node.path()
                + " is not the directory that the cluster last knew as node "
                + identity.nodeId()
                + ": leave it out");
      }
      if (!nodeIds.add(identity.nodeId()) || lost.contains(identity.nodeId())) {
        throw new IOException("Node " + identity.nodeId() + " is named twice");
      }
    }
  }

  private void checkComplete(Set<Integer> lost) throws IOException {
    if (metadata.nodes().isEmpty() && nodes.stream().noneMatch(StoppedNode::wasStandalone)) {
      throw new IOException(
          "No directory has the cluster's metadata: give those of the nodes in cluster.members too");
    }
    // Also a node without replicas counts: it may have newer metadata.
    Set<Integer> missing = new TreeSet<>(metadata.nodes().keySet());
    nodes.forEach(node -> missing.remove(node.identity().nodeId()));
    missing.removeAll(lost);
    if (!missing.isEmpty()) {
      throw new IOException(
          "The cluster also has the nodes "
              + missing
              + ": give each one's directory as a --data-dir. If one is lost, name it with"
              + " --without; writes that only it had are lost too");
    }
  }

  int shards() {
    return shards;
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  /** Returns the replicas of a shard, at least one, the newest last. */
  List<StoppedReplica> replicas(int shard) throws IOException {
    ShardMetadata agreed = metadata.shards().get(shard);
    List<StoppedReplica> replicas = new ArrayList<>();
    for (StoppedNode node : nodes) {
      if (agreed == null || agreed.involves(node.identity().nodeId())) {
        StoppedReplica replica = node.replicaOrNull(shard);
        if (replica != null) {
          replicas.add(replica);
        }
      }
    }
    if (replicas.isEmpty()) {
      throw new IOException("None of these directories has a replica of shard " + shard);
    }
    replicas.sort(StoppedReplica.OLDEST_FIRST);
    return replicas;
  }
}
