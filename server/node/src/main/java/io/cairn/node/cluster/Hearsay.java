package io.cairn.node.cluster;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.concurrent.TimeUnit;

/**
 * The metadata and the controller, as that controller has told them to this node. A member of the
 * quorum whose syncs hang learns nothing by itself, and would keep its clients from the new
 * leaders. Only the cluster's thread writes; any thread reads.
 */
final class Hearsay {
  private static final long BELIEVED_NANOS = TimeUnit.SECONDS.toNanos(2);

  private volatile ClusterMetadata metadata = ClusterMetadata.empty();
  private volatile int controller = NodeMetadata.NONE;
  private volatile long heardAtNanos;

  void onController(int nodeId) {
    heardAtNanos = System.nanoTime();
    controller = nodeId;
  }

  void onMetadata(ClusterMetadata told) {
    metadata = newerOr(told);
  }

  ClusterMetadata newerOr(ClusterMetadata known) {
    ClusterMetadata told = metadata;
    return told.version() > known.version() ? told : known;
  }

  int controllerOr(int known) {
    int told = controller;
    return told != NodeMetadata.NONE && System.nanoTime() - heardAtNanos < BELIEVED_NANOS
        ? told
        : known;
  }
}
