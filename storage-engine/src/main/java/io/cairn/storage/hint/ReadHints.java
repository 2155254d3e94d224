package io.cairn.storage.hint;

import io.cairn.storage.hint.LiveTables.SortedRun;
import java.util.List;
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

  private final LiveTables tables;
  private final HintMemory memory;

  public ReadHints(RocksDB db, ColumnFamilyHandle family, HintMemory memory) {
    this.tables = new LiveTables(db, family);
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
      new BlockSearch(runs, memory, reader, (_, block) -> reader.willNeed(limited(block)))
          .findAll(keys);
      return reader.sectorsRead() != sectors;
    } finally {
      memory.giveBack(reader);
    }
  }

  private static Extent limited(Extent block) {
    return new Extent(block.offset(), Math.min(block.length(), MAX_HINT_BYTES));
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
