package io.cairn.storage.read;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoredValue;
import io.cairn.storage.hint.ReadHints;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.rocksdb.KeyMayExist;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads single keys of a store: from the row cache, which has the results of recent gets, and
 * otherwise from RocksDB. Thread-safe.
 *
 * <p>{@link #getCached} must not wait for the disk, so it lets RocksDB use only its memtables and
 * block cache. If that is not enough, the caller has to repeat the read with {@link #get}. The try
 * costs a fifth of a read from the kernel's page cache, so a {@link MissScore} skips it while most
 * reads miss.
 */
public final class KeyReader {
  private final RocksHandles handles;
  private final StoreRows rows;

  /** Counts the gets, which decide how early level 0 is compacted. */
  private final ReadCost cost;

  private final Prefetcher prefetcher;
  private final LongAdder readNanos = new LongAdder();
  private final MissScore misses = new MissScore();

  public KeyReader(RocksHandles handles, StoreRows rows, ReadHints hints, ReadCost cost) {
    this.handles = handles;
    this.rows = rows;
    this.cost = cost;
    prefetcher = new Prefetcher(handles.db, hints::willRead, rows);
  }

  public @Nullable StoredRecord get(byte[] key) {
    handles.enter();
    try {
      StoredRecord row = row(key);
      if (isKnown(row)) {
        return row;
      }
      long began = System.nanoTime();
      StoredRecord found =
          read(prefetcher.bypassesCache() ? handles.uncachedReadOptions : handles.readOptions, key);
      readNanos.add(System.nanoTime() - began);
      return found;
    } catch (RocksDBException e) {
      throw handles.errors.of("get", e);
    } finally {
      handles.exit();
    }
  }

  public boolean prefetch(List<byte[]> keys) {
    long began = System.nanoTime();
    boolean readsDisk = handles.call("prefetch", () -> prefetcher.prefetch(keys));
    readNanos.add(System.nanoTime() - began);
    return readsDisk;
  }

  public @Nullable StoredRecord getCached(byte[] key) {
    handles.enter();
    try {
      StoredRecord row = row(key);
      if (isKnown(row)) {
        return row;
      }
      if (misses.skipsRead()) {
        return StoredRecord.notCached();
      }
      if (misses.hasRecentMiss() && isOnDiskOnly(key)) {
        return missed();
      }
      StoredRecord found = read(handles.cachedReadOptions, key);
      misses.onHit();
      return found;
    } catch (RocksDBException e) {
      if (StoreErrors.isIncomplete(e)) {
        return missed();
      }
      throw handles.errors.of("get", e);
    } finally {
      handles.exit();
    }
  }

  /** A store that has met damage does not use its rows, so that they cannot mask it. */
  private @Nullable StoredRecord row(byte[] key) {
    return handles.errors.damageOrNull() == null ? rows.get(key) : StoredRecord.notCached();
  }

  /** True if the row cache has answered: with a record, or with null for an absent key. */
  private static boolean isKnown(@Nullable StoredRecord row) {
    return row == null || !row.isNotCached();
  }

  private StoredRecord missed() {
    misses.onMiss();
    return StoredRecord.notCached();
  }

  /**
   * Returns true if the key may exist and its block is not in the block cache. This is a cheaper
   * way to detect a miss: a get reports one by an exception, which takes longer than reading the
   * block. After false the caller must still do a get, because this check reports a damaged key as
   * absent.
   */
  private boolean isOnDiskOnly(byte[] key) {
    ReadBuffers scratch = ReadBuffers.ofThread();
    KeyMayExist found =
        handles.db.keyMayExist(
            handles.cachedReadOptions, scratch.directStoredKey(key), scratch.firstByte.clear());
    // If the index is not in the cache, RocksDB reports a value of zero bytes.
    return switch (found.exists) {
      case kNotExist -> false;
      case kExistsWithoutValue -> true;
      case kExistsWithValue -> found.valueLength == 0;
    };
  }

  /** See {@link KeyValueStore#readNanos}. */
  public long readNanos() {
    return readNanos.sum();
  }

  /** Reads a key's record into this thread's buffer, and copies it from there into the result. */
  private @Nullable StoredRecord read(ReadOptions readOptions, byte[] key) throws RocksDBException {
    cost.onGet();
    // The stamp lets the row cache reject this result if a batch is written during the read.
    long stamp = rows.stamp();
    ReadBuffers scratch = ReadBuffers.ofThread();
    byte[] storedKey = scratch.storedKey(key);
    int keyLength = key.length + 1;
    byte[] stored;
    int length = 0;
    do {
      stored = scratch.value(length);
      length = handles.db.get(readOptions, storedKey, 0, keyLength, stored, 0, stored.length);
    } while (length > stored.length);
    if (length == RocksDB.NOT_FOUND) {
      rows.onRead(stamp, key, stored, 0);
      return null;
    }
    StoredRecord record = StoredValue.parseOrNull(stored, length, false);
    if (record == null) {
      throw handles.errors.corruption(StoredValue.NOT_ONE);
    }
    rows.onRead(stamp, key, stored, length);
    prefetcher.onRead(StoreRows.fits(key, length));
    return record;
  }
}
