package io.cairn.node.kv.read;

import io.cairn.node.flow.Share;
import io.cairn.node.request.RequestValidator;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.ShardTable;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.v1.Consistency;
import io.cairn.v1.Seen;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The data of a shard that a scan or a page sees. */
enum ScanView {
  /**
   * Everything that was in the leader's log when the scan reached the shard. The scan must first
   * wait until that is {@linkplain Shard#whenApplied in the store}.
   */
  NEWEST,
  /** The store and the pending tail, which may not be committed. */
  PENDING_TOO,
  /** Only the store. */
  STORED;

  /** Decides what a scan must see of a shard that it is about to read. */
  static ScanView of(
      ShardTable table,
      ShardTable.Part part,
      Consistency level,
      List<Seen> seen,
      int maxStalenessMillis) {
    if (level == Consistency.CONSISTENCY_SESSION) {
      SessionBounds bounds =
          new SessionBounds(
              table.metadata(), part.shard(), Ranges.keys(part.range()), seen, maxStalenessMillis);
      return bounds.areInStore() ? STORED : NEWEST;
    }
    return level == Consistency.CONSISTENCY_EVENTUAL ? PENDING_TOO : NEWEST;
  }

  /** Returns why this node's replica cannot show this view, or null if it can. */
  WriteResult.@Nullable Refusal refusalOrNull(Shard shard) {
    Consistency level =
        this == NEWEST ? Consistency.CONSISTENCY_STRONG : Consistency.CONSISTENCY_EVENTUAL;
    return shard.status().readRefusalOrNull(RequestValidator.level(level));
  }

  /**
   * Opens a cursor; null if the node's memory budget is used up. The caller must check afterwards
   * that the shard has not been split meanwhile.
   *
   * @param enteredNanos a time before the scan began to wait for the shard
   * @param scan opens the store's cursor
   */
  @Nullable ShardCursor openOrNull(
      ShardTable.Part part,
      long enteredNanos,
      Share share,
      BiFunction<KeyValueStore, ScanRange, StoreCursor> scan) {
    Shard shard = part.shard();
    ReplicaStatus.Due overdue = shard.status().overdue();
    TailCopy tail = null;
    if (this == PENDING_TOO) {
      tail = TailCopy.takeOrNull(shard, part.range(), share);
      if (tail == null) {
        return null;
      }
    }
    StoreCursor stored = scan.apply(shard.store(), part.range());
    if (this == NEWEST) {
      overdue = OverdueKeys.forSnapshot(shard, enteredNanos, stored.appliedOffset());
    }
    return new ShardCursor(part.range().reverse(), stored, shard, overdue, tail);
  }
}
