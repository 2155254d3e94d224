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
  void accept(Visitor visitor);

  /** An implementation does not compile until it handles every kind of change. */
  interface Visitor {
    void register(NodeChange.Register change);

    void ready(NodeChange.Ready change);

    void failed(NodeChange.Failed change);

    void removeNode(NodeChange.Remove change);

    void leave(NodeChange.Leave change);

    void alterIsr(IsrChange.AlterIsr change);

    void isrBatch(IsrBatch batch);

    void elect(IsrChange.Elect change);

    void resign(IsrChange.Resign change);

    void transfer(IsrChange.Transfer change);

    void forceLeader(IsrChange.ForceLeader change);

    void createShard(ReplicaChange.CreateShard change);

    void createShards(ReplicaChange.CreateShards change);

    void addReplica(ReplicaChange.AddReplica change);

    void cancelAdd(ReplicaChange.CancelAdd change);

    void removeReplica(ReplicaChange.RemoveReplica change);

    void planSplit(SplitChange.PlanSplit change);

    void split(SplitChange.Split change);

    void planMerge(MergeChange.PlanMerge change);

    void merge(MergeChange.Merge change);

    void shardBatch(ShardBatch batch);

    void changeSetting(ChangeSetting change);

    void assignId(AssignId change);

    void raiseLevel(FeatureLevel.Raise change);
  }
}
