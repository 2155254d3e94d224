package io.cairn.storage.compaction;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreOptions;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.RocksOptions;
import io.cairn.storage.read.OpenCursors;
import io.cairn.storage.table.Levels;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * Keeps a store's compactions within the free space of its disk.
 *
 * <p>A compaction frees its input only at its end. One that does not fit fills the disk, fails, and
 * makes RocksDB refuse the next ones. So this class lowers RocksDB's limit for the input of one
 * compaction (a <i>step</i>) as the <i>room</i> shrinks, which is the disk space that the node
 * grants to compactions. It pauses automatic compactions while the largest would not fit. {@link
 * RangeCompaction} then does their work.
 *
 * <p>Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class CompactionLimiter {
  /** RocksDB's own limit for the input of one compaction. */
  private static final long USUAL_STEP_BYTES = 25 * (64L << 20);

  /**
   * A step is at most the room divided by this number. RocksDB may exceed the limit of a step by
   * one file and all files that it overlaps in the next level, and two compactions may run at once.
   */
  private static final int STEPS_IN_ROOM = 4;

  /**
   * The largest size of a table file. No step is smaller than a file, so a file must fit even when
   * only a quarter of the node's disk reserve ({@code log.disk-reserve}) is left.
   */
  private static final long MAX_FILE_BYTES = 32 << 20;

  private static final long MIN_FILE_BYTES = 1 << 20;

  /** Files are as large as a write buffer, unless a store would then have more than this many. */
  private static final int MANY_FILES = 256;

  /**
   * The options that are set in RocksDB.
   *
   * @param stepBytes the most input of one compaction
   * @param fileBytes the size of the table files that compactions write
   * @param isPaused automatic compactions are off, because they may not fit
   * @param isHeld they are off because the node holds them back, as during its start
   */
  private record Limits(long stepBytes, long fileBytes, boolean isPaused, boolean isHeld) {}

  private final long writeBufferBytes;
  private final BooleanSupplier holdsCompactions;
  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by lock
  private long lastFitRoomBytes = Long.MAX_VALUE; // the room of the last fit()

  /**
   * 0 or 1, and added to the step size. RocksDB ignores options that stay the same, so {@link
   * #noticeEndedSnapshots} flips this to force a change that has no other effect.
   */
  private int extraByte;

  /**
   * The options that RocksDB has now. Null if they must be set again, as after a failed change that
   * may have been applied.
   */
  private volatile @Nullable Limits limits;

  /** Also sets the options with which the store opens. */
  public CompactionLimiter(
      StoreOptions options,
      BooleanSupplier holdsCompactions,
      long storeBytes,
      ColumnFamilyOptions family) {
    this.holdsCompactions = holdsCompactions;
    boolean isHeld = holdsCompactions.getAsBoolean();
    writeBufferBytes = options.writeBufferBytes();
    limits = new Limits(USUAL_STEP_BYTES, fileBytes(storeBytes), false, isHeld);
    family.setDisableAutoCompactions(isHeld || family.disableAutoCompactions());
    family.setMaxCompactionBytes(USUAL_STEP_BYTES).setTargetFileSizeBase(fileBytes(storeBytes));
  }

  private long fileBytes(long storeBytes) {
    long wanted = Math.max(writeBufferBytes, Long.highestOneBit(storeBytes / MANY_FILES));
    return Math.clamp(wanted, MIN_FILE_BYTES, MAX_FILE_BYTES);
  }

  /** Returns the input of a compaction that is sure to fit. */
  static long stepBytes(long roomBytes) {
    return Math.min(USUAL_STEP_BYTES, Long.highestOneBit(Math.max(1, roomBytes / STEPS_IN_ROOM)));
  }

  /**
   * Adapts the limits to the room, for {@link KeyValueStore#fitCompactions}. Also prompts RocksDB
   * to free the space that it no longer needs. Does nothing during {@link #exclusively}.
   *
   * @return true if automatic compactions are paused although they have work to do
   */
  public boolean fit(RocksHandles handles, OpenCursors cursors, long roomBytes)
      throws RocksDBException {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      lastFitRoomBytes = roomBytes;
      deleteObsoleteFiles(handles);
      noticeEndedSnapshots(handles, cursors.takeEndedSnapshotOffset());
      limit(handles, roomBytes, false);
      return isBehind(handles);
    } finally {
      lock.unlock();
    }
  }

  /**
   * If a read is under way when a compaction ends, RocksDB keeps the input until the next flush or
   * compaction. On a full disk that may never come. Allowing deletions again makes it look now.
   */
  private static void deleteObsoleteFiles(RocksHandles handles) throws RocksDBException {
    if (handles.db.getLongProperty("rocksdb.obsolete-sst-files-size") > 0) {
      handles.db.disableFileDeletions();
      handles.db.enableFileDeletions();
    }
  }

  /**
   * Prompts RocksDB to rewrite the files in which a cursor's snapshot has kept old values, once
   * that snapshot has ended. RocksDB notices the end only at the next flush, compaction or change
   * of options, or else after ten minutes. So this method makes the next {@link #limit} change an
   * option. That is needed only if the files have writes that are newer than the snapshot.
   *
   * @param offset the lowest applied offset of the snapshots that have ended since the last call;
   *     {@link Long#MAX_VALUE} if there is none
   */
  private void noticeEndedSnapshots(RocksHandles handles, long offset) throws RocksDBException {

    if (offset != Long.MAX_VALUE
        && offset < handles.readAppliedOffset(handles.persistedReadOptions)) {
      extraByte ^= 1;
      limits = null;
    }
  }

  /** True if RocksDB's own compactions are paused, and level 0 has the files for one. */
  boolean isBehind(RocksHandles handles) {
    Limits now = limits;
    return now != null
        && now.isPaused
        && new Levels(handles).in(0).size() >= RocksOptions.FEW_FILES;
  }

  /** Runs work that calls {@link #limit}, and then returns to the room of the last {@link #fit}. */
  void exclusively(RocksHandles handles, RocksHandles.Work work) throws RocksDBException {
    lock.lock();
    try {
      work.run();
    } finally {
      try {
        limit(handles, lastFitRoomBytes, false);
      } finally {
        lock.unlock();
      }
    }
  }

  /**
   * Sets RocksDB's options for this room. If the whole store fits into the room, any compaction
   * does, and the usual limits apply. Otherwise steps and files get smaller, and automatic
   * compactions are paused if the largest may still not fit.
   *
   * @param expectsWorst true to expect a compaction of the whole store, and so to pause whenever
   *     the store is larger than the room
   * @return true if RocksDB's own compactions are now paused
   */
  boolean limit(RocksHandles handles, long roomBytes, boolean expectsWorst)
      throws RocksDBException {
    long storeBytes = storeBytes(handles);
    long fileBytes = fileBytes(storeBytes);
    boolean isHeld = holdsCompactions.getAsBoolean();
    Limits wanted = new Limits(USUAL_STEP_BYTES, fileBytes, false, isHeld);
    if (storeBytes > roomBytes) {
      long stepBytes = stepBytes(roomBytes);
      wanted =
          new Limits(
              stepBytes,
              Math.max(fileBytes / 4, Math.min(fileBytes, stepBytes / 2)),
              expectsWorst || isTooLittle(handles, roomBytes),
              isHeld);
    }
    if (!wanted.equals(limits)) {
      limits = null;
      handles.db.setOptions(
          handles.data,
          MutableColumnFamilyOptions.builder()
              .setMaxCompactionBytes(wanted.stepBytes + extraByte)
              .setTargetFileSizeBase(wanted.fileBytes)
              .setDisableAutoCompactions(wanted.isPaused || isHeld)
              .build());
      limits = wanted;
    }
    return wanted.isPaused;
  }

  /**
   * True if the room is too small for the largest compaction that RocksDB may choose, now or after
   * the next flush has added a file.
   */
  boolean isTooLittle(RocksHandles handles, long roomBytes) throws RocksDBException {
    return storeBytes(handles) > roomBytes
        && stepBytes(roomBytes) < USUAL_STEP_BYTES
        && new Levels(handles).largestInputBytes() + writeBufferBytes > roomBytes;
  }

  private static long storeBytes(RocksHandles handles) throws RocksDBException {
    return handles.property("live-sst-files-size") + handles.property("cur-size-all-mem-tables");
  }
}
