package io.cairn.storage.hint;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Follows the table files of a store through its flushes and compactions, and lets as many of them
 * keep a descriptor as RocksDB leaves of the store's limit. Thread-safe.
 */
final class LiveTables {

  /** The runs that RocksDB had at a version of its state. */
  private record Listing(long version, List<SortedRun> runs) {}

  private static final Listing NONE = new Listing(-1, List.of());

  private final RocksDB db;
  private final ColumnFamilyHandle family;
  private final IntSupplier maxOpenFiles;
  private volatile Listing listing = NONE;
  private Map<String, Table> byName = new HashMap<>(); // guarded by this

  LiveTables(RocksDB db, ColumnFamilyHandle family, IntSupplier maxOpenFiles) {
    this.maxOpenFiles = maxOpenFiles;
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
      shareDescriptors();
    }
    return listing.runs;
  }

  private synchronized void shareDescriptors() {
    int spare = maxOpenFiles.getAsInt() - byName.size();
    for (Table table : byName.values()) {
      table.mayKeepFile(spare-- > 0);
    }
  }

  synchronized void closeFiles() {
    byName.values().forEach(Table::closeFile);
  }

  /** Frees the memory of tables that are gone, and lets those that could not be loaded retry. */
  synchronized void refresh() throws RocksDBException {
    if (!byName.isEmpty()) {
      runs();
      shareDescriptors();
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
