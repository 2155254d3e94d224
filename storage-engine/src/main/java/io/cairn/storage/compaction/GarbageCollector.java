package io.cairn.storage.compaction;

import io.cairn.storage.KeyValueStore.GarbageState;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import org.rocksdb.RocksDBException;

/**
 * A store's search for garbage that no counter shows, in short steps. A round begins only if the
 * store was written since the last one began. One thread at a time may use it, between {@link
 * RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class GarbageCollector {
  private final StaleDeadlines deadlines;
  private final ShrunkValues values;
  private GarbageState ofDeadlines = GarbageState.DONE;
  private GarbageState ofValues = GarbageState.DONE;
  private long roundOffset;

  public GarbageCollector(RocksHandles handles, StoreRows rows, SpaceReclaimer reclaimer) {
    deadlines = new StaleDeadlines(handles, rows, reclaimer);
    values = new ShrunkValues(handles, reclaimer);
  }

  public GarbageState step(long appliedOffset, long roomBytes) throws RocksDBException {
    if (state() == GarbageState.DONE && appliedOffset != roundOffset) {
      roundOffset = appliedOffset;
      ofDeadlines = GarbageState.MORE_TO_SEARCH;
      ofValues = GarbageState.MORE_TO_SEARCH;
    }
    if (ofDeadlines != GarbageState.DONE) {
      ofDeadlines = deadlines.step();
    }
    if (ofValues != GarbageState.DONE) {
      ofValues = values.step(roomBytes);
    }
    return state();
  }

  private GarbageState state() {
    return ofDeadlines.compareTo(ofValues) > 0 ? ofDeadlines : ofValues;
  }
}
