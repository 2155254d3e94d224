package io.cairn.replication.core.metadata;

import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import java.util.List;

/**
 * Changes of several shards, as one version of the metadata. All are applied, or none. Only for
 * clusters of level {@link FeatureLevel#SHARD_BATCH}.
 */
public record ShardBatch(List<Part> parts) implements MetadataChange {

  /** A change of one shard that may be in a batch. */
  public sealed interface Part extends ShardChange
      permits IsrChange.Transfer,
          ReplicaChange.AddReplica,
          ReplicaChange.CancelAdd,
          ReplicaChange.RemoveReplica {}

  public ShardBatch {
    parts = List.copyOf(parts);
  }

  @Override
  public ChangeResult applyTo(ClusterMetadata before) {
    if (before.level() < FeatureLevel.SHARD_BATCH) {
      return ClusterMetadata.refused(
          Refusal.OTHER_LEVEL, "the feature level is too low for a batch");
    }
    if (parts.stream().map(Part::shard).distinct().count() < parts.size()) {
      return ClusterMetadata.refused(Refusal.INVALID, "a batch changes each shard at most once");
    }
    ClusterMetadata after = before;
    for (Part part : parts) {
      ChangeResult result = part.applyTo(after);
      if (!(result instanceof Applied applied)) {
        return result;
      }
      after = applied.metadata();
    }
    return new Applied(after);
  }
}
