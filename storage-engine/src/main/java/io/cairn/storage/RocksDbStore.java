package io.cairn.storage;

import io.cairn.storage.StoreException.Category;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.KeyMayExist;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store in RocksDB, without RocksDB's write-ahead log: after a crash, the replica's log restores
 * what was not yet in files. The applied offset is written and flushed atomically with the data.
 *
 * <p>A write never waits. It throws a {@link StoreException} if the store cannot keep up or the
 * disk is full.
 */
public final class RocksDbStore implements KeyValueStore {
  private static final Logger LOG = LoggerFactory.getLogger(RocksDbStore.class);

  /**
   * After a cache miss, this many reads first check whether their block is cached. RocksDB
   * otherwise reports a miss by an exception, which costs at least three times as much. The check
   * pays off if more than one in eight reads misses.
   */
  private static final int CAREFUL_READS = 8;

  /**
   * After n misses in a row, the next {@code n / MISSES_PER_ASSUMED} reads (up to a limit) are
   * reported as misses without checking the cache. The check costs a fifth of a read from the
   * system's file cache.
   */
  private static final int MISSES_PER_ASSUMED = 4;

  private static final int MAX_ASSUMED_MISSES = 15;

  private final Path path;
  private final RocksHandles handles;
  private volatile long appliedOffset;

  /**
   * Number of {@link #getCached} calls that will first check whether their block is in the cache,
   * because of a recent miss. Threads may overwrite each other's counts, which affects only speed.
   */
  private int carefulReads;

  /** Misses since the last {@link #getCached} call that found its answer. */
  private int missesInARow;

  /**
   * Number of {@link #getCached} calls that will be reported as misses without checking the cache.
   */
  private int assumedMisses;

  private RocksDbStore(Path path, RocksHandles handles) {
    this.path = path;
    this.handles = handles;
  }

  /**
   * Opens a store, and creates it if there is none.
   *
   * @param path its folder, which nothing else may use
   * @param resources shared by all stores of a node
   * @throws StoreException if it is damaged, has an unknown format, is already in use or cannot be
   *     read
   */
  public static RocksDbStore open(Path path, StoreOptions options, StoreResources resources) {
    return open(path, options, resources, Integer.MAX_VALUE);
  }

  /** The same with a first {@link #limitOpenFiles}, which then need not write a file. */
  public static RocksDbStore open(
      Path path, StoreOptions options, StoreResources resources, int tableFiles) {
    Path absolute = path.toAbsolutePath().normalize();
    RocksHandles handles = RocksHandles.open(absolute, options, resources, tableFiles);
    try {
      RocksDbStore store = new RocksDbStore(absolute, handles);
      store.appliedOffset = handles.readAppliedOffset(handles.readOptions);
      return store;
    } catch (RocksDBException e) {
      handles.close(() -> {});
      throw handles.errors.of("open", e);
    } catch (RuntimeException e) {
      handles.close(() -> {});
      throw e;
    }
  }

  @Override
  public @Nullable StoredRecord get(byte[] key) {
    handles.enter();
    try {
      return read(handles.readOptions, key);
    } catch (RocksDBException e) {
      throw handles.errors.of("get", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public @Nullable StoredRecord getCached(byte[] key) {
    if (assumedMisses > 0) {
      assumedMisses--;
      return StoredRecord.notCached();
    }
    handles.enter();
    try {
      if (carefulReads > 0) {
        carefulReads--;
        if (isOnDiskOnly(key)) {
          return missed();
        }
      }
      StoredRecord found = read(handles.cachedReadOptions, key);
      missesInARow = 0;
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

  private StoredRecord missed() {
    carefulReads = CAREFUL_READS;
    missesInARow++;
    assumedMisses = Math.min(missesInARow / MISSES_PER_ASSUMED, MAX_ASSUMED_MISSES);
    return StoredRecord.notCached();
  }

  /**
   * Returns true if the key may exist and its block is not in the cache. A get reports that case by
   * an exception, which takes longer than reading the block. After false the caller must still do a
   * get, because this check reports a damaged key as absent.
   */
  private boolean isOnDiskOnly(byte[] key) {
    ReadScratch scratch = ReadScratch.ofThread();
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

  @Override
  public void multiGet(List<byte[]> keys, MultiGetVisitor visitor) {
    handles.enter();
    try {
      Snapshot snapshot = handles.db.getSnapshot();
      try (ReadOptions atSnapshot = new ReadOptions().setSnapshot(snapshot)) {
        boolean goOn = true;
        for (int i = 0; goOn && i < keys.size(); i++) {
          goOn = visitor.visit(i, read(atSnapshot, keys.get(i)));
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

  /** Reads a key's record into this thread's buffer, and copies it from there into the result. */
  private @Nullable StoredRecord read(ReadOptions readOptions, byte[] key) throws RocksDBException {
    ReadScratch scratch = ReadScratch.ofThread();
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
      return null;
    }
    StoredRecord record = StoredValue.parseOrNull(stored, length, false);
    if (record == null) {
      throw handles.errors.corruption(StoredValue.NOT_ONE);
    }
    return record;
  }

  @Override
  public StoreCursor scan(ScanRange range) {
    return scan(range, true);
  }

  @Override
  public StoreCursor scanUncached(ScanRange range) {
    return scan(range, false);
  }

  private StoreCursor scan(ScanRange range, boolean fillsCache) {
    handles.enter();
    try {
      return new RocksDbCursor(handles, range, fillsCache);
    } catch (RocksDBException e) {
      throw handles.errors.of("scan", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit) {
    byte[] first =
        after == null
            ? StoreFormat.deadline(0)
            : StoreFormat.deadline(after.millis(), after.key(), 1);
    byte[] end = StoreFormat.deadline(untilMillis + 1);
    if (Arrays.compareUnsigned(first, end) >= 0) {
      return List.of();
    }
    handles.enter();
    try (Slice lowerBound = new Slice(first);
        Slice upperBound = new Slice(end);
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.meta, options)) {
      List<Deadline> deadlines = new ArrayList<>();
      for (iterator.seekToFirst();
          iterator.isValid() && deadlines.size() < limit;
          iterator.next()) {
        ByteBuffer key = ByteBuffer.wrap(iterator.key());
        key.get();
        long millis = key.getLong();
        byte[] rest = new byte[key.remaining()];
        key.get(rest);
        deadlines.add(new Deadline(millis, rest));
      }
      iterator.status();
      return deadlines;
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the deadlines", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public List<SystemEntry> systemEntries() {
    handles.enter();
    try (Slice lowerBound = new Slice(new byte[] {StoreFormat.SYSTEM_SPACE});
        Slice upperBound = new Slice(new byte[] {StoreFormat.SYSTEM_SPACE + 1});
        ReadOptions options =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.meta, options)) {
      List<SystemEntry> entries = new ArrayList<>();
      for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
        byte[] key = iterator.key();
        entries.add(new SystemEntry(Arrays.copyOfRange(key, 1, key.length), iterator.value()));
      }
      iterator.status();
      return entries;
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the system entries", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public @Nullable ClockMark clockMarkOrNull() {
    handles.enter();
    try {
      byte[] mark = handles.db.get(handles.meta, handles.readOptions, StoreFormat.CLOCK_KEY);
      return mark == null
          ? null
          : new ClockMark(
              (long) StoredValue.LONG.get(mark, 0), (long) StoredValue.LONG.get(mark, Long.BYTES));
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the clock", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public long bytesIn(ScanRange range) {
    handles.enter();
    try {
      return new RangeSize(handles, range).bytes();
    } finally {
      handles.exit();
    }
  }

  @Override
  public byte @Nullable [] middleOrNull(ScanRange range) {
    handles.enter();
    try {
      return new RangeSize(handles, range).middleOrNull();
    } catch (RocksDBException e) {
      throw handles.errors.of("finding the middle", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public StoreBatch newBatch() {
    return new RocksDbBatch(handles.meta.getID());
  }

  @Override
  public void apply(StoreBatch batch, long newAppliedOffset) {
    if (!(batch instanceof RocksDbBatch rocksDbBatch)) {
      throw new IllegalArgumentException("the batch was not made by this kind of store");
    }
    if (newAppliedOffset < appliedOffset) {
      throw new IllegalArgumentException(
          "applied offset " + newAppliedOffset + " is below " + appliedOffset);
    }
    handles.enter();
    try (WriteBatch nativeBatch = new WriteBatch(rocksDbBatch.seal(newAppliedOffset))) {
      handles.db.write(handles.writeOptions, nativeBatch);
      if (!rocksDbBatch.deletedRanges().isEmpty()) {
        rocksDbBatch.deletedRanges().forEach(handles.deleted::onDeleted);
      }
      appliedOffset = newAppliedOffset;
    } catch (RocksDBException e) {
      throw handles.errors.of("apply", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public long appliedOffset() {
    handles.enter();
    try {
      return appliedOffset;
    } finally {
      handles.exit();
    }
  }

  @Override
  public long flushedOffset() {
    handles.enter();
    try {
      return handles.readAppliedOffset(handles.persistedReadOptions);
    } catch (RocksDBException e) {
      throw handles.errors.of("reading the flushed offset", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public void flush() {
    handles.enter();
    try {
      handles.flush();
    } catch (RocksDBException e) {
      throw handles.errors.of("flush", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public long checkpoint(Path directory) {
    handles.enter();
    try {
      long least = appliedOffset;
      StoreCheckpoint.make(handles, path, directory.toAbsolutePath());
      long copied = CheckpointReader.appliedOffset(directory.toAbsolutePath());
      if (copied < least) { // RocksDB takes a damaged end of its manifest for a torn one
        throw handles.errors.corruption("its manifest ends at offset " + copied + ", not " + least);
      }
      return copied;
    } catch (RocksDBException e) {
      throw handles.errors.of("checkpoint into " + directory, e);
    } catch (IOException e) {
      throw new StoreException(
          Category.FAILED, "store " + path + ": checkpoint into " + directory + " failed: " + e, e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public void verifyChecksums() {
    tableFiles().forEach(this::verifyFile);
  }

  @Override
  public List<String> tableFiles() {
    return new ChecksumVerifier(handles, path).liveFiles();
  }

  @Override
  public long verifyFile(String name) {
    return new ChecksumVerifier(handles, path).verify(name);
  }

  @Override
  public void verifyManifest() {
    new ChecksumVerifier(handles, path).verifyManifest(flushedOffset());
  }

  @Override
  public void onVerified() {
    handles.errors.forgetReadError();
  }

  @Override
  public @Nullable StoreException damageOrNull() {
    handles.enter();
    try {
      if (handles.errors.takeUnexplained()) {
        new ChecksumVerifier(handles, path).checkPresent();
      }
      handles.noteBackgroundDamage();
    } catch (StoreException missing) {
      return missing;
    } finally {
      handles.exit();
    }
    return handles.errors.damageOrNull();
  }

  @Override
  public StoreStatistics statistics() {
    handles.enter();
    try {
      RocksDB db = handles.db;
      return new StoreStatistics(
          db.getAggregatedLongProperty("rocksdb.total-sst-files-size"),
          db.getAggregatedLongProperty("rocksdb.size-all-mem-tables"),
          db.getLongProperty(handles.data, "rocksdb.estimate-num-keys"),
          db.getLongProperty(handles.data, "rocksdb.num-running-compactions"),
          db.getLongProperty(handles.data, "rocksdb.is-write-stopped") != 0,
          db.getLongProperty(handles.data, "rocksdb.background-errors"));
    } catch (RocksDBException e) {
      throw handles.errors.of("reading statistics", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public int backlog() {
    return (int) measure(handles.backlog::files);
  }

  @Override
  public long unflushedBytes() {
    return measure(() -> handles.db.getAggregatedLongProperty("rocksdb.cur-size-active-mem-table"));
  }

  @Override
  public void limitOpenFiles(int tableFiles) {
    handles.enter();
    try {
      handles.limitOpenFiles(tableFiles);
    } catch (RocksDBException e) {
      throw handles.errors.of("limiting the open files", e);
    } finally {
      handles.exit();
    }
  }

  private interface Figure {
    long read() throws RocksDBException;
  }

  private long measure(Figure figure) {
    handles.enter();
    try {
      return figure.read();
    } catch (RocksDBException e) {
      throw handles.errors.of("reading statistics", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public long estimateKeys() {
    handles.enter();
    try {
      return new KeyEstimate(handles).estimate();
    } catch (RocksDBException e) {
      throw handles.errors.of("estimating the keys", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public long deletedBytes() {
    return measure(handles.deleted::bytes);
  }

  @Override
  public void reclaim(long roomBytes) {
    handles.enter();
    try {
      handles.deleted.reclaim(roomBytes);
    } catch (RocksDBException e) {
      throw handles.errors.of("removing deleted data", e);
    } finally {
      handles.exit();
    }
  }

  @Override
  public void close() {
    handles.close(
        () -> {
          try {
            handles.flush();
          } catch (RocksDBException e) {
            LOG.warn(
                "store {}: closed without writing memory to files, the log has the rest: {}",
                path,
                e.getMessage());
          }
        });
  }

  /** Closes without flushing, which leaves the files as a crash would; for tests. */
  void crash() {
    handles.close(() -> {});
  }

  /** Makes a checkpoint as on a file system without hard links; for tests. */
  void copyTo(Path directory) throws RocksDBException, IOException {
    StoreCheckpoint.copy(handles, path, directory);
  }
}
