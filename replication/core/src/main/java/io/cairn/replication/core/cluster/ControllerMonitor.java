package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;

/**
 * Notices a silent controller sooner than the metadata quorum, whose own heartbeats are rare. Time
 * is counted in ticks. Not thread-safe.
 */
final class ControllerMonitor {
  private final int self;
  private final int timeoutTicks;
  private int controller = NodeMetadata.NONE;
  private int silentTicks;
  private int patience = 1;

  /**
   * @param self the id of this node
   * @param timeoutTicks silence after which the controller counts as failed
   */
  ControllerMonitor(int self, int timeoutTicks) {
    this.self = self;
    this.timeoutTicks = timeoutTicks;
  }

  /** See {@link ClusterMetadata#patience}. */
  void onPatience(int timeouts) {
    patience = timeouts;
  }

  void onHeartbeat(int nodeId) {
    if (nodeId == controller) {
      silentTicks = 0;
    }
  }

  /**
   * Advances the time. Many ticks at once mean that this process was paused, so that time does not
   * count as the controller's silence.
   *
   * @param newest the controller that the quorum names now, or {@link NodeMetadata#NONE}
   * @return true once, when the controller has been silent for too long
   */
  boolean isLost(int newest, int elapsedTicks) {
    if (newest != controller || elapsedTicks > timeoutTicks / 2) {
      controller = newest;
      silentTicks = 0;
      return false;
    }
    if (controller == self
        || controller == NodeMetadata.NONE
        || silentTicks >= patience * timeoutTicks) {
      return false;
    }
    silentTicks += elapsedTicks;
    return silentTicks >= patience * timeoutTicks;
  }
}
