package io.cairn.storage.hint;

import java.util.Arrays;

/**
 * Shortens the keys of one range to their <i>heads</i>: the eight bytes after the prefix that all
 * keys of the range share. A search among heads touches little memory, and needs a whole key only
 * if two heads are equal.
 */
record KeyHeads(int prefixBytes) {

  static KeyHeads between(byte[] firstKey, byte[] lastKey) {
    return new KeyHeads(Math.max(0, Arrays.mismatch(firstKey, lastKey)));
  }

  /** Returns a number that is lower only for a lower key of the range. */
  long of(byte[] key) {
    long head = 0;
    for (int i = prefixBytes; i < prefixBytes + Long.BYTES; i++) {
      head = (head << Byte.SIZE) | (i < key.length ? Byte.toUnsignedLong(key[i]) : 0);
    }
    return head ^ Long.MIN_VALUE;
  }
}
