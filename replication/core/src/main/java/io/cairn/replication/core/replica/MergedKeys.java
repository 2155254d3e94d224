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
 *
 * <p>The leader sometimes concludes from its log that something has not happened since an offset:
 * that no earlier attempt of a write was applied, or that no newer write has changed the key of a
 * write that a failover truncated. For a key that came in a merge after that offset, the log proves
 * nothing, so the leader asks here first.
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
        // The keys were merged into another shard, and came here by later splits or merges. A key's
        // offsets rise from shard to shard, so the end of the merged shard's log applies here too.
        add(context, merged.endOffset(), keys);
      }
    }
    // The metadata lists only the most recent merges. If it may have dropped some, any key may have
    // come with this shard's last merge, or with a merge before the split that made this shard.
    if (metadata.former().mayHaveForgotten()) {
      ShardKeys keys = agreed.keys();
      if (keys.mergedEpoch() > 0) {
        add(context, startOf(context, keys.mergedEpoch()), own);
      } else if (keys.origin() != null) {
        add(context, keys.origin().endOffset(), own);
      }
    }
    completeOffset = all.stream().mapToLong(Since::offset).max().orElse(0);
  }

  /**
   * Notes that the shard has had these keys from this offset on. If an operator has forced the
   * election of a leader that lacked records, the log may end before the offset. The log end is
   * then used instead, because no client could see a higher offset in this log.
   */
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
