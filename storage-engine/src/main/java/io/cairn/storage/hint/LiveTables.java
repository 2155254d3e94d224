package io.cairn.storage.hint;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/** Follows the table files of a store through its flushes and compactions. Thread-safe. */
final class LiveTables {

  /** Tables in key order that do not overlap: one file of level 0, or all of another level. */
  record SortedRun(List<Table> tables) {

    /** Returns the table whose range has the key. */
    @Nullable Table tableOrNull(byte[] key) {
      int low = 0;
      for (int high = tables.size(); low < high; ) {
        int middle = (low + high) >>> 1;
        if (Arrays.compareUnsigned(tables.get(middle).lastKey, key) < 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low < tables.size() && Arrays.compareUnsigned(tables.get(low).firstKey, key) <= 0
          ? tables.get(low)
          : null;
    }
  }

  /** The runs that RocksDB had at a version of its state. */
  private record Listing(long version, List<SortedRun> runs) {}

  private static final Listing NONE = new Listing(-1, List.of());

  private final RocksDB db;
  private final ColumnFamilyHandle family;
  private volatile Listing listing = NONE;
  private Map<String, Table> byName = new HashMap<>(); // guarded by this

  LiveTables(RocksDB db, ColumnFamilyHandle family) {
    this.db = db;
    this.family = family;
  }

  /** Returns the current runs in the order in which a get searches them, the newest first. */
  List<SortedRun> runs() throws RocksDBException {
    long version = db.getLongProperty(family, "rocksdb.current-super-version-number");
    Listing known = listing;
    return known.version >= version ? known.runs : list(version);
  }

  private synchronized List<SortedRun> list(long version) {
    if (listing.version < version) {
      Map<String, Table> gone = byName;
      byName = new HashMap<>();
      List<SortedRun> runs = new ArrayList<>();
      for (LevelMetaData level : db.getColumnFamilyMetaData(family).levels()) {
        List<Table> tables = new ArrayList<>();
        for (SstFileMetaData file : level.files()) {
          Table known = gone.remove(file.fileName());
          tables.add(known == null ? new Table(file) : known);
          byName.put(file.fileName(), tables.getLast());
        }
        if (level.level() == 0) {
          tables.forEach(table -> runs.add(new SortedRun(List.of(table))));
        } else if (!tables.isEmpty()) {
          runs.add(new SortedRun(tables));
        }
      }
      listing = new Listing(version, runs);
      gone.values().forEach(Table::close);
    }
    return listing.runs;
  }

  /** Frees the memory of tables that are gone, and lets those that could not be loaded retry. */
  synchronized void refresh() throws RocksDBException {
    if (!byName.isEmpty()) {
      runs();
      byName.values().forEach(Table::allowRetry);
    }
  }

  /** Frees the memory of all tables. The next {@link #runs} lists them again. */
  synchronized void clear() {
    byName.values().forEach(Table::close);
    byName = new HashMap<>();
    listing = NONE;
  }
}
