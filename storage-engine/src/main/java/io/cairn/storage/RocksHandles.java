package io.cairn.storage;

import io.cairn.files.DurableFiles;
import io.cairn.storage.StoreException.Category;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Every native object of an open store. Calls may use them only between {@link #enter} and {@link
 * #exit}. {@link #close} waits for such calls and then frees everything in the order that RocksDB
 * needs: cursors, column families, database, options.
 */
final class RocksHandles {
  /** Beside a batch of this size, one more call of RocksDB costs nothing. */
  private static final int LARGE_BATCH_BYTES = 128 << 10;

  /** RocksDB takes so many from its limit of open files for those that are not tables. */
  private static final int OTHER_FILES = 10;

  final StoreErrors errors;
  final RocksDB db;
  final ColumnFamilyHandle data;
  final ColumnFamilyHandle meta;
  final WriteOptions writeOptions;
  final ReadOptions readOptions;
  final ReadOptions cachedReadOptions;
  final ReadOptions persistedReadOptions;
  final FlushOptions flushOptions;
  final DeletedData deleted;
  final TreeShape shape;
  final TableIndexes indexes;
  final CompactionRoom room;
  final Backlog backlog;
  final StoreRows rows;
  final Gaps gaps;

  /** Held during each write. */
  final Object writing = new Object();

  /** The open cursors, which are closed with the store. Add one only after {@link #enter}. */
  final Set<RocksDbCursor> cursors = ConcurrentHashMap.newKeySet();

  /** The size of all batches since the store was opened. Changed only during a write. */
  private volatile long writtenBytes;

  private final CloseGuard guard;
  private final Deque<AutoCloseable> owned;
  private final int mostOpenFiles;
  private int openFiles; // guarded by this

  /**
   * @param compacts false if compactions wait for {@link #startCompactions}
   */
  static RocksHandles open(
      Path path, StoreOptions options, StoreResources resources, int tableFiles, boolean compacts) {
    StoreErrors errors = new StoreErrors("store " + path);
    Deque<AutoCloseable> owned = new ArrayDeque<>();
    try {
      DurableFiles.createDirectory(path);
      StoreFolder.check(path);
      return new RocksHandles(path, options, resources, tableFiles, compacts, errors, owned);
    } catch (RocksDBException e) {
      closeAll(owned);
      throw openFailed(path, errors, e);
    } catch (IOException e) {
      closeAll(owned);
      throw new StoreException(
          Category.FAILED, "store " + path + ": its folder cannot be used: " + e, e);
    } catch (RuntimeException e) {
      closeAll(owned);
      throw e;
    }
  }

  private RocksHandles(
      Path path,
      StoreOptions options,
      StoreResources resources,
      int tableFiles,
      boolean compacts,
      StoreErrors errors,
      Deque<AutoCloseable> owned)
      throws RocksDBException {
    this.errors = errors;
    this.owned = owned;
    mostOpenFiles = options.maxOpenFiles() < 0 ? Integer.MAX_VALUE : options.maxOpenFiles();
    openFiles = openFilesWith(tableFiles);
    guard = new CloseGuard("store " + path);
    DBOptions dbOptions = own(resources.use((cache, buffers) -> RocksOptions.db(options, buffers)));
    if (openFiles < mostOpenFiles) {
      dbOptions.setMaxOpenFiles(openFiles);
    }
    long storeBytes = bytesIn(path);
    indexes = own(new TableIndexes(options, resources, storeBytes));
    boolean partitions = indexes.isPartitioned();
    ColumnFamilyOptions familyOptions =
        own(resources.use((cache, buffers) -> RocksOptions.family(options, cache, partitions)));
    familyOptions.setDisableAutoCompactions(!compacts);
    ColumnFamilyOptions dataOptions = own(new ColumnFamilyOptions(familyOptions));
    shape = new TreeShape(options, storeBytes);
    shape.begin(dataOptions);
    room = new CompactionRoom(options, resources, storeBytes, dataOptions);
    writeOptions = own(new WriteOptions().setDisableWAL(true).setNoSlowdown(true));
    readOptions = own(new ReadOptions());
    cachedReadOptions = own(new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER));
    persistedReadOptions = own(new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER));
    flushOptions = own(new FlushOptions().setWaitForFlush(true));
    List<ColumnFamilyHandle> families = new ArrayList<>();
    db =
        own(
            RocksDB.open(
                dbOptions,
                path.toString(),
                List.of(
                    new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, dataOptions),
                    new ColumnFamilyDescriptor(bytes(StoreFormat.META_FAMILY), familyOptions)),
                families));
    data = own(families.get(0));
    meta = own(families.get(1));
    deleted = own(new DeletedData(this));
    backlog = new Backlog(this, options.writeBufferBytes());
    rows = new StoreRows(resources.rows);
    gaps = new Gaps(this, resources::gapsBytesOfAStore);
    resources.openStores.incrementAndGet();
    owned.push(resources.openStores::decrementAndGet);
    checkFormat(path);
  }

  private static long bytesIn(Path folder) {
    File[] files = folder.toFile().listFiles();
    return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
  }

  private <T extends AutoCloseable> T own(T handle) {
    owned.push(handle);
    return handle;
  }

  private void checkFormat(Path path) throws RocksDBException {
    byte[] format = db.get(meta, readOptions, StoreFormat.FORMAT_KEY);
    if (format == null) {
      if (db.getLatestSequenceNumber() != 0) {
        throw new StoreException(
            Category.FAILED,
            "store " + path + ": it has no format version; it was written by another program");
      }
      db.put(
          meta, writeOptions, StoreFormat.FORMAT_KEY, bytes(Integer.toString(StoreFormat.VERSION)));
      flush();
    } else {
      String found = new String(format, StandardCharsets.UTF_8);
      if (!found.equals(Integer.toString(StoreFormat.VERSION))) {
        throw new StoreException(
            Category.FAILED,
            "store "
                + path
                + ": it has format "
                + found
                + ", this version reads format "
                + StoreFormat.VERSION
                + "; use the version that wrote it or a newer one");
      }
    }
  }

  static StoreException openFailed(Path path, StoreErrors errors, RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    if (message.contains("lock file") || message.contains("lock hold by")) {
      return new StoreException(
          Category.FAILED, "store " + path + ": it is open already, here or in another process", e);
    }
    StoreException failed = errors.of("open", e);
    return failed.category() == Category.CORRUPTION && !StoreCopies.confirmsDamage(path)
        ? new StoreException(Category.FAILED, String.valueOf(failed.getMessage()), e)
        : failed;
  }

  void enter() {
    guard.enter();
  }

  boolean tryEnter() {
    return guard.tryEnter();
  }

  void exit() {
    guard.exit();
  }

  /** Work with the native objects that has a result. */
  interface Call<T extends @Nullable Object> {
    T run() throws RocksDBException;
  }

  /** Work with the native objects. */
  interface Work {
    void run() throws RocksDBException;
  }

  /**
   * Runs a call between {@link #enter} and {@link #exit}. Gets, writes and the steps of a cursor do
   * that by themselves, so that they allocate no lambda.
   *
   * @param action names the call in the message of a {@link StoreException}
   */
  <T extends @Nullable Object> T call(String action, Call<T> call) {
    enter();
    try {
      return call.run();
    } catch (RocksDBException e) {
      throw errors.of(action, e);
    } finally {
      exit();
    }
  }

  /** Like {@link #call}, for work without a result. */
  void run(String action, Work work) {
    call(
        action,
        () -> {
          work.run();
          return true;
        });
  }

  /** Returns a figure that RocksDB keeps about the data. Call it after {@link #enter}. */
  long property(String name) throws RocksDBException {
    return db.getLongProperty(data, "rocksdb." + name);
  }

  /** Writes a batch, and keeps cached rows and gaps true. Call it after {@link #enter}. */
  void write(RocksDbBatch batch, long appliedOffset) throws RocksDBException {
    try (WriteBatch nativeBatch = new WriteBatch(batch.seal(appliedOffset))) {
      boolean isWritten = false;
      try {
        rows.beforeWrite(batch);
        gaps.beforeWrite(batch);
        synchronized (writing) {
          db.write(writeOptions, nativeBatch);
          writtenBytes = writtenBytes + batch.sizeBytes();
        }
        isWritten = true;
      } finally {
        gaps.afterWrite();
        rows.afterWrite(batch, isWritten);
      }
    }
    if (batch.sizeBytes() >= LARGE_BATCH_BYTES) {
      checkWriteMemory();
    }
  }

  /**
   * When the shared write memory is used up, RocksDB flushes the next store that is written,
   * however little that holds. After a large batch, an empty write makes it this store.
   */
  private void checkWriteMemory() {
    try {
      refuseAfterBackgroundError();
    } catch (RocksDBException stopped) {
      // The batch is applied, and the next one meets the same error.
    }
  }

  /** Flushes both column families and waits. Call it between {@link #enter} and {@link #exit}. */
  void flush() throws RocksDBException {
    refuseAfterBackgroundError();
    db.flush(flushOptions, List.of(data, meta));
  }

  /**
   * Throws the error that has stopped RocksDB, if any; an empty write reveals it. Without this
   * check, RocksDB would try the flush for one second and delay its own recovery meanwhile.
   * Frequent flushes would block the recovery for minutes.
   */
  void refuseAfterBackgroundError() throws RocksDBException {
    try (WriteBatch nothing = new WriteBatch()) {
      db.write(writeOptions, nothing);
    } catch (RocksDBException e) {
      if (StoreErrors.category(e) != Category.BUSY) {
        throw e;
      }
    }
  }

  /** Call it between {@link #enter} and {@link #exit}. */
  synchronized void limitOpenFiles(int tableFiles) throws RocksDBException {
    int wanted = openFilesWith(tableFiles);
    if (wanted != openFiles) {
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(wanted).build());
      openFiles = wanted;
    }
  }

  /** Makes RocksDB write a new OPTIONS file, which only a change of an option does. */
  synchronized void renewOptionsFile() throws RocksDBException {
    for (int files : new int[] {openFiles - 1, openFiles}) {
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(files).build());
    }
  }

  private int openFilesWith(int tableFiles) {
    return (int) Math.min(mostOpenFiles, (long) tableFiles + OTHER_FILES);
  }

  void startCompactions() throws RocksDBException {
    db.enableAutoCompaction(List.of(data, meta));
  }

  /** Also notes the error in {@link #errors}. Call it after {@link #enter}. */
  @Nullable StoreException backgroundErrorOrNull() {
    try {
      if (property("background-errors") > 0) {
        refuseAfterBackgroundError();
      }
      return null;
    } catch (RocksDBException e) {
      return errors.of("a flush or a compaction", e);
    }
  }

  /** Returns 0 if no offset is stored. Call it between {@link #enter} and {@link #exit}. */
  long readAppliedOffset(ReadOptions options) throws RocksDBException {
    byte[] value = db.get(meta, options, StoreFormat.APPLIED_KEY);
    if (value == null) {
      return 0;
    }
    if (value.length != Long.BYTES) {
      throw errors.corruption("its applied offset has " + value.length + " bytes, not 8");
    }
    return (long) StoredValue.LONG.get(value, 0);
  }

  /** Returns the files with keys and values. Call it between {@link #enter} and {@link #exit}. */
  List<LiveFileMetaData> dataFiles() {
    return db.getLiveFilesMetaData().stream()
        .filter(file -> Arrays.equals(file.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY))
        .toList();
  }

  long writtenBytes() {
    return writtenBytes;
  }

  /**
   * @param last runs when all calls have ended, before the database is closed
   */
  void close(Runnable last) {
    if (tryEnter()) {
      deleted.cancel();
      exit();
    }
    if (!guard.closeAndWait()) {
      return;
    }
    try {
      cursors.forEach(RocksDbCursor::free);
      last.run();
    } finally {
      closeAll(owned);
    }
  }

  private static void closeAll(Deque<AutoCloseable> owned) {
    @Nullable RuntimeException failure = null;
    while (!owned.isEmpty()) {
      try {
        owned.pop().close();
      } catch (Exception e) {
        failure = new StoreException(Category.FAILED, "closing a native object failed", e);
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
