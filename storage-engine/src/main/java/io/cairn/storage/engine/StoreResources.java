package io.cairn.storage.engine;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.RowCacheStatistics;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.cache.RowCache;
import io.cairn.storage.db.NativeLibrary;
import io.cairn.storage.hint.HintMemory;
import io.cairn.storage.table.TableIndexes;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;

/**
 * Memory shared by all stores of a node: one row cache, one block cache, the memory of the read
 * hints, and one limit for write buffers. Together they take {@link StoreOptions#blockCacheBytes}
 * and {@link StoreOptions#writeBuffersBytes}.
 *
 * <p>Thread-safe. May be closed before the stores: they then work without the row cache, and the
 * rest is freed when the last store is closed.
 */
public final class StoreResources implements AutoCloseable {
  /** Share of the cache reserved for index and filter blocks, which then outlast data blocks. */
  private static final double HIGH_PRIORITY_SHARE = 0.5;

  /** The cache is divided to spread its locks, but each part must hold many whole filters. */
  private static final long MIN_PART_BYTES = 16 << 20;

  private static final int MAX_PARTS = 64;

  /** The row cache gets the memory for cached data divided by this number. */
  private static final int ROW_CACHE_PARTS = 4;

  /** The same for the read hints. */
  private static final int HINT_PARTS = 8;

  /** Each GiB of rows takes 2 MiB of the heap. */
  private static final long MAX_ROW_CACHE_BYTES = 4L << 30;

  /** A store copies its list of gaps at each change, so the list must stay short. */
  private static final long MAX_GAPS_BYTES = 2 << 20;

  final RowCache rows;
  final HintMemory hintMemory;
  final AtomicInteger openStores = new AtomicInteger();

  final TableIndexes.Totals indexTotals = new TableIndexes.Totals();

  private volatile boolean holdsCompactions;
  private final long gapsBytes;
  private final Cache cache;
  private final WriteBufferManager writeBuffers;
  private boolean closed;

  private StoreResources(
      RowCache rows,
      HintMemory hintMemory,
      Cache cache,
      WriteBufferManager writeBuffers,
      long gapsBytes) {
    this.gapsBytes = gapsBytes;
    this.rows = rows;
    this.hintMemory = hintMemory;
    this.cache = cache;
    this.writeBuffers = writeBuffers;
  }

  /**
   * @param options only the node-wide ones matter
   * @throws StoreException if RocksDB's native library cannot be loaded
   */
  public static StoreResources open(StoreOptions options) {
    return open(options, Runtime.getRuntime().maxMemory() / 64);
  }

  /**
   * Like {@link #open(StoreOptions)}, for a program that divides its heap itself.
   *
   * @param gapsBytes the heap in which all stores together remember ranges of deleted keys, so that
   *     scans can skip them. The default is 1/64 of the heap.
   */
  public static StoreResources open(StoreOptions options, long gapsBytes) {
    NativeLibrary.load();
    long rowBytes = Math.min(options.blockCacheBytes() / ROW_CACHE_PARTS, MAX_ROW_CACHE_BYTES);
    long hintBytes = options.blockCacheBytes() / HINT_PARTS;
    // Write buffers count towards the cache, so one number limits both. They never stall writers:
    // each store's own limit answers BUSY instead.
    long bytes = options.blockCacheBytes() - rowBytes - hintBytes + options.writeBuffersBytes();
    long parts = Long.highestOneBit(Math.clamp(bytes / MIN_PART_BYTES, 1, MAX_PARTS));
    Cache cache =
        new LRUCache(bytes, Long.numberOfTrailingZeros(parts), false, HIGH_PRIORITY_SHARE);
    return new StoreResources(
        new RowCache(rowBytes),
        new HintMemory(hintBytes),
        cache,
        new WriteBufferManager(options.writeBuffersBytes(), cache, false),
        gapsBytes);
  }

  /** Returns the version of the native library that this process runs, such as "11.8.1". */
  public static String rocksDbVersion() {
    NativeLibrary.load();
    return RocksDB.rocksdbVersion().toString();
  }

  public RowCacheStatistics rowCacheStatistics() {
    return rows.statistics();
  }

  /**
   * Keeps the stores from compacting their data, or lets them again. It takes effect when a store
   * is opened, and with its next {@link KeyValueStore#fitCompactions}.
   */
  public void holdCompactions(boolean holds) {
    holdsCompactions = holds;
  }

  boolean holdsCompactions() {
    return holdsCompactions;
  }

  long gapsBytesOfAStore() {
    return Math.min(MAX_GAPS_BYTES, gapsBytes / Math.max(1, openStores.get()));
  }

  /** Runs an action on the native objects, which cannot be closed meanwhile. */
  synchronized <T> T use(Use<T> use) {
    if (closed) {
      throw new IllegalStateException("the store resources are closed");
    }
    return use.with(cache, writeBuffers);
  }

  /** An action on the native objects. */
  interface Use<T> {
    T with(Cache cache, WriteBufferManager writeBuffers);
  }

  /** Closing twice is allowed. */
  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      rows.close();
      writeBuffers.close();
      cache.close();
    }
  }
}
