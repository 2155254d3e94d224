package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;
import java.util.List;
import java.util.UUID;

/**
 * A node as the cluster knows it.
 *
 * @param nodeId at least 1, chosen by the operator
 * @param storeId the id of its data directory. A wiped or another disk has another id.
 * @param incarnation identifies its newest process, see {@link ProcessId}
 * @param endpoints {@link #peerAddress} and {@link #clientAddress}, as far as they are known
 * @param alive true if it may be elected and enter an ISR. False from its registration until it is
 *     ready, and while it counts as failed.
 * @param registeredAtVersion the cluster metadata version created by its registration
 * @param release the release that its newest process runs
 * @param place its zone and whether it is leaving, which decide which shards it gets
 */
public record NodeMetadata(
    int nodeId,
    UUID storeId,
    long incarnation,
    List<String> endpoints,
    boolean alive,
    long registeredAtVersion,
    Release release,
    NodeLocation place) {

  /** Stands for no node. */
  public static final int NONE = 0;

  public NodeMetadata {
    endpoints = List.copyOf(endpoints);
    Invariant.check(nodeId > NONE, "a node id is at least 1", nodeId);
    Invariant.check(incarnation > 0, "an incarnation is at least 1", incarnation);
  }

  public ProcessId process() {
    return new ProcessId(nodeId, storeId, incarnation);
  }

  NodeMetadata withAlive(boolean value) {
    return new NodeMetadata(
        nodeId, storeId, incarnation, endpoints, value, registeredAtVersion, release, place);
  }

  NodeMetadata withPlace(NodeLocation value) {
    return new NodeMetadata(
        nodeId, storeId, incarnation, endpoints, alive, registeredAtVersion, release, value);
  }

  /** Returns the address for other nodes; empty for a standalone node. */
  public String peerAddress() {
    return peerAddress(endpoints);
  }

  /** Returns the address for clients; empty if it is unknown. */
  public String clientAddress() {
    return endpoints.size() < 2 ? "" : endpoints.get(1);
  }

  static String peerAddress(List<String> endpoints) {
    return endpoints.isEmpty() ? "" : endpoints.get(0);
  }

  /** True if this node's store id is the one recorded for this ISR member. */
  public boolean holds(IsrMember member) {
    return nodeId == member.nodeId() && storeId.equals(member.storeId());
  }
}
