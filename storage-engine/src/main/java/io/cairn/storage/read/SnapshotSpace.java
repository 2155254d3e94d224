package io.cairn.storage.read;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import io.cairn.storage.table.RangeSize;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Estimates how much disk space the snapshots of open cursors keep from being freed, which RocksDB
 * does not report. An instance makes one measurement of {@link KeyValueStore#keptBytes}.
 *
 * <p>It divides the key range into <i>parts</i> of equal size on disk, and samples the last few
 * keys of each. It reads them through each cursor's snapshot and in the current store, and notes
 * which cursors see each old version. The part's space is then divided in the same proportions as
 * the sample. So it does not matter how often a key was written, or whether it was overwritten,
 * deleted or cleared.
 *
 * <p>One thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
final class SnapshotSpace {
  /**
   * A sample ends after this many keys or bytes. The number of keys is odd, so that it is unlikely
   * to match a regular pattern in the data.
   */
  private static final int SAMPLE_KEYS = 15;

  private static final int SAMPLE_BYTES = 256 << 10;

  /**
   * The end of a part may be off by this much. Only a value above this size must be found exactly,
   * and an exact search takes many more steps.
   */
  private static final int SLACK_BYTES = 4 << 10;

  /**
   * An iterator gives up after this many deleted entries in a row, and its view counts as ended.
   */
  private static final int MAX_SKIPPED = 64;

  /** An iterator over one cursor's snapshot, or, if the cursor is null, over the current store. */
  private record View(@Nullable OpenCursor cursor, RocksIterator keys) {}

  /**
   * One of the values that a key has had. Its header has the offset of the write, so equal headers
   * mean the same value.
   *
   * @param bytes the size of the key and the value
   */
  private record Version(ByteBuffer header, long bytes) {}

  private final RocksHandles handles;
  private final List<OpenCursor> cursors;
  private final List<View> views = new ArrayList<>();

  /**
   * The result: the bytes that each group of cursors keeps. For example, an overwritten value that
   * the cursors A and B both see counts for the group of A and B, because it is freed only when
   * both have ended. The empty group has the live data.
   */
  private final Map<Set<OpenCursor>, Long> shares = new HashMap<>();

  // The samples that have covered their whole part, and the size of those parts on disk. Such parts
  // are too small for RocksDB's estimate of their size to be exact, so they are scaled together.
  private final Map<Set<OpenCursor>, Long> wholeParts = new HashMap<>();
  private long wholePartsBytes;

  SnapshotSpace(RocksHandles handles, List<OpenCursor> cursors) {
    this.handles = handles;
    this.cursors = cursors;
  }

  Map<Set<OpenCursor>, Long> measure(int samples) throws RocksDBException {
    byte[] first = StoreFormat.lowerBound(new byte[0]);
    byte[] last = StoreFormat.upperBound(new byte[0]);
    RangeSize sizes = RangeSize.inFiles(handles);
    long partBytes = sizes.bytes() / samples + 1;
    byte[] start = first;
    for (int part = 1; part <= samples; part++) {
      // RocksDB measures sizes in whole blocks, so a part ends just behind a block. A large value
      // is the last entry of its block, so sampling backwards from the end of the part finds it.
      double share = (double) part / samples;
      byte[] end = part == samples ? last : sizes.place(first, last, share, SLACK_BYTES);
      if (GapList.isBefore(start, end)) {
        read(start, end, sizes.bytes(start, end), partBytes);
        start = end;
      }
    }
    add(wholeParts, wholePartsBytes, 0);
    return shares;
  }

  /**
   * Opens the views at the end of one part, and samples it. Each part has its own iterators,
   * because only a bound stops an iterator in a run of deleted values.
   */
  private void read(byte[] start, byte[] end, long bytes, long usualBytes) throws RocksDBException {
    try (Slice bound = new Slice(StoreFormat.after(start));
        ReadOptions options = new ReadOptions()) {
      options
          .setFillCache(false)
          .setMaxSkippableInternalKeys(MAX_SKIPPED)
          .setIterateLowerBound(bound);
      try {
        views.add(new View(null, handles.db.newIterator(handles.data, options)));
        for (OpenCursor cursor : cursors) {
          RocksIterator keys = ((RocksDbCursor) cursor).newIteratorOrNull(options);
          if (keys != null) {
            views.add(new View(cursor, keys));
          }
        }
        views.forEach(view -> view.keys.seekForPrev(end));
        count(bytes, usualBytes);
      } finally {
        views.forEach(view -> view.keys.close());
        views.clear();
      }
    }
  }

  /**
   * Reads the last keys of a part in all views, and adds the sample to the result.
   *
   * @param bytes the size of this part on disk, which is above the usual one if its last key is
   *     large
   * @param usualBytes the size that each part would have if the data could be divided evenly
   */
  private void count(long bytes, long usualBytes) throws RocksDBException {
    Map<Set<OpenCursor>, Long> sample = new HashMap<>();
    long sampleBytes = 0;
    byte[] key = lastKeyOrNull();
    for (int keys = 0; key != null && keys < SAMPLE_KEYS && sampleBytes < SAMPLE_BYTES; keys++) {
      sampleBytes += take(key, sample);
      key = lastKeyOrNull();
    }
    if (key == null) {
      sample.forEach((group, seen) -> wholeParts.merge(group, seen, Long::sum));
      wholePartsBytes += bytes;
    } else {
      add(sample, bytes, usualBytes);
    }
  }

  /**
   * Scales a sample up to its part, and adds it to the result. The sample stands for the part's
   * size on disk, but for no more than its own bytes and those that were not read. Any disk space
   * beyond that is garbage, which no cursor keeps.
   *
   * @param unreadBytes the most data that the part is assumed to have besides the sample
   */
  private void add(Map<Set<OpenCursor>, Long> sample, long diskBytes, long unreadBytes) {
    long sampleBytes = sample.values().stream().mapToLong(Long::longValue).sum();
    double scale = (double) Math.min(diskBytes, sampleBytes + unreadBytes) / sampleBytes;
    sample.forEach((group, seen) -> shares.merge(group, (long) Math.ceil(seen * scale), Long::sum));
  }

  /** Returns the greatest key on which a view stands. */
  private byte @Nullable [] lastKeyOrNull() throws RocksDBException {
    byte[] last = null;
    for (View view : views) {
      if (!view.keys.isValid()) {
        throwUnlessSkipped(view.keys);
      } else if (last == null || GapList.isBefore(last, view.keys.key())) {
        last = view.keys.key();
      }
    }
    return last;
  }

  private static void throwUnlessSkipped(RocksIterator ended) throws RocksDBException {
    try {
      ended.status();
    } catch (RocksDBException failed) {
      if (!StoreErrors.isIncomplete(failed)) {
        throw failed;
      }
    }
  }

  /**
   * Adds each version of the key to the sample, under the group of cursors that see it. The store's
   * current version counts for the empty group, even if cursors see it too. Moves the views to
   * their previous key, and returns the size of all versions.
   */
  private long take(byte[] key, Map<Set<OpenCursor>, Long> sample) {
    Map<Version, Set<OpenCursor>> readers = new HashMap<>();
    Version present = null;
    for (View view : views) {
      if (view.keys.isValid() && Arrays.equals(view.keys.key(), key)) {
        byte[] header = new byte[StoredValue.MAX_HEADER_BYTES];
        int valueBytes = view.keys.value(header);
        Version version = new Version(ByteBuffer.wrap(header), (long) key.length + valueBytes);
        Set<OpenCursor> seenBy = readers.computeIfAbsent(version, _ -> new HashSet<>());
        if (view.cursor == null) {
          present = version;
        } else if (!version.equals(present)) {
          seenBy.add(view.cursor);
        }
        view.keys.prev();
      }
    }
    readers.forEach((version, seenBy) -> sample.merge(seenBy, version.bytes, Long::sum));
    return readers.keySet().stream().mapToLong(Version::bytes).sum();
  }
}
