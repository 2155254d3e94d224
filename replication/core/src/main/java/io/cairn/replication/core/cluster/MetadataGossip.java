package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.QuorumView;
import java.util.function.LongSupplier;

/**
 * This node's newest knowledge of the metadata and the controller, from its own Raft member or from
 * other nodes' heartbeats. The second source matters when the Raft member's fsyncs hang or its port
 * is blocked: the node would otherwise never learn of new leaders, and misroute its clients. One
 * thread writes; any thread reads.
 */
public final class MetadataGossip {
  final QuorumView quorum;

  private final int self;
  private final LongSupplier clockNanos;
  private volatile ClusterMetadata metadata = ClusterMetadata.empty();
  private volatile int controller = NodeMetadata.NONE;
  private volatile long heardAtNanos;

  public MetadataGossip(int self, QuorumView quorum, LongSupplier clockNanos) {
    this.self = self;
    this.quorum = quorum;
    this.clockNanos = clockNanos;
  }

  /** A node has said that it is the controller. */
  public void onController(int nodeId) {
    heardAtNanos = clockNanos.getAsLong();
    controller = nodeId;
  }

  /** Takes agreed metadata from any node. */
  public void onMetadata(ClusterMetadata told) {
    metadata = newerOr(told);
  }

  public ClusterMetadata current() {
    return newerOr(quorum.current());
  }

  private ClusterMetadata newerOr(ClusterMetadata known) {
    ClusterMetadata told = metadata;
    return told.version() > known.version() ? told : known;
  }

  public boolean isController() {
    return quorum.isController() && controllerOr(self) == self;
  }

  public int controllerOrNone() {
    return controllerOr(quorum.controllerOrNone());
  }

  private int controllerOr(int known) {
    int told = controller;
    return told != NodeMetadata.NONE
            && clockNanos.getAsLong() - heardAtNanos < Timeouts.nanos(Timeouts.GOSSIP_TICKS)
        ? told
        : known;
  }
}
