package io.cairn.replication.core.metadata;

/**
 * A change of the cluster metadata: a value that can be ordered and persisted, and the rule that
 * applies it. The same changes in the same order give the same metadata on every node.
 */
public sealed interface MetadataChange
    permits NodeChange,
        IsrChange,
        IsrBatch,
        ShardBatch,
        ShardBatch.Part,
        ReplicaChange,
        SplitChange,
        MergeChange,
        ChangeSetting,
        AssignId,
        FeatureLevel.Raise {

  /** Applies this change. Only {@link ClusterMetadata#apply} calls this, and checks the result. */
  ChangeResult applyTo(ClusterMetadata before);

  /** Calls the visitor's method for this kind of change. */
  <R> R accept(Visitor<R> visitor);

  /**
   * Returns a result for each kind of change. An implementation does not compile until it handles
   * every kind. Each family of changes declares its methods in its own {@code Cases} interface.
   */
  interface Visitor<R>
      extends NodeChange.Cases<R>,
          IsrChange.Cases<R>,
          ReplicaChange.Cases<R>,
          SplitChange.Cases<R>,
          MergeChange.Cases<R> {
    R shardBatch(ShardBatch batch);

    R changeSetting(ChangeSetting change);

    R assignId(AssignId change);

    R raiseLevel(FeatureLevel.Raise change);
  }
}
