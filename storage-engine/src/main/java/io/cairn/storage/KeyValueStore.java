package io.cairn.storage;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The committed state of one shard replica: an ordered map from key bytes to {@link StoredRecord},
 * and the offset up to which the log has been applied to it.
 *
 * <p>Keys are ordered by unsigned bytes. One thread at a time may {@link #apply}; everything else
 * may be called by any thread at any time. A closed store throws {@link IllegalStateException}; it
 * never crashes the process.
 *
 * <p>A crash may lose the latest changes, but nothing below {@link #flushedOffset}. Data and {@link
 * #appliedOffset} always agree.
 */
public interface KeyValueStore extends AutoCloseable {

  /**
   * @return null if the key is absent
   * @throws StoreException if the data is damaged or cannot be read; never returns null or a wrong
   *     value instead
   */
  @Nullable StoredRecord get(byte[] key);

  /**
   * Like {@link #get}, but never waits for the disk.
   *
   * @return {@link StoredRecord#notCached()} if the answer is not in memory, and sometimes even if
   *     it is: after many misses in a row, some calls do not check the cache
   */
  @Nullable StoredRecord getCached(byte[] key);

  /** Opens a cursor on a snapshot of the store. Close it: an open cursor keeps old data on disk. */
  StoreCursor scan(ScanRange range);

  /**
   * Like {@link #scan}, for a short scan on a thread that must not wait for the disk, or work for
   * long.
   *
   * @throws NotCachedException here or from a step of the cursor, if the scan needs the disk, or
   *     passes many records, bytes or tombstones. After many such scans in a row, some are not
   *     tried.
   */
  StoreCursor scanCached(ScanRange range);

  /** Like {@link #scan}, but leaves the cache to the data that is in use. */
  StoreCursor scanUncached(ScanRange range);

  /** Returns the cursors that hold a snapshot now. */
  List<OpenCursor> openCursors();

  /**
   * Measures the disk space of the values that are no longer the store's own, but that cursors
   * still see. Reads samples of the data, so it may wait for the disk.
   *
   * @param cursors some of the {@link #openCursors}
   * @param samples the result is exact to about one part in this many of the store's files
   * @return the bytes that each group of cursors keeps together. The empty set has the live data.
   */
  Map<Set<OpenCursor>, Long> keptBytes(List<OpenCursor> cursors, int samples);

  /**
   * Returns the next {@link Deadline}s (key expiries) up to and including {@code untilMillis},
   * earliest first.
   *
   * @param after the last deadline that the previous call returned; null for the first call
   */
  List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit);

  /** Returns all system entries. */
  List<SystemEntry> systemEntries();

  /** Returns null if no {@link StoreBatch#clock} was ever applied. */
  @Nullable ClockMark clockMarkOrNull();

  /** Returns an empty batch for {@link #apply}. For one thread, which may reuse it. */
  StoreBatch newBatch();

  /**
   * Applies a batch and the offset after its last operation atomically: after a crash, either both
   * are there or neither is.
   *
   * @throws StoreException if the store cannot take the batch; then none of it is applied
   */
  void apply(StoreBatch batch, long appliedOffset);

  /** About how many bytes the keys and values of a range take on disk and in memory. */
  long bytesIn(ScanRange range);

  /**
   * Returns a key that divides the range's data about in half. The key need not exist in the store.
   * Returns null if no key leaves at least a quarter of the data on each side.
   */
  byte @Nullable [] middleOrNull(ScanRange range);

  /** The offset up to which the log has been applied; 0 for a new store. */
  long appliedOffset();

  /** The offset up to which the log is in the store's files. The log may delete all below it. */
  long flushedOffset();

  /**
   * Writes the data in memory to files, and waits until that is done. Afterwards {@link
   * #flushedOffset} is at least the {@link #appliedOffset} of the time of the call.
   */
  void flush();

  /**
   * Makes a consistent copy of the store in a directory that must not exist yet, sharing files
   * where the file system allows it.
   *
   * @return the applied offset of the copy
   */
  long checkpoint(Path directory);

  /** Returns the names of the files that hold the data now, sorted. Such files never change. */
  List<String> tableFiles();

  /**
   * Reads every block of one of the {@link #tableFiles}, and verifies its checksum.
   *
   * @return the bytes that were read; 0 if the store no longer has the file
   * @throws StoreException naming the damaged file
   */
  long verifyFile(String name);

  /**
   * Returns the first damage that a call or a compaction has met since the store was opened, or
   * null. Reads no data.
   */
  @Nullable StoreException damageOrNull();

  /**
   * Returns the error of a flush or a compaction with which the store now refuses all writes, or
   * null. Unless that is a full disk, only reopening the store ends it. Reads no data.
   */
  @Nullable StoreException backgroundErrorOrNull();

  /** Reads the list of the table files from disk, and throws if it is damaged. */
  void verifyManifest();

  /** Forgets the reads that have failed, because all files have since been read. */
  void onVerified();

  StoreStatistics statistics();

  /**
   * Returns the time that all threads have spent in {@link #get} and {@link #prefetch} so far,
   * without that for cached rows.
   */
  long readNanos();

  /**
   * Returns the work that flushes and compactions have left, measured in files of level 0. A store
   * that keeps up has less than 8. Its writers must slow down as the number grows, because at about
   * 200 it is {@link StoreException.Category#BUSY}. Reads no data.
   */
  int backlog();

  /** Returns the memory of the data whose flush has not begun. Reads no data. */
  long unflushedBytes();

  /**
   * Keeps at most about this many table files open from now on, and never more than {@link
   * StoreOptions#maxOpenFiles}. Does nothing if the number is the same as before.
   */
  void limitOpenFiles(int tableFiles);

  /**
   * Announces that these keys are about to be read, so that the disk can read their blocks at once.
   * It never changes a result, and reports no damage. It may wait for the disk, but not for the
   * blocks of the keys.
   *
   * @return true if the reads of this store need the disk at present, and are being prefetched
   */
  boolean prefetch(List<byte[]> keys);

  /**
   * Closes the files that {@link #prefetch} has opened, if a compaction has replaced them or if no
   * key was announced since the last call. Call it a few times a second, because an open file keeps
   * its disk space. Reads no data.
   */
  void closeIdleFiles();

  /** Estimates the number of keys. Reads samples of the data, so it may wait for the disk. */
  long estimateKeys();

  /**
   * Estimates how many bytes deleted keys still take; 0 if none do. Cleared ranges hardly count
   * while a cursor still sees them. Reads no data.
   */
  long deletedBytes();

  /** Returns the part of {@link #deletedBytes} that was deleted by ranges, as after a split. */
  long clearedBytes();

  /**
   * Frees disk space that deleted keys take, and waits until that is done. Some may be left for the
   * next call. Reads and writes continue, and {@link #close} cuts the work short.
   *
   * @param roomBytes about how much disk space the work may take meanwhile. It needs at least the
   *     space of one table file.
   */
  void reclaim(long roomBytes);

  /**
   * Keeps the store's own compactions within so much disk space, until the next call. It stops them
   * while the largest would not fit, and starts those that drop what ended cursors have kept.
   *
   * @return true if they have work left, which {@link #reclaim} then does in smaller steps
   */
  boolean fitCompactions(long roomBytes);

  /** Like {@link #reclaim}, for all keys before and after the range. */
  void reclaimOutside(ScanRange range, long roomBytes);

  /**
   * Estimates the least that two copies of this store rewrite, if one deletes all before the key
   * and the other the rest. Reads no data.
   */
  long bytesAcross(byte[] key);

  /** The work that remains after a call of {@link #collectGarbage}, from least to most urgent. */
  enum GarbageState {
    /** Nothing, until the store is written again. */
    DONE,
    /** The step has found little, and parts of the store are still to be searched. */
    MORE_TO_SEARCH,
    /** The step has removed much, and the next one probably would too. */
    MORE_GARBAGE
  }

  /**
   * Takes a step in removing the garbage that {@link #deletedBytes} does not know: the deadlines of
   * renewed keys, and values that were replaced by smaller ones. Only one thread at a time may call
   * it.
   *
   * @param roomBytes as for {@link #reclaim}
   */
  GarbageState collectGarbage(long roomBytes);

  /**
   * Adapts the store's compactions and the form of its new files to its size, and to its reads
   * since the last call. Call it a few times a minute.
   *
   * @param roomBytes as for {@link #reclaim}
   * @param hasSpareDisk true lets a large store take up to three times its live data, and write
   *     less
   */
  void adapt(long roomBytes, boolean hasSpareDisk);

  /**
   * Estimates the size of the overwritten values that a large store keeps in order to compact less
   * often. It goes by the samples of the last {@link #estimateKeys}, and reads no data.
   */
  long gatheredBytes();

  /** Waits for running calls, flushes and closes. Closing twice is allowed. */
  @Override
  void close();
}
