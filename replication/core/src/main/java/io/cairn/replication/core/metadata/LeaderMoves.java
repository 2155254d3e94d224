package io.cairn.replication.core.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * Finds the leaders that a metadata change replaces deliberately, as opposed to after a failure.
 */
public final class LeaderMoves {
  private LeaderMoves() {}

  /** Returns their shards, as they are before the change. The change may still be refused. */
  public static List<ShardMetadata> of(MetadataChange change, ClusterMetadata before) {
    List<ShardMetadata> moved = new ArrayList<>();
    for (MetadataChange part : partsOf(change)) {
      ShardMetadata shard =
          part instanceof ShardChange one ? before.shards().get(one.shard()) : null;
      if (shard != null && shard.hasLeader() && movesLeader(part, shard)) {
        moved.add(shard);
      }
    }
    return moved;
  }

  private static List<? extends MetadataChange> partsOf(MetadataChange change) {
    if (change instanceof ShardBatch batch) {
      return batch.parts();
    }
    return change instanceof IsrBatch batch ? batch.changes() : List.of(change);
  }

  private static boolean movesLeader(MetadataChange part, ShardMetadata shard) {
    if (part instanceof IsrChange.AlterIsr alter) {
      PendingMembership pending = shard.pending();
      return pending != null
          && pending.removing() == shard.leader()
          && alter.isr().stream().anyMatch(named -> named.nodeId() == pending.adding());
    }
    return part instanceof ReplicaChange.RemoveReplica removal
        ? removal.removing() == shard.leader()
        : part instanceof IsrChange.Transfer;
  }
}
