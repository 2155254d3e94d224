package io.cairn.storage.db;

import io.cairn.storage.StoreException;
import io.cairn.storage.StoreException.Category;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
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
 * The open RocksDB database of a store, with its column families and the options of its calls.
 * Calls may use these native objects only between {@link #enter} and {@link #exit}, so that the
 * store can wait for them before it frees the objects.
 */
public final class RocksHandles {

  /** RocksDB reserves this many of its open files for files other than tables. */
  private static final int OTHER_FILES = 10;

  public final StoreErrors errors;
  public final RocksDB db;
  public final ColumnFamilyHandle data; // the keys and values
  public final ColumnFamilyHandle meta; // applied offset, deadlines, clock and system entries
  public final WriteOptions writeOptions;
  public final ReadOptions readOptions;
  public final ReadOptions uncachedReadOptions; // does not fill the block cache
  public final ReadOptions cachedReadOptions; // never reads the disk
  public final ReadOptions persistedReadOptions; // sees only flushed data
  final FlushOptions flushOptions;

  /** Held during each write. */
  public final Object writing = new Object();

  /** The size of all batches since the store was opened. Changed only during a write. */
  private volatile long writtenBytes;

  private final CloseGuard guard;

  private final int mostOpenFiles;
  private volatile int openFiles; // changed under this lock

  /**
   * Opens the database, and creates it if there is none.
   *
   * @param dbOptions its limit of open files is the most that {@link #limitOpenFiles} can set
   * @param tableFiles the first {@link #limitOpenFiles}
   * @param closer receives every native object that this creates, even if it throws
   */
  public RocksHandles(
      Path path,
      DBOptions dbOptions,
      ColumnFamilyOptions dataOptions,
      ColumnFamilyOptions metaOptions,
      int tableFiles,
      Closer closer)
      throws RocksDBException {
    errors = new StoreErrors("store " + path);
    mostOpenFiles = dbOptions.maxOpenFiles() < 0 ? Integer.MAX_VALUE : dbOptions.maxOpenFiles();
    openFiles = openFilesWith(tableFiles);
    guard = new CloseGuard("store " + path);

    if (openFiles < mostOpenFiles) {
      dbOptions.setMaxOpenFiles(openFiles);
    }

    writeOptions = closer.own(new WriteOptions().setDisableWAL(true).setNoSlowdown(true));
    readOptions = closer.own(new ReadOptions());
    uncachedReadOptions = closer.own(new ReadOptions().setFillCache(false));
    cachedReadOptions = closer.own(new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER));
    persistedReadOptions = closer.own(new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER));
    flushOptions = closer.own(new FlushOptions().setWaitForFlush(true));
    List<ColumnFamilyHandle> families = new ArrayList<>();
    db =
        closer.own(
            RocksDB.open(
                dbOptions,
                path.toString(),
                List.of(
                    new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, dataOptions),
                    new ColumnFamilyDescriptor(bytes(StoreFormat.META_FAMILY), metaOptions)),
                families));
    data = closer.own(families.get(0));
    meta = closer.own(families.get(1));

    checkFormat(path);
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

  public void enter() {
    guard.enter();
  }

  public boolean tryEnter() {
    return guard.tryEnter();
  }

  public void exit() {
    guard.exit();
  }

  /** Work with the native objects that has a result. */
  public interface Call<T extends @Nullable Object> {
    T run() throws RocksDBException;
  }

  /** Work with the native objects. */
  public interface Work {
    void run() throws RocksDBException;
  }

  /**
   * Runs a call between {@link #enter} and {@link #exit}. Gets, writes and the steps of a cursor do
   * that by themselves, so that they allocate no lambda.
   *
   * @param action names the call in the message of a {@link StoreException}
   */
  public <T extends @Nullable Object> T call(String action, Call<T> call) {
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
  public void run(String action, Work work) {
    call(
        action,
        () -> {
          work.run();
          return true;
        });
  }

  /** Returns a figure that RocksDB keeps about the data. Call it after {@link #enter}. */
  public long property(String name) throws RocksDBException {
    return db.getLongProperty(data, "rocksdb." + name);
  }

  /**
   * Returns the number of "entries" or "deletes" in the memtables. Call it after {@link #enter}.
   */
  public long inMemtables(String what) throws RocksDBException {
    return property("num-" + what + "-active-mem-table")
        + property("num-" + what + "-imm-mem-tables");
  }

  /**
   * Writes a batch. Call it after {@link #enter}.
   *
   * @param sizeBytes what the batch adds to {@link #writtenBytes}
   */
  public void write(WriteBatch batch, long sizeBytes) throws RocksDBException {
    synchronized (writing) {
      db.write(writeOptions, batch);
      writtenBytes = writtenBytes + sizeBytes;
    }
  }

  /** Flushes both column families and waits. Call it between {@link #enter} and {@link #exit}. */
  public void flush() throws RocksDBException {
    refuseAfterBackgroundError();
    db.flush(flushOptions, List.of(data, meta));
  }

  /**
   * Throws the error that has stopped RocksDB, if any; an empty write reveals it. Without this
   * check, RocksDB would try the flush for one second and delay its own recovery meanwhile.
   * Frequent flushes would block the recovery for minutes.
   */
  public void refuseAfterBackgroundError() throws RocksDBException {
    try (WriteBatch nothing = new WriteBatch()) {
      db.write(writeOptions, nothing);
    } catch (RocksDBException e) {
      if (StoreErrors.category(e) != Category.BUSY) {
        throw e;
      }
    }
  }

  /** Call it between {@link #enter} and {@link #exit}. */
  public synchronized void limitOpenFiles(int tableFiles) throws RocksDBException {
    int wanted = openFilesWith(tableFiles);
    if (wanted != openFiles) {
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(wanted).build());
      openFiles = wanted;
    }
  }

  /** Returns the number of table files that the store may have open. */
  public int maxTableFiles() {
    return openFiles - OTHER_FILES;
  }

  /**
   * Closes table files, so that they open again with new options. RocksDB keeps those that are in
   * use, those that it has written itself, and up to 16 that it has opened at the start.
   */
  public synchronized void reopenTables() throws RocksDBException {
    for (int files : new int[] {OTHER_FILES, openFiles}) {
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(files).build());
    }
  }

  /** Makes RocksDB write a new OPTIONS file, which only a change of an option does. */
  public synchronized void renewOptionsFile() throws RocksDBException {
    for (int files : new int[] {openFiles - 1, openFiles}) {
      db.setDBOptions(MutableDBOptions.builder().setMaxOpenFiles(files).build());
    }
  }

  private int openFilesWith(int tableFiles) {
    return (int) Math.min(mostOpenFiles, (long) tableFiles + OTHER_FILES);
  }

  public void startCompactions() throws RocksDBException {
    db.enableAutoCompaction(List.of(data, meta));
  }

  /** Also notes the error in {@link #errors}. Call it after {@link #enter}. */
  public @Nullable StoreException backgroundErrorOrNull() {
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
  public long readAppliedOffset(ReadOptions options) throws RocksDBException {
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
  public List<LiveFileMetaData> dataFiles() {
    return db.getLiveFilesMetaData().stream()
        .filter(file -> Arrays.equals(file.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY))
        .toList();
  }

  public long writtenBytes() {
    return writtenBytes;
  }

  /**
   * Refuses new calls, and waits for those that have entered. The caller then frees the objects.
   *
   * @return false if another call of this method came first
   */
  public boolean closeAndWait() {
    return guard.closeAndWait();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
