package io.cairn.replication.core.metadata;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * ISR changes and elections of several shards, proposed together. When a node fails or comes back,
 * each of its shards needs such a change. Each change is accepted or refused independently, and its
 * proposer sees the result in the metadata. At most one is applied to each shard.
 */
public record IsrBatch(List<IsrChange.AlterIsr> changes, List<IsrChange.Elect> elections)
    implements MetadataChange {
  public IsrBatch {
    changes = List.copyOf(changes);
    elections = List.copyOf(elections);
  }

  @Override
  public ChangeResult applyTo(ClusterMetadata before) {
    Map<Integer, ShardMetadata> accepted = new TreeMap<>();
    for (IsrChange.AlterIsr change : changes) {
      ShardMetadata shard = before.shards().get(change.shard());
      if (shard != null && change.refusalOrNull(before, shard) == null) {
        accepted.putIfAbsent(change.shard(), change.shardAfter(before, shard));
      }
    }
    for (IsrChange.Elect election : elections) {
      ShardMetadata shard = before.shards().get(election.shard());
      if (shard != null && election.isDue(shard)) {
        accepted.putIfAbsent(shard.shard(), before.election().elect(shard, election.knownEnds()));
      }
    }
    return new ChangeResult.Applied(
        before.withEachShard(shard -> accepted.getOrDefault(shard.shard(), shard)));
  }
}
