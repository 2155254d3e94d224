package io.cairn.storage.compaction;

import io.cairn.storage.ScanRange;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.table.Levels;
import io.cairn.storage.table.RangeSize;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;

/**
 * Estimates the space that deleted keys and ranges still take in a store's files, and frees it with
 * manual compactions ({@link RangeCompaction}). RocksDB by itself drops them only when new writes
 * cause a compaction, and a full disk accepts none.
 *
 * <p>Any thread may call it between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 *
 * <p>The two kinds of deletes are tracked differently. RocksDB counts the tombstones of single keys
 * in each file. Range deletes are reported to {@link #onDeleted}, and remembered in memory. In both
 * cases a <i>snapshot</i>, which each open cursor has, makes a compaction keep the values that the
 * cursor can still see. RocksDB numbers all writes, and a snapshot sees those up to its <i>sequence
 * number</i>.
 */
public final class SpaceReclaimer implements AutoCloseable {
  private static final long UNKNOWN = -1;
  private static final Span ALL = new Span(StoreFormat.FIRST, StoreFormat.END, 0);

  private final RocksHandles handles;
  private final CompactionLimiter limiter;
  private final RangeCompaction compaction;

  /**
   * For {@link #compactMeta}. Forces a rewrite of the last level, because RocksDB would otherwise
   * only move a file of tombstones there, and not drop them.
   */
  private final CompactRangeOptions metaOptions =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setAllowWriteStall(true)
          .setBottommostLevelCompaction(
              CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false);

  /**
   * The sequence number of the oldest snapshot during the last {@link #reclaim}, which had to keep
   * the values that this snapshot saw; 0 if there was no snapshot. While the oldest snapshot is
   * still the same, compacting the last level again would free nothing. {@link #UNKNOWN} before the
   * first reclaim, and after one that compacted only deleted ranges.
   */
  private volatile long sparedSequence = UNKNOWN;

  /** Encloses the ranges that were deleted since the last {@link #reclaim}. */
  private @Nullable Span ranges; // guarded by this

  /** The sequence number at which the first of the {@link #ranges} was deleted. */
  private volatile long firstRangeSequence;

  /**
   * A range of keys as RocksDB stores them, and an estimate of the bytes that range deletes have
   * removed within it.
   */
  private record Span(byte[] start, byte[] end, long bytes) {
    /** Returns the smallest span that encloses both, with the sum of their bytes. */
    Span with(@Nullable Span other) {
      return other == null
          ? this
          : new Span(
              Arrays.compareUnsigned(start, other.start) < 0 ? start : other.start,
              Arrays.compareUnsigned(end, other.end) > 0 ? end : other.end,
              bytes + other.bytes);
    }
  }

  public SpaceReclaimer(RocksHandles handles, CompactionLimiter limiter) {
    this.handles = handles;
    this.limiter = limiter;
    compaction = new RangeCompaction(handles, limiter);
  }

  /** Notes a range that a batch has just deleted, so that the next reclaim compacts it. */
  public void onDeleted(ScanRange range) {
    long bytes = new RangeSize(handles, range).bytes();
    if (inRanges() == 0) {
      firstRangeSequence = handles.db.getLatestSequenceNumber();
    }
    add(
        new Span(
            StoreFormat.lowerBound(range.start()), StoreFormat.upperBound(range.end()), bytes));
  }

  private synchronized void add(Span deleted) {
    ranges = deleted.with(ranges);
  }

  private synchronized @Nullable Span takeRangesOrNull() {
    Span taken = ranges;
    ranges = null;
    return taken;
  }

  /** Estimates the bytes of deleted data. Takes each deleted key to be as large as the average. */
  public long bytes() throws RocksDBException {
    List<LiveFileMetaData> files = handles.dataFiles();
    long deletions =
        handles.inMemtables("deletes") + hidingData(files).mapToLong(f -> f.numDeletions()).sum();
    long bytes = handles.property("cur-size-all-mem-tables");
    long entries = handles.inMemtables("entries");
    for (LiveFileMetaData file : files) {
      bytes += file.numEntries() == 0 ? 0 : file.size(); // RocksDB has not read all counts yet
      entries += file.numEntries();
    }
    long ofKeys = deletions * Math.max(1, bytes / Math.max(1, entries - deletions));
    long oldest = oldestSnapshot();
    // While a snapshot from before the range deletes exists, compacting the ranges would only copy
    // them. They then count as one byte, which still shows that something is deleted.
    return ofKeys
        + (oldest != 0 && oldest < firstRangeSequence ? Math.min(1, inRanges()) : inRanges());
  }

  /** Returns the part of the deleted bytes that range deletes have removed. */
  public synchronized long inRanges() {
    return ranges == null ? 0 : Math.max(1, ranges.bytes);
  }

  /**
   * Returns the files whose tombstones may hide data that a compaction would free. A tombstone in
   * the last level hides only values that a snapshot has kept, so it counts once that is gone.
   */
  private Stream<LiveFileMetaData> hidingData(List<LiveFileMetaData> files)
      throws RocksDBException {
    boolean isSnapshotGone = oldestSnapshot() != sparedSequence;
    return files.stream()
        .filter(file -> file.numDeletions() > 0)
        .filter(file -> file.level() < Levels.LAST_LEVEL || isSnapshotGone);
  }

  private long oldestSnapshot() throws RocksDBException {
    return handles.property("oldest-snapshot-sequence");
  }

  /**
   * Compacts the deleted ranges if there are any, and otherwise the deleted keys. Ranges come first
   * and alone, because their files are dropped without being rewritten.
   */
  public void reclaim(long roomBytes) throws RocksDBException {
    limiter.exclusively(handles, () -> reclaimNext(roomBytes));
  }

  private void reclaimNext(long roomBytes) throws RocksDBException {
    if (!compaction.prepare(roomBytes)) {
      return;
    }
    Span taken = takeRangesOrNull();
    try {
      long snapshot = oldestSnapshot();
      Span span = taken;
      if (span == null) {
        // If RocksDB's own compactions are paused for lack of space and have work waiting, the
        // whole store is compacted in their place.
        span = limiter.isBehind(handles) ? ALL : deletedKeysOrNull();
      }
      if (span != null) {
        compaction.run(span.start, span.end, roomBytes);
      }
      sparedSequence = taken == null ? snapshot : UNKNOWN;
    } catch (RocksDBException failed) {
      if (taken != null) {
        add(taken);
      }
      throw failed;
    }
  }

  public void reclaimOutside(ScanRange kept, long roomBytes) throws RocksDBException {
    if (kept.start().length > 0) {
      compact(new Span(ALL.start, StoreFormat.lowerBound(kept.start()), 0), roomBytes);
    }
    if (kept.end().length > 0) {
      compact(new Span(StoreFormat.upperBound(kept.end()), ALL.end, 0), roomBytes);
    }
  }

  /**
   * Returns the size of the files that have keys on both sides of a stored key. Those of level 0
   * are compacted together with the files that they overlap in the next level, which count too.
   */
  public long bytesAcross(byte[] key) {
    Levels tables = new Levels(handles);
    List<SstFileMetaData> level0 = across(tables, 0, key);
    Set<SstFileMetaData> files = new HashSet<>(tables.input(level0, 0, tables.nextLevel(0)));
    for (int level = 1; level <= Levels.LAST_LEVEL; level++) {
      files.addAll(across(tables, level, key));
    }
    return Levels.bytes(List.copyOf(files));
  }

  private static List<SstFileMetaData> across(Levels tables, int level, byte[] key) {
    return tables.between(level, key, key).stream()
        .filter(file -> !Arrays.equals(file.smallestKey(), key))
        .toList();
  }

  private @Nullable Span deletedKeysOrNull() throws RocksDBException {
    return hidingData(handles.dataFiles())
        .map(file -> new Span(file.smallestKey(), file.largestKey(), 0))
        .reduce(Span::with)
        .orElse(null);
  }

  /** Rewrites a file together with the newer data of its keys. */
  void compact(LiveFileMetaData file, long roomBytes) throws RocksDBException {
    handles.refuseAfterBackgroundError();
    compact(new Span(file.smallestKey(), file.largestKey(), 0), roomBytes);
  }

  /** Compacts the column family {@code meta}, which has the index of expiry times. */
  void compactMeta() throws RocksDBException {
    handles.flush();
    handles.db.compactRange(handles.meta, null, null, metaOptions);
  }

  private void compact(Span span, long roomBytes) throws RocksDBException {
    limiter.exclusively(handles, () -> compaction.run(span.start, span.end, roomBytes));
  }

  /** Ends a running {@link #reclaim} and all later ones, so that the store can close at once. */
  public void cancel() {
    compaction.cancel();
    metaOptions.setCanceled(true);
  }

  @Override
  public void close() {
    compaction.close();
    metaOptions.close();
  }
}
