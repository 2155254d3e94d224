package io.cairn.replication.core.host;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;

/**
 * The shards that now own the keys of a merged shard, after any later splits and merges.
 *
 * @param shards empty unless the metadata remembers the merge
 * @param sinceEpoch the first epoch in which their logs have all those keys
 */
public record MergeSuccessors(List<ShardMetadata> shards, long sinceEpoch) {

  public static MergeSuccessors of(ClusterMetadata metadata, int shard) {
    MergedShard merged = metadata.former().mergedOrNull(shard);
    if (merged == null) {
      return new MergeSuccessors(List.of(), 0);
    }
    long sinceEpoch = merged.sinceEpoch();
    for (MergedShard next = merged;
        next != null;
        next = metadata.former().mergedOrNull(next.into())) {
      sinceEpoch = next.sinceEpoch();
    }
    KeySelection keys = KeySelection.of(merged.keys());
    return new MergeSuccessors(
        metadata.shards().values().stream()
            .filter(heir -> metadata.keysOf(heir).overlaps(keys))
            .toList(),
        sinceEpoch);
  }

  /** True if a leader that may have missed the merge was forced, or elected blindly, after it. */
  public boolean mayLackKeys() {
    return shards.stream().anyMatch(heir -> heir.doubtfulEpoch() > sinceEpoch);
  }
}
