package io.cairn.replication.core.metadata;

/**
 * A change of the cluster metadata: a value that can be ordered and persisted, and the rule that
 * applies it. The same changes in the same order give the same metadata on every node.
 */
public sealed interface MetadataChange
    permits NodeChange,
        ShardChange,
        IsrBatch,
        ShardBatch,
        ReplicaChange,
        ChangeSetting,
        AssignId,
        FeatureLevel.Raise {

  /** Applies this change. Only {@link ClusterMetadata#apply} calls this, and checks the result. */
  ChangeResult applyTo(ClusterMetadata before);
}
