package io.cairn.storage.table;

import io.cairn.storage.ScanRange;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Estimates how much data a range of keys has, and where its middle is. Asks RocksDB for the sizes
 * of ranges, which it knows from its indexes, and reads only a few keys.
 */
public final class RangeSize {
  /** The most steps of the binary search for the middle key; see {@link #betweenOrNull}. */
  private static final int MAX_STEPS = 256;

  /** A split is not worthwhile if one part would get less than this share of the data. */
  private static final double MIN_SHARE = 0.25;

  private final RocksHandles handles;
  private final byte[] start;
  private final byte[] end;
  private final SizeApproximationFlag alsoCounted;

  /** Use it only between {@link RocksHandles#enter} and {@link RocksHandles#exit}. */
  public RangeSize(RocksHandles handles, ScanRange range) {
    this(handles, range, SizeApproximationFlag.INCLUDE_MEMTABLES);
  }

  /** Like the constructor, for all keys, and without the data in memory. */
  public static RangeSize inFiles(RocksHandles handles) {
    return new RangeSize(handles, ScanRange.all(), SizeApproximationFlag.INCLUDE_FILES);
  }

  private RangeSize(RocksHandles handles, ScanRange range, SizeApproximationFlag alsoCounted) {
    this.handles = handles;
    this.alsoCounted = alsoCounted;
    start = StoreFormat.lowerBound(range.start());
    end = StoreFormat.upperBound(range.end());
  }

  public long bytes() {
    return bytes(start, end);
  }

  /**
   * Estimates the bytes between two stored keys, that is, keys in the encoding of {@link
   * StoreFormat}.
   */
  public long bytes(byte[] from, byte[] to) {
    try (Slice first = new Slice(from);
        Slice last = new Slice(to)) {
      return handles
          .db
          .getApproximateSizes(
              handles.data,
              List.of(new Range(first, last)),
              SizeApproximationFlag.INCLUDE_FILES,
              alsoCounted)[0];
    }
  }

  /** Estimates the entries of the write buffers between two stored keys. */
  public long entriesInMemory(byte[] from, byte[] to) {
    try (Slice first = new Slice(from);
        Slice last = new Slice(to)) {
      return handles.db.getApproximateMemTableStats(handles.data, new Range(first, last)).count;
    }
  }

  /** Returns a key with about half of the data before it, if there is one. */
  public Optional<byte[]> middle() throws RocksDBException {
    try (Slice lowerBound = new Slice(start);
        Slice upperBound = new Slice(end);
        ReadOptions options =
            new ReadOptions()
                .setFillCache(false)
                .setIterateLowerBound(lowerBound)
                .setIterateUpperBound(upperBound);
        RocksIterator iterator = handles.db.newIterator(handles.data, options)) {
      iterator.seekToFirst();
      byte[] first = keyOrNull(iterator);
      iterator.seekToLast();
      byte[] last = keyOrNull(iterator);
      if (first == null || last == null) {
        return Optional.empty();
      }
      long all = bytes();
      byte[] place = place(start, first, last, all / 2.0, 0);
      iterator.seek(place);
      byte[] key = keyOrNull(iterator);
      iterator.seekForPrev(place);
      byte[] before = keyOrNull(iterator);
      if (before != null && Arrays.equals(before, place)) {
        iterator.prev();
        before = keyOrNull(iterator);
      }
      if (key == null || before == null) {
        return Optional.empty();
      }
      byte[] between = Arrays.copyOf(key, Arrays.mismatch(before, key) + 1);
      double share = (double) bytes(start, between) / Math.max(1, all);
      return share < MIN_SHARE || share > 1 - MIN_SHARE
          ? Optional.empty()
          : Optional.of(StoreFormat.withoutSpace(between));
    }
  }

  private static byte @Nullable [] keyOrNull(RocksIterator iterator) throws RocksDBException {
    if (!iterator.isValid()) {
      iterator.status();
      return null;
    }
    return iterator.key();
  }

  /**
   * Returns the smallest stored key, existing or not, with this share of the data between two keys
   * before it.
   *
   * @param slackBytes the key may lie less than this far behind that place. Most steps of an exact
   *     search only look for the end of a block.
   */
  public byte[] place(byte[] first, byte[] last, double share, long slackBytes) {
    double wanted = share * bytes(first, StoreFormat.after(last));
    return place(first, first, last, wanted, slackBytes);
  }

  private byte[] place(byte[] from, byte[] first, byte[] last, double wanted, long slackBytes) {
    byte[] low = first;
    byte[] high = last;
    for (int step = 0; step < MAX_STEPS; step++) {
      byte[] middle = betweenOrNull(low, high);
      if (middle == null) {
        break;
      }
      long before = bytes(from, middle);
      if (before < wanted) {
        low = middle;
      } else if (before < wanted + slackBytes) {
        return middle;
      } else {
        high = middle;
      }
    }
    return high;
  }

  /**
   * Returns the key halfway between two keys; null if there is none. Treats the 8 bytes after their
   * common prefix as a number.
   */
  public static byte @Nullable [] betweenOrNull(byte[] low, byte[] high) {
    int shared = Arrays.mismatch(low, high);
    if (shared < 0) {
      return null;
    }
    long from = number(low, shared);
    long half = Long.divideUnsigned(number(high, shared) - from, 2);
    if (half == 0) {
      return null;
    }
    return ByteBuffer.allocate(shared + Long.BYTES)
        .put(low, 0, shared)
        .putLong(from + half)
        .array();
  }

  private static long number(byte[] key, int position) {
    return ByteBuffer.wrap(Arrays.copyOfRange(key, position, position + Long.BYTES)).getLong();
  }
}
