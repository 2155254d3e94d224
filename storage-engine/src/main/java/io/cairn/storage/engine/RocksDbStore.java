package io.cairn.storage.engine;

import io.cairn.storage.ClockMark;
import io.cairn.storage.Deadline;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.StoreStatistics;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.SystemEntry;
import io.cairn.storage.compaction.GarbageCollector;
import io.cairn.storage.compaction.KeyCountEstimator;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.RocksDbBatch;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.read.CacheUse;
import io.cairn.storage.read.KeyReader;
import io.cairn.storage.read.MetaReader;
import io.cairn.storage.table.CheckpointReader;
import io.cairn.storage.table.ChecksumVerifier;
import io.cairn.storage.table.RangeSize;
import io.cairn.storage.table.StoreCheckpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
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

  private final Path path;
  private final StoreParts parts;
  private final RocksHandles handles;
  private final int metaId; // kept, because its native handle is freed when the store closes
  private final KeyReader reader;
  private final MetaReader meta;
  private final GarbageCollector garbageCollector;
  private final ChecksumVerifier verifier;
  private volatile long appliedOffset;

  private RocksDbStore(Path path, StoreParts parts) {
    this.path = path;
    this.parts = parts;
    handles = parts.handles;
    metaId = handles.meta.getID();
    reader = parts.reader;
    meta = new MetaReader(handles);
    garbageCollector = new GarbageCollector(handles, parts.rows, parts.reclaimer);
    verifier = new ChecksumVerifier(handles, path);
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
    return open(path, options, resources, tableFiles, true, store -> {});
  }

  /**
   * Opens a store that an error has stopped, and that was closed since.
   *
   * @param replay writes again what the store had only in memory. Compactions start afterwards, so
   *     a bad block that stops the store again leaves it complete and readable.
   */
  public static RocksDbStore reopen(
      Path path,
      StoreOptions options,
      StoreResources resources,
      int tableFiles,
      Consumer<KeyValueStore> replay) {
    return open(path, options, resources, tableFiles, false, replay);
  }

  private static RocksDbStore open(
      Path path,
      StoreOptions options,
      StoreResources resources,
      int tableFiles,
      boolean compactsAtOnce,
      Consumer<KeyValueStore> replay) {
    Path absolute = path.toAbsolutePath().normalize();
    StoreParts parts = StoreParts.open(absolute, options, resources, tableFiles, compactsAtOnce);
    RocksHandles handles = parts.handles;
    try {
      RocksDbStore store = new RocksDbStore(absolute, parts);
      store.appliedOffset = handles.readAppliedOffset(handles.readOptions);
      replay.accept(store);
      if (!compactsAtOnce) {
        handles.startCompactions();
      }
      return store;
    } catch (RocksDBException e) {
      parts.close(() -> {});
      throw handles.errors.of("open", e);
    } catch (RuntimeException e) {
      parts.close(() -> {});
      throw e;
    }
  }

  @Override
  public @Nullable StoredRecord get(byte[] key) {
    return reader.get(key);
  }

  @Override
  public @Nullable StoredRecord getCached(byte[] key) {
    return reader.getCached(key);
  }

  @Override
  public long readNanos() {
    return reader.readNanos();
  }

  @Override
  public boolean prefetch(List<byte[]> keys) {
    return parts.reader.prefetch(keys);
  }

  @Override
  public void closeIdleFiles() {
    handles.run("closing idle files", parts.hints::closeIdleFiles);
  }

  @Override
  public StoreCursor scan(ScanRange range) {
    return parts.cursors.open(range, CacheUse.FILL);
  }

  @Override
  public StoreCursor scanCached(ScanRange range) {
    return parts.cursors.open(range, CacheUse.ONLY);
  }

  @Override
  public StoreCursor scanUncached(ScanRange range) {
    return parts.cursors.open(range, CacheUse.BYPASS);
  }

  @Override
  public List<OpenCursor> openCursors() {
    return parts.cursors.list();
  }

  @Override
  public Map<Set<OpenCursor>, Long> keptBytes(List<OpenCursor> cursors, int samples) {
    return parts.cursors.keptBytes(cursors, samples);
  }

  @Override
  public List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit) {
    return meta.deadlines(after, untilMillis, limit);
  }

  @Override
  public List<SystemEntry> systemEntries() {
    return meta.systemEntries();
  }

  @Override
  public @Nullable ClockMark clockMarkOrNull() {
    return meta.clockMarkOrNull();
  }

  @Override
  public long bytesIn(ScanRange range) {
    return measure(() -> new RangeSize(handles, range).bytes());
  }

  @Override
  public byte @Nullable [] middleOrNull(ScanRange range) {
    return handles
        .call("finding the middle", () -> new RangeSize(handles, range).middle())
        .orElse(null);
  }

  @Override
  public StoreBatch newBatch() {
    return new RocksDbBatch(metaId);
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
    try {
      parts.write(rocksDbBatch, newAppliedOffset);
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
    return handles.call(
        "reading the flushed offset",
        () -> handles.readAppliedOffset(handles.persistedReadOptions));
  }

  @Override
  public void flush() {
    handles.run("flush", handles::flush);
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
  public List<String> tableFiles() {
    return verifier.liveFiles();
  }

  @Override
  public long verifyFile(String name) {
    return verifier.verify(name);
  }

  @Override
  public void verifyManifest() {
    verifier.verifyManifest(flushedOffset());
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
        verifier.checkPresent();
      }
      handles.backgroundErrorOrNull(); // notes it if it is damage
    } catch (StoreException missing) {
      return missing;
    } finally {
      handles.exit();
    }
    return handles.errors.damageOrNull();
  }

  @Override
  public @Nullable StoreException backgroundErrorOrNull() {
    handles.enter();
    try {
      return handles.backgroundErrorOrNull();
    } finally {
      handles.exit();
    }
  }

  @Override
  public StoreStatistics statistics() {
    return measure(() ->
        new StoreStatistics(
            handles.db.getAggregatedLongProperty("rocksdb.total-sst-files-size"),
            handles.db.getAggregatedLongProperty("rocksdb.size-all-mem-tables"),
            handles.property("num-running-compactions"),
            handles.property("background-errors")));
  }

  private <T> T measure(RocksHandles.Call<T> figure) {
    return handles.call("reading statistics", figure);
  }

  @Override
  public int backlog() {
    return measure(parts.backlog::files);
  }

  @Override
  public long unflushedBytes() {
    return measure(() -> handles.db.getAggregatedLongProperty("rocksdb.cur-size-active-mem-table"));
  }

  @Override
  public void limitOpenFiles(int tableFiles) {
    handles.run("limiting the open files", () -> handles.limitOpenFiles(tableFiles));
  }

  @Override
  public long estimateKeys() {
    return handles.call(
        "estimating the keys", () -> new KeyCountEstimator(handles, parts.shape).estimate());
  }

  @Override
  public long deletedBytes() {
    return measure(parts.reclaimer::bytes);
  }

  @Override
  public long clearedBytes() {
    return parts.reclaimer.inRanges();
  }

  @Override
  public void reclaim(long roomBytes) {
    handles.run("removing deleted data", () -> parts.reclaimer.reclaim(roomBytes));
  }

  @Override
  public void reclaimOutside(ScanRange range, long roomBytes) {
    handles.run("removing deleted data", () -> parts.reclaimer.reclaimOutside(range, roomBytes));
  }

  @Override
  public long bytesAcross(byte[] key) {
    return measure(() -> parts.reclaimer.bytesAcross(StoreFormat.lowerBound(key)));
  }

  @Override
  public GarbageState collectGarbage(long roomBytes) {
    return handles.call("removing garbage", () -> garbageCollector.step(appliedOffset, roomBytes));
  }

  @Override
  public boolean fitCompactions(long roomBytes) {
    return handles.call(
        "limiting the compactions", () -> parts.limiter.fit(handles, parts.cursors, roomBytes));
  }

  @Override
  public long gatheredBytes() {
    return measure(() -> parts.shape.gatheredBytes(handles));
  }

  @Override
  public void adapt(long roomBytes, boolean hasSpareDisk) {
    handles.run(
        "adapting the compactions",
        () -> {
          parts.hints.refresh();
          parts.indexes.adapt(handles);
          // The filters and indexes of level 0 never leave the cache.
          parts.shape.adapt(handles, roomBytes, hasSpareDisk && !parts.indexes.areKnownToCrowd());
        });
  }

  @Override
  public void close() {
    parts.close(() -> {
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

  /** For tests. */
  StoreParts parts() {
    return parts;
  }
}
