package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata and the controller, as other nodes have told them to this node. A member of the
 * quorum whose syncs hang, or whose port is blocked, learns nothing by itself, and would keep its
 * clients from the new leaders. Only the cluster's thread writes; any thread reads.
 */
final class Hearsay {
  private static final Logger LOG = LoggerFactory.getLogger(Hearsay.class);
  private static final long BELIEVED_NANOS = TimeUnit.SECONDS.toNanos(2);

  private volatile ClusterMetadata metadata = ClusterMetadata.empty();
  private volatile int controller = NodeMetadata.NONE;
  private volatile long heardAtNanos;

  /** Takes {@link Heartbeat#agreed}, and returns the newest metadata that was told. */
  ClusterMetadata onTold(int nodeId, ByteString encoded) {
    heardAtNanos = System.nanoTime();
    controller = nodeId;
    return onRelayed(nodeId, encoded);
  }

  /** Takes agreed metadata from any node, and returns the newest that was told. */
  ClusterMetadata onRelayed(int nodeId, ByteString encoded) {
    try {
      if (!encoded.isEmpty()) {
        metadata = newerOr(MetadataCodec.decodeMetadata(encoded.toByteArray()));
      }
    } catch (MetadataFormatException unknown) {
      LOG.debug("The metadata of node {} cannot be read", nodeId, unknown);
    }
    return metadata;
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
