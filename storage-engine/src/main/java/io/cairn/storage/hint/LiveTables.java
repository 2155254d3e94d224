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
 * Keeps the read hints' list of a store's table files current through flushes and compactions. The
 * list consists of <i>runs</i>: tables in key order that do not overlap. Each file of level 0 is a
 * run, and so is each deeper level. Thread-safe.
 *
 * <p>The hints open the table files a second time, and share the store's limit of open files with
 * RocksDB. One descriptor for each table is left to RocksDB, and only the rest may stay open for
 * hints. With a limit of 100 and 70 tables, 30 tables may keep their descriptor.
 */
final class LiveTables {

  /**
   * The runs at one moment.
   *
   * @param version RocksDB's "super version" number, which rises whenever its files change
   */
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

  /**
   * Lists the files again. Keeps what is loaded of known tables, and closes those that are gone.
   */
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

  /** Tells each table whether it may keep its file open between two batches of hints. */
  private synchronized void shareDescriptors() {
    int spare = maxOpenFiles.getAsInt() - byName.size();
    for (Table table : byName.values()) {
      table.mayKeepFile(spare-- > 0);
    }
  }

  synchronized void closeFiles() {
    byName.values().forEach(Table::closeFile);
  }

  /**
   * Frees the memory of tables that are gone. Also lets the tables whose filter or index could not
   * be loaded, as for lack of memory, try again.
   */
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
