package io.cairn.storage;

import java.util.Arrays;

/**
 * The keys of a scan: those in [start, end), forward or in reverse.
 *
 * @param start inclusive; empty to start at the first key
 * @param end exclusive; empty to end after the last key
 * @param reverse true to scan from the last key to the first
 * @param keysOnly true to leave the values empty
 */
public record ScanRange(byte[] start, byte[] end, boolean reverse, boolean keysOnly) {
  private static final byte[] EMPTY = new byte[0];

  public static ScanRange all() {
    return new ScanRange(EMPTY, EMPTY, false, false);
  }

  /** Returns the range of all keys that begin with the prefix. */
  public static ScanRange prefix(byte[] prefix) {
    return new ScanRange(prefix, endOfPrefix(prefix), false, false);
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
    return EMPTY;
  }

  /** True if the range can contain no key. A scan of such a range returns nothing. */
  public boolean isEmpty() {
    return end.length > 0 && Arrays.compareUnsigned(start, end) >= 0;
  }

  /**
   * Returns the keys that a scan in this direction finds after a key.
   *
   * @param key empty for all keys of the range
   */
  public ScanRange after(byte[] key, boolean inReverse) {
    byte[] next = Arrays.copyOf(key, key.length + 1);
    boolean movesStart = key.length > 0 && !inReverse && Arrays.compareUnsigned(next, start) > 0;
    boolean movesEnd =
        key.length > 0 && inReverse && (end.length == 0 || Arrays.compareUnsigned(key, end) < 0);
    return new ScanRange(movesStart ? next : start, movesEnd ? key : end, inReverse, keysOnly);
  }

  public ScanRange withKeysOnly() {
    return new ScanRange(start, end, reverse, true);
  }
}
