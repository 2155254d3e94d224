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
 * cache. A reader thread announces a <i>batch</i> of keys before it gets them. A <i>hint</i> asks
 * the kernel to start reading the block of one key, so that the disk reads all blocks of the batch
 * at once.
 *
 * <p>Three caches are involved: the row cache has the results of recent gets, RocksDB's block cache
 * has blocks of table files, and the file cache is the kernel's page cache.
 *
 * <p>A hint for a block in the file cache is wasted. So until the hints start a read of the disk,
 * only a few random keys of each batch get one.
 *
 * <p>A block that a batch reads from the disk would only push another one out of the block cache,
 * and the row cache and the file cache have its data anyway. So such gets do not fill the block
 * cache. Values that are too large for the row cache are the exception: some of their gets do fill
 * it, so that hot values get cached.
 *
 * <p>Thread-safe. Threads may overwrite each other's counts, which affects only speed.
 */
final class Prefetcher {
  /** The number of keys in a batch that get a hint in order to test whether the disk is needed. */
  private static final int SAMPLED_KEYS = 2;

  /** After a read of the disk, so many batches get all their hints. */
  private static final int HINTED_BATCHES = 8;

  /** While values are too large for the row cache, one get in this many fills the block cache. */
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

  /**
   * How many more batches get hints for all their keys, unless one of them needs the disk again.
   */
  private int hintedBatches;

  /**
   * How many of the coming gets bypass the block cache. Each hinted key adds one, and any get of
   * the store takes one, whatever its key.
   */
  private int uncachedGets;

  /** True if the last record that was read from RocksDB was too large for the row cache. */
  private boolean hasLargeValues;

  Prefetcher(RocksDB db, Hints hints, StoreRows rows) {
    this.db = db;
    this.hints = hints;
    this.rows = rows;
  }

  /**
   * Gives hints for a batch, as far as they are worthwhile. Returns true if the store's reads need
   * the disk at present. See {@link KeyValueStore#prefetch}.
   */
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

  /** Gives hints for these keys, and returns true if that has started a read of the disk. */
  private boolean needsDisk(List<byte[]> storedKeys) throws RocksDBException {
    return !storedKeys.isEmpty() && hints.willRead(storedKeys);
  }

  private static List<byte[]> sample(List<byte[]> keys) {
    int count = Math.min(SAMPLED_KEYS, keys.size());
    int first = ThreadLocalRandom.current().nextInt(keys.size() - count + 1);
    return keys.subList(first, first + count);
  }

  /** Returns the keys that the row cache lacks, in the form in which RocksDB stores them. */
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
   * Returns true if this thread has read an index or a filter from a file since it last asked. The
   * next gets must then fill the block cache. A get that bypasses the cache does not add indexes
   * and filters to it either, so every get would read them again.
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
