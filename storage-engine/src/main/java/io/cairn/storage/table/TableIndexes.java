package io.cairn.storage.table;

import io.cairn.storage.StoreOptions;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.RocksOptions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;

/**
 * Decides whether a store's new table files get their filter and index whole, or in partitions.
 *
 * <p>Whole ones make a get faster, as long as they are in the cache. But a get that misses one has
 * to read hundreds of KiB instead of one block. So all stores of a node write partitions while
 * their filters and indexes together would crowd the cache.
 *
 * <p>While they do not, a large store pins them in the cache. They then stay with its open tables,
 * so a get needs no lookup in the cache for them, and they still count towards its size.
 *
 * <p>Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class TableIndexes implements AutoCloseable {
  /** Until they are measured, they count as this part of the files, as with tiny entries. */
  private static final int ASSUMED_PARTS = 8;

  /** A store with fewer table files gains too little from pinning to rewrite its options. */
  private static final int MIN_PINNED_FILES = 8;

  /** The size of the filters and indexes of all open stores of a node. */
  public static final class Totals {
    private final AtomicLong bytes = new AtomicLong();

    /** The same without the stores for which it is only assumed. */
    private final AtomicLong measuredBytes = new AtomicLong();
  }

  private final Totals totals;
  private final long limitBytes;
  private final long minPinnedStoreBytes;

  // Guarded by this
  private long bytes;
  private long measuredBytes;
  private long measuredStoreBytes = -1;
  private boolean isPartitioned;
  private boolean isPinned;

  /**
   * @param storeBytes size of the store's files so far
   */
  public TableIndexes(StoreOptions options, Totals totals, long storeBytes) {
    this.totals = totals;
    // The rest of the cache is for rows, for read hints, and for the file that is flushed next.
    limitBytes = options.blockCacheBytes() / 9 * 5 - options.writeBufferBytes() / ASSUMED_PARTS;
    minPinnedStoreBytes = MIN_PINNED_FILES * options.writeBufferBytes();
    bytes = storeBytes / ASSUMED_PARTS;
    isPartitioned = totals.bytes.addAndGet(bytes) > limitBytes;
  }

  public synchronized boolean isPartitioned() {
    return isPartitioned;
  }

  /** True if the stores that have been measured crowd the cache by themselves. */
  public boolean areKnownToCrowd() {
    return totals.measuredBytes.get() > limitBytes;
  }

  public synchronized void adapt(RocksHandles handles) throws RocksDBException {
    List<ColumnFamilyHandle> families = List.of(handles.data, handles.meta);
    long storeBytes = handles.db.getAggregatedLongProperty("rocksdb.live-sst-files-size");
    if (storeBytes != measuredStoreBytes) {
      long measured = 0;
      for (ColumnFamilyHandle family : families) {
        Map<String, String> sums =
            handles.db.getMapProperty(family, "rocksdb.aggregated-table-properties");
        measured += Long.parseLong(sums.get("index_size"));
        measured += Long.parseLong(sums.get("filter_size"));
      }
      totals.bytes.addAndGet(measured - bytes);
      totals.measuredBytes.addAndGet(measured - measuredBytes);
      bytes = measured;
      measuredBytes = measured;
      measuredStoreBytes = storeBytes;
    }
    boolean isCrowded = totals.bytes.get() > limitBytes;
    boolean pins = !isCrowded && (isPinned || storeBytes >= minPinnedStoreBytes);
    if (isCrowded != isPartitioned || pins != isPinned) {
      for (ColumnFamilyHandle family : families) {
        handles.db.setOptions(family, RocksOptions.indexes(isCrowded, pins));
      }
      isPartitioned = isCrowded;
    }
    if (pins != isPinned) {
      handles.reopenTables();
      isPinned = pins;
    }
  }

  @Override
  public synchronized void close() {
    totals.bytes.addAndGet(-bytes);
    totals.measuredBytes.addAndGet(-measuredBytes);
    bytes = 0;
    measuredBytes = 0;
  }
}
