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

  /** Calls the visitor's method for this kind of change. */
  <R> R accept(Visitor<R> visitor);

  /**
   * Returns a result for each kind of change. An implementation does not compile until it handles
   * every kind.
   */
  interface Visitor<R> {
    R register(NodeChange.Register change);

    R ready(NodeChange.Ready change);

    R failed(NodeChange.Failed change);

    R removeNode(NodeChange.Remove change);

    R leave(NodeChange.Leave change);

    R alterIsr(IsrChange.AlterIsr change);

    R isrBatch(IsrBatch batch);

    R elect(IsrChange.Elect change);

    R resign(IsrChange.Resign change);

    R transfer(IsrChange.Transfer change);

    R forceLeader(IsrChange.ForceLeader change);

    R createShard(ReplicaChange.CreateShard change);

    R createShards(ReplicaChange.CreateShards change);

    R addReplica(ReplicaChange.AddReplica change);

    R cancelAdd(ReplicaChange.CancelAdd change);

    R removeReplica(ReplicaChange.RemoveReplica change);

    R planSplit(SplitChange.PlanSplit change);

    R split(SplitChange.Split change);

    R planMerge(MergeChange.PlanMerge change);

    R merge(MergeChange.Merge change);

    R shardBatch(ShardBatch batch);

    R changeSetting(ChangeSetting change);

    R assignId(AssignId change);

    R raiseLevel(FeatureLevel.Raise change);
  }
}
