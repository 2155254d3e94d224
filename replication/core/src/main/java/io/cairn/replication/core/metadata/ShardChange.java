package io.cairn.replication.core.metadata;

/** A change of one shard, which is refused unless that shard exists. */
public sealed interface ShardChange extends MetadataChange
    permits IsrChange, SplitChange, MergeChange, ShardBatch.Part {
  /** The number of the shard. */
  int shard();

  /** Applies this change to the shard as it is in {@code before}. */
  ChangeResult applyTo(ClusterMetadata before, ShardMetadata old);

  @Override
  default ChangeResult applyTo(ClusterMetadata before) {
    ShardMetadata old = before.shards().get(shard());
    return old == null ? ClusterMetadata.unknownShard(shard()) : applyTo(before, old);
  }
}
