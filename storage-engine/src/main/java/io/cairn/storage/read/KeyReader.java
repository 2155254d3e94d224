package io.cairn.storage.read;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.MultiGetVisitor;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.rocksdb.KeyMayExist;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * Reads single keys of a store, from the row cache if it can. Keeps misses of the block cache
 * cheap. Any thread.
 */
public final class KeyReader {
  /**
   * After a cache miss, this many reads first check whether their block is cached. RocksDB
   * otherwise reports a miss by an exception, which costs at least three times as much. The check
   * pays off if more than one in eight reads misses.
   */
  private static final int CAREFUL_READS = 8;

  /**
   * After n recent misses, the next {@code n / MISSES_PER_ASSUMED} reads (up to a limit) are
   * reported as misses without checking the cache. The check costs a fifth of a read from the
   * system's file cache.
   */
  private static final int MISSES_PER_ASSUMED = 4;

  private static final int MAX_ASSUMED_MISSES = 15;

  private final RocksHandles handles;
  private final StoreRows rows;
  private final ReadCost cost;
  private final LongAdder readNanos = new LongAdder();

  /**
   * Number of {@link #getCached} calls that will first check whether their block is in the cache,
   * because of a recent miss. Threads may overwrite each other's counts, which affects only speed.
   */
  private int carefulReads;

  /** Counts the misses of {@link #getCached}. Each hit halves it. */
  private int recentMisses;

  /**
   * Number of {@link #getCached} calls that will be reported as misses without checking the cache.
   */
  private int assumedMisses;

  public KeyReader(RocksHandles handles, StoreRows rows, ReadCost cost) {
    this.handles = handles;
    this.rows = rows;
    this.cost = cost;
  }

  public @Nullable StoredRecord get(byte[] key) {
    handles.enter();
    try {
      StoredRecord row = row(key);
      return isKnown(row) ? row : readTimed(handles.readOptions, key, rows.stamp());
    } catch (RocksDBException e) {
      throw handles.errors.of("get", e);
    } finally {
      handles.exit();
    }
  }

  public void prefetch(byte[] key) {
    handles.run(
        "get", () -> handles.db.get(handles.readOptions, StoreFormat.lowerBound(key), new byte[1]));
  }

  public @Nullable StoredRecord getCached(byte[] key) {
    handles.enter();
    try {
      StoredRecord row = row(key);
      if (isKnown(row)) {
        return row;
      }
      if (assumedMisses > 0) {
        assumedMisses--;
        return StoredRecord.notCached();
      }
      if (carefulReads > 0) {
        carefulReads--;
        if (isOnDiskOnly(key)) {
          return missed();
        }
      }
      StoredRecord found = read(handles.cachedReadOptions, key, rows.stamp());
      recentMisses /= 2;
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

  private static boolean isKnown(@Nullable StoredRecord row) {
    return row == null || !row.isNotCached();
  }

  private StoredRecord missed() {
    carefulReads = CAREFUL_READS;
    recentMisses = Math.min(recentMisses + 1, MAX_ASSUMED_MISSES * MISSES_PER_ASSUMED);
    assumedMisses = recentMisses / MISSES_PER_ASSUMED;
    return StoredRecord.notCached();
  }

  /**
   * Returns true if the key may exist and its block is not in the cache. A get reports that case by
   * an exception, which takes longer than reading the block. After false the caller must still do a
   * get, because this check reports a damaged key as absent.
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

  public void multiGet(List<byte[]> keys, MultiGetVisitor visitor) {
    handles.enter();
    try {
      long stamp = rows.stamp();
      Snapshot snapshot = handles.db.getSnapshot();
      try (ReadOptions atSnapshot = new ReadOptions().setSnapshot(snapshot)) {
        boolean goOn = true;
        for (int i = 0; goOn && i < keys.size(); i++) {
          goOn = visitor.visit(i, readAt(atSnapshot, keys.get(i), stamp));
        }
      } finally {
        handles.db.releaseSnapshot(snapshot);
        snapshot.close();
      }
    } catch (RocksDBException e) {
      throw handles.errors.of("get", e);
    } finally {
      handles.exit();
    }
  }

  /** The rows equal a snapshot until the next batch begins. */
  private @Nullable StoredRecord readAt(ReadOptions atSnapshot, byte[] key, long stamp)
      throws RocksDBException {
    if (rows.isUnchangedSince(stamp)) {
      StoredRecord row = row(key);
      if (isKnown(row) && rows.isUnchangedSince(stamp)) {
        return row;
      }
    }
    return readTimed(atSnapshot, key, stamp);
  }

  private @Nullable StoredRecord readTimed(ReadOptions readOptions, byte[] key, long stamp)
      throws RocksDBException {
    long began = System.nanoTime();
    StoredRecord record = read(readOptions, key, stamp);
    readNanos.add(System.nanoTime() - began);
    return record;
  }

  /** See {@link KeyValueStore#readNanos}. */
  public long readNanos() {
    return readNanos.sum();
  }

  /** Reads a key's record into this thread's buffer, and copies it from there into the result. */
  private @Nullable StoredRecord read(ReadOptions readOptions, byte[] key, long stamp)
      throws RocksDBException {
    cost.onGet();
    ReadBuffers scratch = ReadBuffers.ofThread();
    byte[] storedKey = scratch.storedKey(key);
    int keyLength = key.length + 1;
    byte[] stored = scratch.value;
    int length = handles.db.get(readOptions, storedKey, 0, keyLength, stored, 0, stored.length);
    if (length > stored.length) {
      byte[] large = handles.db.get(readOptions, storedKey, 0, keyLength);
      stored = large == null ? stored : large;
      length = large == null ? RocksDB.NOT_FOUND : large.length;
    }
    if (length == RocksDB.NOT_FOUND) {
      rows.onRead(stamp, key, stored, 0);
      return null;
    }
    StoredRecord record = StoredValue.parseOrNull(stored, length, false);
    if (record == null) {
      throw handles.errors.corruption(StoredValue.NOT_ONE);
    }
    rows.onRead(stamp, key, stored, length);
    return record;
  }
}
