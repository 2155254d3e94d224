package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MergedShard;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import java.util.ArrayList;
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

  private final List<Since> all = new ArrayList<>();

  /** The shard has had all its keys from this offset on. */
  private final long completeOffset;

  /** Call it when an epoch begins, before its first record. */
  MergedKeys(ReplicaContext context, ClusterMetadata metadata, ShardMetadata agreed) {
    KeySelection own = metadata.keysOf(agreed);
    for (MergedShard merged : metadata.former().merged()) {
      KeySelection keys = KeySelection.of(merged.keys());
      if (merged.into() == context.shard()) {
        add(context, startOf(context, merged.sinceEpoch()), keys);
      } else if (own.overlaps(keys)) {
        add(context, merged.endOffset(), keys); // the offsets of a key rise from shard to shard
      }
    }
    if (metadata.former().mayHaveForgotten()) { // then any key may have come with a merge
      ShardKeys keys = agreed.keys();
      if (keys.mergedEpoch() > 0) {
        add(context, startOf(context, keys.mergedEpoch()), own);
      } else if (keys.origin() != null) {
        add(context, keys.origin().endOffset(), own);
      }
    }
    completeOffset = all.stream().mapToLong(Since::offset).max().orElse(0);
  }

  /** The log may end before the offset if its leader was forced. No client could then see it. */
  private void add(ReplicaContext context, long offset, KeySelection keys) {
    all.add(new Since(Math.min(offset, context.status().logEndOffset()), keys));
  }

  /** Returns where the log reaches this epoch, or a later offset if that part is trimmed. */
  private static long startOf(ReplicaContext context, long epoch) {
    return context.log().epochHistory().stream()
        .filter(start -> start.epoch() >= epoch)
        .mapToLong(EpochStart::startOffset)
        .findFirst()
        .orElse(context.status().logEndOffset());
  }

  /** True if the shard did not have the key yet at this offset. */
  boolean lacked(Key key, long offset) {
    return all.stream().anyMatch(since -> offset < since.offset && since.keys.contains(key));
  }

  /** True if the shard did not have all keys of the write yet at this offset. */
  boolean lackedAnyOf(Proposal proposal, long offset) {
    if (offset >= completeOffset) {
      return false;
    }
    KeyLookup lookup = proposal.guard() == null ? null : proposal.guard().look();
    for (int i = 0; lookup != null && i < lookup.count(); i++) {
      if (lacked(lookup.key(i), offset)) {
        return true;
      }
    }
    return all.stream()
        .filter(since -> offset < since.offset)
        .anyMatch(since -> proposal.operations().stream().anyMatch(since.keys::isChangedBy));
  }
}
