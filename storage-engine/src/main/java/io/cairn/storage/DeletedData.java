package io.cairn.storage;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * The deleted keys and values that are still in a store's files. RocksDB drops them only when new
 * writes cause a compaction, and a full disk accepts none.
 *
 * <p>Any thread may call it between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
final class DeletedData implements AutoCloseable {
  /** RocksDB's own limit for the input of one compaction. */
  private static final long USUAL_STEP_BYTES = 25 * (64L << 20);

  private final RocksHandles handles;
  private final CompactRangeOptions options =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setAllowWriteStall(true)
          .setCanceled(false);

  /** A file of tombstones would otherwise only move to the last level. */
  private final CompactRangeOptions metaOptions =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setAllowWriteStall(true)
          .setBottommostLevelCompaction(
              CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false);

  /** Held during a compaction, because the size of its steps is an option of the whole store. */
  private final Object compacting = new Object();

  /** Encloses the ranges that were deleted since the last {@link #reclaim}. */
  private @Nullable Span ranges; // guarded by this

  /** Stored keys from {@code start} to {@code end}, among which this many bytes are deleted. */
  private record Span(byte[] start, byte[] end, long bytes) {
    Span with(@Nullable Span other) {
      return other == null
          ? this
          : new Span(
              Arrays.compareUnsigned(start, other.start) < 0 ? start : other.start,
              Arrays.compareUnsigned(end, other.end) > 0 ? end : other.end,
              bytes + other.bytes);
    }
  }

  DeletedData(RocksHandles handles) {
    this.handles = handles;
  }

  void onDeleted(ScanRange range) {
    long bytes = new RangeSize(handles, range).bytes();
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

  /** Takes each deleted key to be as large as the average. */
  long bytes() throws RocksDBException {
    List<LiveFileMetaData> files = handles.dataFiles();
    long deletions =
        inMemory("deletes")
            + files.stream()
                .filter(DeletedData::mayHideData)
                .mapToLong(f -> f.numDeletions())
                .sum();
    long bytes = property("cur-size-all-mem-tables");
    long entries = inMemory("entries");
    for (LiveFileMetaData file : files) {
      bytes += file.numEntries() == 0 ? 0 : file.size(); // RocksDB has not read all counts yet
      entries += file.numEntries();
    }
    long ofKeys = deletions * Math.max(1, bytes / Math.max(1, entries - deletions));
    return ofKeys + inRanges();
  }

  synchronized long inRanges() {
    return ranges == null ? 0 : Math.max(1, ranges.bytes);
  }

  /** Returns the number of "entries" or "deletes" in the write buffers. */
  long inMemory(String what) throws RocksDBException {
    return property("num-" + what + "-active-mem-table")
        + property("num-" + what + "-imm-mem-tables");
  }

  private long property(String name) throws RocksDBException {
    return handles.db.getLongProperty(handles.data, "rocksdb." + name);
  }

  /** A deletion in the last level has nothing below it. */
  private static boolean mayHideData(LiveFileMetaData file) {
    return file.numDeletions() > 0 && file.level() < StoreOptions.MAX_LEVELS - 1;
  }

  /** Deleted ranges come first and alone, because their files go without being written again. */
  void reclaim(long roomBytes) throws RocksDBException {
    Span taken = takeRangesOrNull();
    try {
      handles.flush();
      Span span = taken == null ? deletedKeysOrNull() : taken;
      if (span != null) {
        compact(span, roomBytes);
      }
    } catch (RocksDBException failed) {
      if (taken != null) {
        add(taken);
      }
      throw failed;
    }
  }

  void reclaimOutside(ScanRange kept, long roomBytes) throws RocksDBException {
    handles.flush();
    byte[] open = {};
    if (kept.start().length > 0) {
      compact(
          new Span(StoreFormat.lowerBound(open), StoreFormat.lowerBound(kept.start()), 0),
          roomBytes);
    }
    if (kept.end().length > 0) {
      compact(
          new Span(StoreFormat.upperBound(kept.end()), StoreFormat.upperBound(open), 0), roomBytes);
    }
  }

  /**
   * Returns the size of the files that have keys on both sides of a stored key. Those of level 0
   * are compacted together with the files that they overlap in the next level, which count too.
   */
  long bytesAcross(byte[] key) {
    List<LiveFileMetaData> files = handles.dataFiles();
    List<LiveFileMetaData> level0 =
        files.stream().filter(file -> file.level() == 0 && overlaps(file, key, key)).toList();
    int nextLevel =
        files.stream().mapToInt(LiveFileMetaData::level).filter(n -> n > 0).min().orElse(0);
    Predicate<LiveFileMetaData> isBelow =
        file ->
            file.level() == nextLevel
                && level0.stream()
                    .anyMatch(above -> overlaps(file, above.smallestKey(), above.largestKey()));
    return files.stream()
        .filter(isBelow.or(file -> overlaps(file, key, key)))
        .mapToLong(LiveFileMetaData::size)
        .sum();
  }

  private static boolean overlaps(LiveFileMetaData file, byte[] first, byte[] last) {
    return Arrays.compareUnsigned(file.smallestKey(), last) < 0
        && Arrays.compareUnsigned(first, file.largestKey()) <= 0;
  }

  private @Nullable Span deletedKeysOrNull() {
    return handles.dataFiles().stream()
        .filter(DeletedData::mayHideData)
        .map(file -> new Span(file.smallestKey(), file.largestKey(), 0))
        .reduce(Span::with)
        .orElse(null);
  }

  /** Rewrites a file together with the newer data of its keys. */
  void compact(LiveFileMetaData file, long roomBytes) throws RocksDBException {
    handles.refuseAfterBackgroundError();
    compact(new Span(file.smallestKey(), file.largestKey(), 0), roomBytes);
  }

  void compactMeta() throws RocksDBException {
    handles.flush();
    handles.db.compactRange(handles.meta, null, null, metaOptions);
  }

  /** A compaction frees its input only at its end, so on a full disk it takes small steps. */
  private void compact(Span span, long roomBytes) throws RocksDBException {
    synchronized (compacting) {
      boolean isTight = roomBytes < USUAL_STEP_BYTES;
      if (isTight) {
        limitSteps(Math.max(1, roomBytes));
      }
      try {
        handles.db.compactRange(handles.data, span.start, span.end, options);
      } finally {
        if (isTight) {
          limitSteps(USUAL_STEP_BYTES);
        }
      }
    }
  }

  private void limitSteps(long bytes) throws RocksDBException {
    handles.db.setOptions(
        handles.data, MutableColumnFamilyOptions.builder().setMaxCompactionBytes(bytes).build());
  }

  /** Ends a running {@link #reclaim} and all later ones, so that the store can close at once. */
  void cancel() {
    options.setCanceled(true);
    metaOptions.setCanceled(true);
  }

  @Override
  public void close() {
    options.close();
    metaOptions.close();
  }
}
