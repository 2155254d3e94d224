package io.cairn.cli.bench;

import io.cairn.client.KeyRange;
import java.util.Arrays;

/**
 * The keys that a benchmark uses; it touches no others. Each key consists of a prefix and a number
 * with leading zeros, so keys are ordered by number. Immutable.
 *
 * @param count of the keys, at least 1
 * @param keyBytes at least {@link #smallestKeyBytes}
 */
record KeySpace(byte[] prefix, long count, int keyBytes) {

  KeySpace {
    prefix = prefix.clone();
    if (keyBytes < smallestKeyBytes(prefix, count)) {
      throw new IllegalArgumentException("The keys do not fit into " + keyBytes + " bytes.");
    }
  }

  /** Returns the number of bytes that the prefix and the largest number need. */
  static int smallestKeyBytes(byte[] prefix, long count) {
    return prefix.length + Long.toString(count - 1).length();
  }

  /**
   * Returns a key.
   *
   * @param number from 0 to below {@link #count}
   */
  byte[] key(long number) {
    byte[] key = Arrays.copyOf(prefix, keyBytes);
    long rest = number;
    for (int i = keyBytes - 1; i >= prefix.length; i--) {
      key[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    return key;
  }

  /** Returns the range from the first key to the last. */
  KeyRange all() {
    return startingAt(key(0));
  }

  /** Returns the range from this key to the last. */
  KeyRange startingAt(byte[] key) {
    return KeyRange.between(key, Arrays.copyOf(key(count - 1), keyBytes + 1));
  }
}
