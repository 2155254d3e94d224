package io.cairn.storage.hint;

import io.cairn.storage.hint.BlockSearch.Block;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The read hints of one store.
 *
 * <p>A get that misses the file cache puts its thread to sleep, and pays for an interrupt and two
 * context switches of its own. After a hint for each key of a batch, the disk reads all their
 * blocks at once. The first get may sleep, and the others find their pages in memory.
 *
 * <p>Any thread, while the store is open.
 */
public final class ReadHints implements AutoCloseable {
  /** Limits the effect of a damaged index. The get reads the rest of a larger block by itself. */
  private static final int MAX_HINT_BYTES = 128 << 10;

  /** Found out by the first batch, because a store that never reads in batches need not know. */
  private static final class Platform {
    static final boolean IS_SUPPORTED = NativeCalls.exist();
  }

  /** What has happened since the last {@link #closeIdleFiles}. */
  private enum Activity {
    /** Nothing, and no file is open. */
    CLOSED,
    /** Nothing, but files may be open. */
    IDLE,
    HINTED
  }

  private final LiveTables tables;
  private final HintMemory memory;
  private final AtomicReference<Activity> activity = new AtomicReference<>(Activity.CLOSED);

  /**
   * @param maxOpenFiles the table files that RocksDB and the hints may have open together
   */
  public ReadHints(
      RocksDB db, ColumnFamilyHandle family, HintMemory memory, IntSupplier maxOpenFiles) {
    this.tables = new LiveTables(db, family, maxOpenFiles);
    this.memory = memory;
  }

  /**
   * Starts to read the blocks of stored keys into the file cache.
   *
   * @return true if the disk was asked for any, and false if all were cached or none was found
   */
  public boolean willRead(List<byte[]> keys) throws RocksDBException {
    List<SortedRun> runs = tables.runs();
    if (runs.isEmpty() || !Platform.IS_SUPPORTED) {
      return false;
    }
    TableReader reader = memory.borrowReader();
    try {
      long sectors = reader.sectorsRead();
      // All blocks are found first, so that the disk gets its requests in one burst.
      for (Block block : new BlockSearch(runs, memory, reader).findAll(keys)) {
        hint(block, reader);
      }
      return reader.sectorsRead() != sectors;
    } finally {
      memory.giveBack(reader);
      activity.set(Activity.HINTED);
    }
  }

  private static void hint(Block block, TableReader reader) {
    Extent extent = block.extent();
    try {
      reader.select(block.table());
      reader.willNeed(new Extent(extent.offset(), Math.min(extent.length(), MAX_HINT_BYTES)));
    } catch (NoHintException gone) {
      // A compaction has replaced the file.
    }
  }

  /** See {@link io.cairn.storage.KeyValueStore#closeIdleFiles}. */
  public void closeIdleFiles() throws RocksDBException {
    if (activity.compareAndSet(Activity.HINTED, Activity.IDLE)) {
      tables.runs(); // closes those that are gone
    } else if (activity.compareAndSet(Activity.IDLE, Activity.CLOSED)) {
      tables.closeFiles();
    }
  }

  /** Frees the memory of table files that are gone. Call it a few times a minute. */
  public void refresh() throws RocksDBException {
    tables.refresh();
  }

  @Override
  public void close() {
    tables.clear();
  }
}
