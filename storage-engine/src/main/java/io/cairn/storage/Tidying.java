package io.cairn.storage;

import io.cairn.storage.KeyValueStore.Tidiness;
import org.rocksdb.RocksDBException;

/**
 * A store's search for garbage that no counter shows, in short steps. A round begins only if the
 * store was written since the last one began. One thread at a time, between {@link
 * RocksHandles#enter} and {@link RocksHandles#exit}.
 */
final class Tidying {
  private final StaleDeadlines deadlines;
  private final ShrunkValues values;
  private Tidiness ofDeadlines = Tidiness.DONE;
  private Tidiness ofValues = Tidiness.DONE;
  private long roundOffset;

  Tidying(RocksHandles handles) {
    deadlines = new StaleDeadlines(handles);
    values = new ShrunkValues(handles);
  }

  Tidiness step(long appliedOffset, long roomBytes) throws RocksDBException {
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
