package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.util.List;

/**
 * The keys that a shard got through merges, directly or by way of other shards. Its log lacks the
 * changes made to them before the merge.
 */
final class MergedKeys {

  /**
   * @param offset the log offset from which the shard owns these keys
   */
  private record Since(long offset, KeySelection keys) {}

  private final List<Since> all;

  /** Call it when an epoch begins, before its first record. */
  MergedKeys(ReplicaContext context, ClusterMetadata metadata, KeySelection keys) {
    all =
        metadata.former().merged().stream()
            .filter(merged -> keys.overlaps(KeySelection.of(List.of(merged.keys()))))
            .map(merged -> since(context, merged))
            .toList();
  }

  private static Since since(ReplicaContext context, MergedShard merged) {
    KeySelection keys = KeySelection.of(List.of(merged.keys()));
    if (merged.into() != context.shard()) {
      return new Since(merged.endOffset(), keys); // the offsets of a key rise from shard to shard
    }
    long offset =
        context.log().epochHistory().stream()
            .filter(start -> start.epoch() >= merged.sinceEpoch())
            .mapToLong(EpochStart::startOffset)
            .findFirst()
            .orElse(context.status().logEndOffset());
    return new Since(offset, keys);
  }

  /** True if the shard did not have the key yet at this offset. */
  boolean lacked(Key key, long offset) {
    return all.stream().anyMatch(since -> offset < since.offset && since.keys.contains(key));
  }

  /** True if the shard did not have all keys of the write yet at this offset. */
  boolean lackedAnyOf(Proposal proposal, long offset) {
    if (all.isEmpty()) {
      return false;
    }
    Look look = proposal.guard() == null ? null : proposal.guard().look();
    for (int i = 0; look != null && i < look.count(); i++) {
      if (lacked(look.key(i), offset)) {
        return true;
      }
    }
    return all.stream()
        .filter(since -> offset < since.offset)
        .anyMatch(since -> proposal.operations().stream().anyMatch(since.keys::isChangedBy));
  }
}
