package io.cairn.storage.read;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.hint.ReadHints;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.rocksdb.PerfContext;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Decides which gets of a store are worth {@link ReadHints}, and which of them bypass the block
 * cache.
 *
 * <p>A hint for a block in the file cache is wasted. So until the hints start a read of the disk,
 * only a few random keys of each batch get one.
 *
 * <p>A block that a batch reads from the disk would only push another one out of the block cache,
 * and the row cache and the file cache have its data anyway. So it stays out. Values that are too
 * large for the row cache are the exception: some of them are let in, so that hot ones get cached.
 *
 * <p>Thread-safe. Threads may overwrite each other's counts, which affects only speed.
 */
final class Prefetcher {
  /** The keys of a batch that find out whether the disk is needed. */
  private static final int SAMPLED_KEYS = 2;

  /** After a read of the disk, so many batches get all their hints. */
  private static final int HINTED_BATCHES = 8;

  private static final int LARGE_VALUES_PER_FILL = 8;

  /** Limits the effect of gets that were announced, but never came. */
  private static final int MAX_UNCACHED_GETS = 2_048;

  /** See {@link ReadHints#willRead}. */
  interface Hints {
    boolean willRead(List<byte[]> storedKeys) throws RocksDBException;
  }

  private final RocksDB db;
  private final Hints hints;
  private final StoreRows rows;
  private int hintedBatches;
  private int uncachedGets;
  private boolean hasLargeValues;

  Prefetcher(RocksDB db, Hints hints, StoreRows rows) {
    this.db = db;
    this.hints = hints;
    this.rows = rows;
  }

  /** See {@link KeyValueStore#prefetch}. */
  boolean prefetch(List<byte[]> keys) throws RocksDBException {
    if (hintedBatches <= 0 && !needsDisk(notInRows(sample(keys)))) {
      return false;
    }
    List<byte[]> missing = notInRows(keys);
    if (!needsDisk(missing) && hintedBatches > 0) {
      return --hintedBatches > 0;
    }
    hintedBatches = HINTED_BATCHES;
    int gets = Math.min(MAX_UNCACHED_GETS, uncachedGets + missing.size());
    uncachedGets = hasMissedIndexOrFilter() ? 0 : gets;
    return true;
  }

  private boolean needsDisk(List<byte[]> storedKeys) throws RocksDBException {
    return !storedKeys.isEmpty() && hints.willRead(storedKeys);
  }

  private static List<byte[]> sample(List<byte[]> keys) {
    int count = Math.min(SAMPLED_KEYS, keys.size());
    int first = ThreadLocalRandom.current().nextInt(keys.size() - count + 1);
    return keys.subList(first, first + count);
  }

  private List<byte[]> notInRows(List<byte[]> keys) {
    List<byte[]> stored = new ArrayList<>(keys.size());
    for (byte[] key : keys) {
      if (!rows.has(key)) {
        stored.add(StoreFormat.lowerBound(key));
      }
    }
    return stored;
  }

  /**
   * Returns true if this thread has read an index or a filter from a file since it last asked. A
   * get that bypasses the block cache leaves those out too, and the next get would read them again.
   */
  private boolean hasMissedIndexOrFilter() {
    PerfContext counts = db.getPerfContext();
    long reads = counts.getIndexBlockReadCount() + counts.getFilterBlockReadCount();
    ReadBuffers thread = ReadBuffers.ofThread();
    boolean hasMissed = reads != thread.indexAndFilterReads;
    thread.indexAndFilterReads = reads;
    return hasMissed;
  }

  /** Returns true if the get that begins now should bypass the block cache. */
  boolean bypassesCache() {
    if (uncachedGets <= 0) {
      return false;
    }
    uncachedGets--;
    return !hasLargeValues || ThreadLocalRandom.current().nextInt(LARGE_VALUES_PER_FILL) != 0;
  }

  /** Notes whether the row cache can hold the record that a get has read. */
  void onRead(boolean fitsRowCache) {
    if (hasLargeValues == fitsRowCache) {
      hasLargeValues = !fitsRowCache;
    }
  }
}
