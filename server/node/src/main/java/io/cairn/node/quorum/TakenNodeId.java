package io.cairn.node.quorum;

import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a member with an empty disk if another process runs with its node id. It waits first,
 * because a node that has lost its disk hears the same until its previous process counts as failed.
 *
 * <p>Used only by the quorum's thread.
 */
final class TakenNodeId {
  private static final Logger LOG = LoggerFactory.getLogger(TakenNodeId.class);
  private static final int PATIENCE_TIMEOUTS = 10;

  private final int nodeId;
  private final long patienceMillis;
  private final FailStop failStop;
  private String takenAt = "";
  private long takenMillis;

  TakenNodeId(int nodeId, long failureTimeoutMillis, FailStop failStop) {
    this.nodeId = nodeId;
    this.failStop = failStop;
    patienceMillis = PATIENCE_TIMEOUTS * failureTimeoutMillis;
  }

  /**
   * Returns the address at which a node runs with another disk than this one; empty if it does not.
   * Without a controller nobody would notice that it has ended, so the answer is empty then too.
   */
  static String addressOf(int nodeId, UUID storeId, MetadataQuorum quorum) {
    NodeMetadata known = quorum.current().nodes().get(nodeId);
    return known != null
            && known.alive()
            && !known.storeId().equals(storeId)
            && quorum.controllerOrNone() != NodeMetadata.NONE
        ? known.peerAddress()
        : "";
  }

  /**
   * @param address another member's {@link #addressOf}
   */
  void onAnswer(String address) {
    takenAt = address.isEmpty() ? takenAt : address;
  }

  /** Ends a round of questions, which took this long. */
  void onRound(long millis) {
    if (takenAt.isEmpty()) {
      return;
    }
    String taken = "node-id " + nodeId + " is taken: node " + nodeId + " runs at " + takenAt;
    if (takenMillis == 0) {
      LOG.warn("The {}, or did until a moment ago. This node waits for it to end.", taken);
    }
    takenAt = "";
    takenMillis += millis;
    if (takenMillis > patienceMillis) {
      failStop.fail(
          "The node cannot join its cluster",
          new IllegalStateException(
              taken
                  + " with another data directory. Give this node a node-id of its own, or stop"
                  + " that node first if this one replaces it"));
    }
  }
}
