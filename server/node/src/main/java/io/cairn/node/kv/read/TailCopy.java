package io.cairn.node.kv.read;

import com.google.protobuf.ByteString;
import io.cairn.node.flow.Share;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.storage.ScanRange;
import io.cairn.v1.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * The operations that were pending on one shard when a scan began, in the scan's range and order.
 * They are copied, because a scan may stay open for long, and a slice of a record would keep the
 * whole record in memory. The copied bytes are charged to the scan's share of the node's memory
 * budget.
 */
final class TailCopy {
  /** Approximate bytes that an operation needs besides its key and value. */
  private static final int OPERATION_BYTES = 128;

  /**
   * A pending operation on a key.
   *
   * @param value null if it deletes the key
   */
  record Pending(byte[] key, long offset, long expiryMillis, @Nullable Value value) {}

  private final List<Pending> entries = new ArrayList<>();
  private final List<PendingTail.DeletedRange> ranges = new ArrayList<>();
  private final Share share;

  private TailCopy(Share share) {
    this.share = share;
  }

  /** Copies the pending operations. Returns null if the node's memory budget is used up. */
  static @Nullable TailCopy takeOrNull(Shard shard, ScanRange range, Share share) {
    TailCopy copy = new TailCopy(share);
    return copy.takeEntries(shard, range) && copy.takeRanges(shard) ? copy : null;
  }

  private boolean takeEntries(Shard shard, ScanRange range) {
    NavigableMap<Key, PendingTail.Entry> tail = shard.pendingTail().entries(Ranges.keys(range));
    if (range.reverse()) {
      tail = tail.descendingMap();
    }
    for (Map.Entry<Key, PendingTail.Entry> pending : tail.entrySet()) {
      PendingTail.Entry entry = pending.getValue();
      int valueBytes = range.keysOnly() ? 0 : entry.value().length();
      if (!share.tryGrow(OPERATION_BYTES + (long) pending.getKey().length() + valueBytes)) {
        return false;
      }
      Key slice = entry.value();
      Value value =
          entry.deleted()
              ? null
              : Lookup.value(
                  ByteString.copyFrom(slice.array(), slice.position(), valueBytes),
                  entry,
                  shard.clock());
      entries.add(
          new Pending(pending.getKey().toByteArray(), entry.offset(), entry.expiryMillis(), value));
    }
    return true;
  }

  private boolean takeRanges(Shard shard) {
    for (PendingTail.DeletedRange range : shard.pendingTail().deletedRanges()) {
      if (!share.tryGrow(OPERATION_BYTES + (long) range.start().length() + range.end().length())) {
        return false;
      }
      ranges.add(
          new PendingTail.DeletedRange(
              range.offset(),
              range.modifiedMillis(),
              Key.of(range.start().toByteArray()),
              Key.of(range.end().toByteArray())));
    }
    return true;
  }

  /**
   * Removes the operations that a later snapshot of the store contains, which are those below its
   * applied offset.
   */
  void forgetBelow(long appliedOffset) {
    entries.removeIf(
        pending -> pending.offset() < appliedOffset || isDeleted(pending.key(), pending.offset()));
    ranges.removeIf(range -> range.offset() < appliedOffset);
  }

  /** The operations on single keys, in the scan's order. */
  Deque<Pending> entries() {
    return new ArrayDeque<>(entries);
  }

  /** True if a range delete after this offset covers the key. */
  boolean isDeleted(byte[] key, long offset) {
    for (PendingTail.DeletedRange range : ranges) {
      if (range.offset() > offset && range.covers(Key.of(key))) {
        return true;
      }
    }
    return false;
  }
}
