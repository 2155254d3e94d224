package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.NodeUsage;
import io.cairn.replication.core.record.Key;
import java.util.List;

/** Where the nodes run, and what they measure there. By default they are all alike. */
public class Environment {
  public String zone(int nodeId) {
    return "";
  }

  /** True if the node's client port accepts connections only while its readiness probe passes. */
  public boolean isGated(int nodeId) {
    return false;
  }

  /** Returns the configured first keys of the shards; empty if an operator creates the shards. */
  public List<Key> firstStarts() {
    return List.of();
  }

  /** Returns the usage that a node reports, given that of its few simulated keys and clients. */
  public NodeUsage usage(int nodeId, NodeUsage measured) {
    return measured;
  }
}
