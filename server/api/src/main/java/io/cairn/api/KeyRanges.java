package io.cairn.api;

import java.util.Arrays;
import java.util.List;

/**
 * Divides all keys into consecutive ranges. Each shard has a range. Immutable.
 *
 * <p>Keys compare as unsigned bytes. A range includes its start and excludes its end, which is the
 * start of the next range. The last range has an empty end, which means no upper bound.
 */
public final class KeyRanges {
  private static final byte[] NO_BOUND = new byte[0];

  /** One range with every key. */
  public static final KeyRanges ONE = new KeyRanges(new byte[][] {NO_BOUND});

  private final byte[][] starts;

  private KeyRanges(byte[][] starts) {
    this.starts = starts;
  }

  /**
   * Makes a range from each of these keys to the next.
   *
   * @param starts in key order; the first is empty
   */
  public static KeyRanges of(List<byte[]> starts) {
    byte[][] sorted = starts.toArray(byte[][]::new);
    for (int i = 0; i < sorted.length; i++) {
      if (i == 0 ? sorted[0].length > 0 : Arrays.compareUnsigned(sorted[i - 1], sorted[i]) >= 0) {
        throw new IllegalArgumentException("ranges begin with the first key and are in order");
      }
    }
    if (sorted.length == 0) {
      throw new IllegalArgumentException("there is at least one range");
    }
    return new KeyRanges(sorted);
  }

  /** Returns the first possible key after all keys with a prefix; empty if there is none. */
  public static byte[] endOfPrefix(byte[] prefix) {
    for (int i = prefix.length - 1; i >= 0; i--) {
      if (prefix[i] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix, i + 1);
        end[i]++;
        return end;
      }
    }
    return NO_BOUND;
  }

  public int count() {
    return starts.length;
  }

  /** Returns the number of the range that contains this key, counted from 0. */
  public int indexOf(byte[] key) {
    return indexOf(key, 0, key.length);
  }

  /** Like {@link #indexOf(byte[])}, for a key that is a slice of an array. */
  public int indexOf(byte[] array, int position, int length) {
    int low = 0; // the start of this range is at or before the key
    int high = starts.length;
    while (high - low > 1) {
      int middle = (low + high) >>> 1;
      byte[] start = starts[middle];
      if (Arrays.compareUnsigned(start, 0, start.length, array, position, position + length) <= 0) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /**
   * Returns the number of the last range that has keys before this end.
   *
   * @param end empty for no upper bound
   */
  public int indexBefore(byte[] end) {
    if (end.length == 0) {
      return starts.length - 1;
    }
    int index = indexOf(end);
    return index > 0 && Arrays.equals(starts[index], end) ? index - 1 : index;
  }

  /** Returns the first key of a range. Do not change the array. */
  public byte[] start(int index) {
    return starts[index];
  }

  /** Returns the end of a range; empty if it has no upper bound. Do not change the array. */
  public byte[] end(int index) {
    return index + 1 < starts.length ? starts[index + 1] : NO_BOUND;
  }
}
