package io.cairn.storage.read;

import io.cairn.storage.format.StoreFormat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiPredicate;

/**
 * A sorted list of <i>gaps</i>, the key ranges without a live key that scans skip: see {@link
 * TombstoneGaps}. Gaps neither overlap nor touch. A put into a gap splits it. Not thread-safe, so a
 * shared list is copied before it is changed.
 */
final class GapList {
  /** A gap is given up after this many puts, because each costs its writer microseconds. */
  static final int MAX_SPLITS = 1024;

  /** The heap that a gap takes besides its keys. */
  private static final int GAP_BYTES = 80;

  /** The stored keys from {@code start} up to, but without, {@code end}. */
  record Gap(byte[] start, byte[] end, int splitsLeft) {
    int bytes() {
      return GAP_BYTES + start.length + end.length;
    }
  }

  private final List<Gap> gaps = new ArrayList<>();
  private long bytes;

  GapList copy() {
    GapList copy = new GapList();
    copy.gaps.addAll(gaps);
    copy.bytes = bytes;
    return copy;
  }

  int size() {
    return gaps.size();
  }

  Gap get(int index) {
    return gaps.get(index);
  }

  /** Returns the index of the first gap that ends after the key; {@link #size} if none does. */
  int firstEndingAfter(byte[] key) {
    return firstEndingAfter(key, 0, key.length);
  }

  private int firstEndingAfter(byte[] array, int from, int to) {
    int low = 0;
    int high = gaps.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      byte[] end = gaps.get(middle).end;
      if (Arrays.compareUnsigned(end, 0, end.length, array, from, to) > 0) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Returns the index of the gap that contains the key in this part of the array, or -1. */
  int indexOf(byte[] array, int from, int to) {
    int index = firstEndingAfter(array, from, to);
    if (index == gaps.size()) {
      return -1;
    }
    byte[] start = gaps.get(index).start;
    return Arrays.compareUnsigned(start, 0, start.length, array, from, to) <= 0 ? index : -1;
  }

  /** Adds a range, and joins it with the gaps that it overlaps or touches. */
  void add(byte[] start, byte[] end) {
    int index = firstEndingAfter(start);
    if (index > 0 && Arrays.equals(gaps.get(index - 1).end, start)) {
      index--;
    }
    while (index < gaps.size() && !isBefore(end, gaps.get(index).start)) {
      Gap joined = remove(index);
      start = isBefore(joined.start, start) ? joined.start : start;
      end = isBefore(end, joined.end) ? joined.end : end;
    }
    insert(index, new Gap(start, end, MAX_SPLITS));
  }

  /**
   * Takes a key out of the gap at this index, and keeps those of the two sides that are worth it.
   */
  void split(int index, byte[] key, BiPredicate<byte[], byte[]> isWorthIt) {
    Gap gap = remove(index);
    if (gap.splitsLeft == 0) {
      return;
    }
    byte[] next = StoreFormat.after(key);
    boolean keepsLow = isBefore(gap.start, key) && isWorthIt.test(gap.start, key);
    boolean keepsHigh = isBefore(next, gap.end) && isWorthIt.test(next, gap.end);
    int splitsLeft = (gap.splitsLeft - 1) / (keepsLow && keepsHigh ? 2 : 1);
    if (keepsHigh) {
      insert(index, new Gap(next, gap.end, splitsLeft));
    }
    if (keepsLow) {
      insert(index, new Gap(gap.start, key, splitsLeft));
    }
  }

  /** Forgets random gaps until the rest fits. Scans find those again that they still need. */
  void trimTo(long mostBytes) {
    while (bytes > mostBytes) {
      remove(ThreadLocalRandom.current().nextInt(gaps.size()));
    }
  }

  private void insert(int index, Gap gap) {
    gaps.add(index, gap);
    bytes += gap.bytes();
  }

  private Gap remove(int index) {
    Gap gap = gaps.remove(index);
    bytes -= gap.bytes();
    return gap;
  }

  static boolean isBefore(byte[] key, byte[] other) {
    return Arrays.compareUnsigned(key, other) < 0;
  }
}
