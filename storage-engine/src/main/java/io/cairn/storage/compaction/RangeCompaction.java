package io.cairn.storage.compaction;

import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.table.Levels;
import java.io.File;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * A manual compaction of a key range down to the last level, for the {@code SpaceReclaimer}. It
 * works in steps that fit into the free disk space, whatever the shape of the LSM tree. The
 * smallest step rewrites one table file.
 *
 * <p>RocksDB can take such steps by itself, with two exceptions. It compacts all of level 0 at
 * once, so that level is first {@linkplain #stage staged}: moved to a deeper level piece by piece.
 * And it takes a file together with all files that it overlaps below, so each file is first
 * {@linkplain #mark marked} with a harmless tombstone, which makes RocksDB cut it into smaller
 * ones.
 *
 * <p>Any thread may use it, within {@link CompactionLimiter#exclusively}.
 *
 * <p>The <i>room</i> is the disk space that the work may take. A <i>step</i> is one compaction,
 * whose input is limited to a fraction of the room. A <i>piece</i> is one of the small files into
 * which level 0 is cut.
 */
final class RangeCompaction implements AutoCloseable {
  /**
   * The level to which level 0 is moved. RocksDB itself uses levels 1 to 3 only in stores of
   * hundreds of GiB.
   */
  private static final int STAGING_LEVEL = 3;

  /** A piece of level 0 is a step divided by this number, so that what lies below it fits too. */
  private static final int PIECES_PER_STEP = 32;

  private static final int STAGED_FILES_PER_STEP = 4;

  /** A step of the staging cannot be cancelled, so a store that closes must wait for it. */
  private static final long MAX_STAGED_BYTES = 256 << 20;

  private final RocksHandles handles;
  private final CompactionLimiter limiter;
  private final CompactRangeOptions options =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setAllowWriteStall(true)
          .setCanceled(false);

  RangeCompaction(RocksHandles handles, CompactionLimiter limiter) {
    this.handles = handles;
    this.limiter = limiter;
  }

  /**
   * Flushes, without starting a compaction that may not fit. If the room is too small for RocksDB's
   * own compactions, also deletes the {@link DeadFiles}, those whose keys are all deleted, which
   * needs no space.
   *
   * <p>After a split, the stores of both halves have hard links to the same files. The space of
   * such a file is freed only when both stores have dropped it.
   *
   * @return false if a compaction should wait: either dead files were just deleted, which the other
   *     half of a split may have yet to drop, or level 0 has so many shared files that rewriting
   *     them would only fill the disk
   */
  boolean prepare(long roomBytes) throws RocksDBException {
    if (!flushAndStop(roomBytes)) {
      return true;
    }
    return !DeadFiles.drop(handles) && new Levels(handles).sharedBytes(0) <= roomBytes / 4 * 3;
  }

  /**
   * Flushes. If the store is larger than the room, first pauses RocksDB's own compactions, so that
   * the flush starts none. If the largest of them may not fit, also aborts those that are running,
   * and returns true.
   */
  private boolean flushAndStop(long roomBytes) throws RocksDBException {
    boolean isPaused = limiter.limit(handles, roomBytes, true);
    handles.flush();
    if (!isPaused || !limiter.isTooLittle(handles, roomBytes)) {
      return false;
    }
    handles.db.abortAllCompactions();
    handles.db.resumeAllCompactions();
    return true;
  }

  /** Compacts the stored keys from {@code first} to {@code last}. */
  void run(byte[] first, byte[] last, long roomBytes) throws RocksDBException {
    try {
      compact(first, last, roomBytes);
    } catch (RocksDBException failed) {
      if (!options.canceled()) {
        endRefusals(failed);
      }
      throw failed;
    }
  }

  private void compact(byte[] first, byte[] last, long roomBytes) throws RocksDBException {
    long stepBytes = Math.min(MAX_STAGED_BYTES, 2 * CompactionLimiter.stepBytes(roomBytes));
    boolean isStaged = flushAndStop(roomBytes);
    if (isStaged) {
      stage(stepBytes);
    }
    mark(first, last);
    handles.flush();
    // The flush has put the marks into a new file of level 0, so that level may need staging again.
    if (isStaged || (limiter.limit(handles, roomBytes, false) && flushAndStop(roomBytes))) {
      stage(stepBytes);
    }
    handles.db.compactRange(handles.data, first, last, options);
  }

  /**
   * Empties level 0, oldest files first. Each pass cuts about one step of files into pieces in
   * level 1, and the next pass begins by merging those pieces into the staging level, a few at a
   * time.
   *
   * <p>A piece that overlaps too much data below it to fit into a step is left where it is, and
   * waits for the pieces of the next files. The pieces of the last pass stay in level 1 too. The
   * final compaction moves them through the empty level 2, and RocksDB cuts them on the way.
   */
  private void stage(long stepBytes) throws RocksDBException {
    // Files that arrive meanwhile are not waited for, or writers could keep this going.
    int files = new Levels(handles).in(0).size();
    while (files > 0 && !options.canceled()) {
      mergeIntoStaging(2, stepBytes);
      mergeIntoStaging(1, stepBytes);
      Levels tables = new Levels(handles);
      List<SstFileMetaData> level0 = tables.in(0);
      if (level0.isEmpty()) {
        return;
      }
      int from = level0.size() - 1;
      // If the oldest file is larger than the free space, it cannot be rewritten alone. The only
      // hope is that the newer files have deleted its keys, so all are compacted together.
      boolean takesAll = level0.get(from).size() > usableBytes(level0.get(from));
      while (from > 0
          && (takesAll || Levels.bytes(level0.subList(from - 1, level0.size())) <= stepBytes)) {
        from--;
      }
      List<SstFileMetaData> oldest = level0.subList(from, level0.size());
      rewrite(handles.data, oldest, 1, stepBytes / PIECES_PER_STEP);
      files -= oldest.size();
    }
  }

  private static long usableBytes(SstFileMetaData onDisk) {
    return new File(onDisk.path()).getUsableSpace();
  }

  /**
   * Moves the files of a level into the staging level. First cuts large files into pieces. Then
   * each step takes as many neighbouring pieces as fit, together with the files that they overlap
   * below. A piece that does not fit even alone is skipped.
   */
  private void mergeIntoStaging(int level, long stepBytes) throws RocksDBException {
    long pieceBytes = stepBytes / PIECES_PER_STEP;
    for (SstFileMetaData file : new Levels(handles).in(level)) {
      if (file.size() > stepBytes / 2 && !options.canceled()) { // RocksDB has put it there
        rewrite(handles.data, List.of(file), level, pieceBytes);
      }
    }
    int from = 0;
    while (!options.canceled()) {
      Levels tables = new Levels(handles);
      List<SstFileMetaData> pieces = tables.in(level);
      if (from >= pieces.size()) {
        return;
      }
      int to = from;
      while (to < pieces.size()
          && Levels.bytes(tables.input(pieces.subList(from, to + 1), level, STAGING_LEVEL))
              <= stepBytes) {
        to++;
      }
      if (to == from) {
        from++;
      } else {
        long fileBytes = stepBytes / STAGED_FILES_PER_STEP;
        rewrite(handles.data, pieces.subList(from, to), STAGING_LEVEL, fileBytes);
      }
    }
  }

  private void rewrite(
      ColumnFamilyHandle family, List<SstFileMetaData> files, int outputLevel, long fileBytes)
      throws RocksDBException {
    try (CompactionOptions step = new CompactionOptions().setOutputFileSizeLimit(fileBytes)) {
      List<String> names = files.stream().map(SstFileMetaData::fileName).toList();
      handles.db.compactFiles(step, family, names, outputLevel, 0, null);
    }
  }

  /**
   * Writes a tombstone into the key range of each file that must be rewritten. The tombstone is for
   * a key that does not exist, so it changes no data.
   *
   * <p>RocksDB cuts a file at the boundaries of the files below it, which keeps later steps small.
   * But it does so only when something from a higher level is merged into that file, and it cuts a
   * range tombstone only at a key. The new tombstone provides both.
   */
  private void mark(byte[] first, byte[] last) throws RocksDBException {
    Levels tables = new Levels(handles);
    for (int level = 1; level <= Levels.LAST_LEVEL; level++) {
      for (SstFileMetaData file : tables.between(level, first, last)) {
        byte[] key = file.smallestKey();
        key = Arrays.compareUnsigned(key, first) < 0 ? first : key;
        boolean mustBeRewritten = level < Levels.LAST_LEVEL || file.numDeletions() > 0;
        while (!options.canceled() && !deleteIfAbsent(key) && mustBeRewritten) {
          key = StoreFormat.after(key);
        }
      }
    }
  }

  private boolean deleteIfAbsent(byte[] key) throws RocksDBException {
    if (!isAbsent(key)) { // before the lock, so that no write waits for the disk
      return false;
    }
    synchronized (handles.writing) {
      if (!isAbsent(key)) {
        return false;
      }
      handles.db.delete(handles.data, handles.writeOptions, key);
      return true;
    }
  }

  private boolean isAbsent(byte[] key) throws RocksDBException {
    return handles.db.get(handles.data, handles.readOptions, key, new byte[1]) == RocksDB.NOT_FOUND;
  }

  /**
   * Helps RocksDB to accept compactions again after one has filled the disk. From then on RocksDB
   * demands twice the usual free space for a compaction, until the free space reaches the input
   * size of its last compaction. Rewriting the smallest file makes that last compaction a small
   * one.
   *
   * @param failed the compaction's error, to which a further error is added as suppressed
   */
  private void endRefusals(RocksDBException failed) {
    try {
      handles.refuseAfterBackgroundError();
      LiveFileMetaData smallest =
          handles.db.getLiveFilesMetaData().stream()
              .min(Comparator.comparingLong(LiveFileMetaData::size))
              .orElse(null);
      if (smallest != null) {
        boolean isData = Arrays.equals(smallest.columnFamilyName(), RocksDB.DEFAULT_COLUMN_FAMILY);
        rewrite(
            isData ? handles.data : handles.meta,
            List.of(smallest),
            smallest.level(),
            Long.MAX_VALUE);
      }
    } catch (RocksDBException again) {
      failed.addSuppressed(again);
    }
  }

  /** Ends the running compaction and all later ones. */
  void cancel() {
    options.setCanceled(true);
  }

  @Override
  public void close() {
    options.close();
  }
}
