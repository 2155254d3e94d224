package io.cairn.storage.format;

import java.util.Arrays;

/**
 * Sorts the writes of a large batch by key. RocksDB then finds each place in its write buffer near
 * the last one. The order only saves time, so it may be rough. Writes of one key keep their order.
 */
final class BatchSorter {
  /** Fewer keys lie too far apart in a write buffer to gain anything. */
  static final int MIN_WRITES = 128;

  // A write is sorted as one long: the key's bytes after the prefix of all keys, then its index.
  private static final int KEY_BYTES = 6;
  private static final int INDEX_BITS = Long.SIZE - Byte.SIZE * KEY_BYTES;

  private long[] order = new long[0];
  private int[] starts = new int[1];

  /**
   * Copies the batch's records to the same part of the target, in key order. Returns false, and
   * copies nothing, unless they are a suitable number of puts and deletes of single keys.
   *
   * @param records the number of records of all kinds
   */
  boolean tryCopy(RocksDbBatch batch, int records, byte[] target) {
    if (records < MIN_WRITES || records > 1 << INDEX_BITS) {
      return false;
    }
    BatchIterator writes = new BatchIterator();
    int prefix = commonPrefix(writes.start(batch));
    if (order.length < records) {
      order = new long[records + records / 8];
      starts = new int[order.length + 1];
    }
    starts[0] = RocksDbBatch.HEADER_BYTES;
    int count = 0;
    for (writes.start(batch); writes.next(); count++) {
      long bits = 0;
      for (int at = prefix; at < prefix + KEY_BYTES; at++) {
        int next = at < writes.keyLength ? writes.bytes[writes.keyPosition + at] & 0xff : 0;
        bits = (bits << Byte.SIZE) | next;
      }
      order[count] = ((bits << INDEX_BITS) | count) ^ Long.MIN_VALUE;
      starts[count + 1] = writes.valuePosition + writes.valueLength;
    }
    if (count < records) {
      return false;
    }
    Arrays.sort(order, 0, records);
    int position = starts[0];
    for (int i = 0; i < records; i++) {
      int index = (int) order[i] & ((1 << INDEX_BITS) - 1);
      int length = starts[index + 1] - starts[index];
      System.arraycopy(writes.bytes, starts[index], target, position, length);
      position += length;
    }
    return true;
  }

  private static int commonPrefix(BatchIterator writes) {
    int length = writes.next() ? writes.keyLength : 0;
    int first = writes.keyPosition;
    while (length > 0 && writes.next()) {
      int key = writes.keyPosition;
      int differs =
          Arrays.mismatch(
              writes.bytes, first, first + length, writes.bytes, key, key + writes.keyLength);
      length = differs < 0 ? length : differs;
    }
    return length;
  }
}
