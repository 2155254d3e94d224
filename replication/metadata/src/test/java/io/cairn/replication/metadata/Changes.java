package io.cairn.replication.metadata;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import java.util.List;
import java.util.UUID;

/** Changes that tests propose. */
final class Changes {
  private Changes() {}

  static MetadataChange register(int nodeId, ClusterMetadata seen) {
    return new NodeChange.Register(
        new ProcessId(nodeId, new UUID(0, nodeId), 1),
        List.of("n" + nodeId + ":7401"),
        seen.version(),
        new Release("test", 1, 1));
  }

  static MetadataChange minInsyncReplicas(int replicas) {
    return new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, replicas);
  }
}
