package io.cairn.storage.compaction;

import io.cairn.storage.KeyValueStore.Tidiness;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import org.rocksdb.RocksDBException;

/**
 * A store's search for garbage that no counter shows, in short steps. A round begins only if the
 * store was written since the last one began. One thread at a time, between {@link
 * RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class GarbageCollector {
  private final StaleDeadlines deadlines;
  private final ShrunkValues values;
  private Tidiness ofDeadlines = Tidiness.DONE;
  private Tidiness ofValues = Tidiness.DONE;
  private long roundOffset;

  public GarbageCollector(RocksHandles handles, StoreRows rows, SpaceReclaimer reclaimer) {
    deadlines = new StaleDeadlines(handles, rows, reclaimer);
    values = new ShrunkValues(handles, reclaimer);
  }

  public Tidiness step(long appliedOffset, long roomBytes) throws RocksDBException {
    if (state() == Tidiness.DONE && appliedOffset != roundOffset) {
      roundOffset = appliedOffset;
      ofDeadlines = Tidiness.MORE_TO_SEARCH;
      ofValues = Tidiness.MORE_TO_SEARCH;
    }
    if (ofDeadlines != Tidiness.DONE) {
      ofDeadlines = deadlines.step();
    }
    if (ofValues != Tidiness.DONE) {
      ofValues = values.step(roomBytes);
    }
    return state();
  }

  private Tidiness state() {
    return ofDeadlines.compareTo(ofValues) > 0 ? ofDeadlines : ofValues;
  }
}
