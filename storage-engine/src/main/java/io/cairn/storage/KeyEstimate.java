package io.cairn.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Estimates how many keys a store has. RocksDB counts only its entries, which include old values
 * and deletions. A sample shows which share of the entries are live keys.
 */
final class KeyEstimate {
  private static final int SAMPLED_KEYS = 4096;
  private static final int MAX_PLACES = 16;

  /** Sampling at one position stops after skipping this many old values and deletions. */
  private static final int MAX_SKIPPED = 4096;

  private final RocksHandles handles;
  private long keys;
  private boolean sawAll;

  KeyEstimate(RocksHandles handles) {
    this.handles = handles;
  }

  /**
   * Returns the estimate, which is exact for few keys. Call it inside {@link RocksHandles#enter}.
   */
  long estimate() throws RocksDBException {
    List<LiveFileMetaData> files =
        handles.db.getLiveFilesMetaData().stream()
            .filter(file -> Arrays.equals(file.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY))
            .toList();
    PerfContext counters = handles.db.getPerfContext();
    counters.reset();
    sample(places(files));
    if (sawAll) {
      return keys;
    }
    long sampledEntries =
        counters.getInternalKeySkippedCount() + counters.getInternalDeleteSkippedCount();
    long entries =
        files.stream().mapToLong(LiveFileMetaData::numEntries).sum()
            + handles.db.getLongProperty(handles.data, "rocksdb.num-entries-active-mem-table")
            + handles.db.getLongProperty(handles.data, "rocksdb.num-entries-imm-mem-tables");
    return Math.round((double) entries * keys / Math.max(1, Math.max(keys, sampledEntries)));
  }

  /**
   * Returns the positions to sample at: the start of the store and the first keys of some files.
   * They are evenly spread, because files have about the same size.
   */
  private static List<byte[]> places(List<LiveFileMetaData> files) {
    List<byte[]> places = new ArrayList<>();
    places.add(new byte[] {StoreFormat.KEY_SPACE});
    List<byte[]> begins =
        files.stream().map(LiveFileMetaData::smallestKey).sorted(Arrays::compareUnsigned).toList();
    int step = Math.max(1, begins.size() / (MAX_PLACES - 1));
    for (int i = step / 2; i < begins.size(); i += step) {
      places.add(begins.get(i));
    }
    return places;
  }

  private void sample(List<byte[]> places) {
    try (ReadOptions options =
            new ReadOptions().setFillCache(false).setMaxSkippableInternalKeys(MAX_SKIPPED);
        RocksIterator iterator = handles.db.newIterator(handles.data, options)) {
      for (int place = 0; place < places.size() && !sawAll; place++) {
        iterator.seek(places.get(place));
        for (int i = 0; i < SAMPLED_KEYS / places.size() && iterator.isValid(); i++) {
          keys++;
          iterator.next();
        }
        sawAll = place == 0 && isAtEnd(iterator);
      }
    }
  }

  private static boolean isAtEnd(RocksIterator iterator) {
    if (iterator.isValid()) {
      return false;
    }
    try {
      iterator.status();
      return true;
    } catch (RocksDBException stopped) {
      // Too many skipped entries, or a damaged block. Damage is reported by reads and checks.
      return false;
    }
  }
}
