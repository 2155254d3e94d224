package io.cairn.storage.read;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.NotCachedException;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.db.RocksHandles;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Opens a store's cursors, and tracks those that hold a snapshot. Thread-safe. */
public final class OpenCursors {
  private final RocksHandles handles;
  private final TombstoneGaps gaps;
  private final ReadCost cost;
  private final Set<RocksDbCursor> cursors = ConcurrentHashMap.newKeySet();
  private final MissScore misses = new MissScore();
  private final AtomicLong endedSnapshotOffset = new AtomicLong(Long.MAX_VALUE);

  public OpenCursors(RocksHandles handles, TombstoneGaps gaps, ReadCost cost) {
    this.handles = handles;
    this.gaps = gaps;
    this.cost = cost;
  }

  public StoreCursor open(ScanRange range, CacheUse caches) {
    if (caches == CacheUse.ONLY && misses.skipsRead()) {
      throw new NotCachedException();
    }
    return handles.call(
        "scan",
        () -> {
          RocksDbCursor cursor = new RocksDbCursor(handles, gaps, this, range, caches);
          cost.onScan();
          cursors.add(cursor);
          return cursor;
        });
  }

  public List<OpenCursor> list() {
    return List.copyOf(cursors);
  }

  /** See {@link KeyValueStore#keptBytes}. */
  public Map<Set<OpenCursor>, Long> keptBytes(List<OpenCursor> measured, int samples) {
    return handles.call(
        "measuring its snapshots", () -> new SnapshotSpace(handles, measured).measure(samples));
  }

  /** Counts the cursors that use {@link CacheUse#ONLY only} the caches. */
  MissScore misses() {
    return misses;
  }

  /** Notes that a cursor has released its snapshot. */
  void onFreed(RocksDbCursor cursor) {
    cursors.remove(cursor);
    if (cursor.isOutdated()) {
      endedSnapshotOffset.accumulateAndGet(cursor.appliedOffset(), Math::min);
    }
  }

  /**
   * Returns the lowest applied offset of the snapshots that have ended since the last call, and
   * during which the store was written; {@link Long#MAX_VALUE} if there is none.
   */
  public long takeEndedSnapshotOffset() {
    return endedSnapshotOffset.getAndSet(Long.MAX_VALUE);
  }

  /** Frees the native objects of all cursors. No call may be using them. */
  public void freeAll() {
    cursors.forEach(RocksDbCursor::free);
  }
}
