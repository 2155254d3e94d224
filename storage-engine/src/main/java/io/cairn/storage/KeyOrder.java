package io.cairn.storage;

import java.util.Arrays;

/**
 * Sorts the writes of a large batch by key. RocksDB then finds each place in its write buffer near
 * the last one. The order only saves time, so it may be rough. Writes of one key keep their order.
 * Where they end up side by side, only the last is kept, because nobody can read within a batch.
 */
final class KeyOrder {
  /** Fewer keys lie too far apart in a write buffer to gain anything. */
  static final int LEAST_WRITES = 128;

  // A write is sorted as one long: the key's bytes after the prefix of all keys, then its index.
  private static final int KEY_BYTES = 6;
  private static final int INDEX_BITS = Long.SIZE - Byte.SIZE * KEY_BYTES;

  private long[] order = new long[0];
  private int[] starts = new int[0];
  private int[] keyEnds = new int[0];
  private int[] ends = new int[0];
  private int superseded;

  /**
   * Copies the batch's records to the same part of the target. If its operations are a suitable
   * number of puts and deletes of single keys, they follow the meta family's records, in key order.
   *
   * @return the end of the records in the target
   */
  int copy(RocksDbBatch batch, byte[] target) {
    byte[] source = batch.buffer();
    int size = (int) batch.sizeBytes();
    int count = batch.count();
    int position = RocksDbBatch.HEADER_BYTES;
    superseded = 0;
    if (count < LEAST_WRITES || count > 1 << INDEX_BITS || index(batch) < count) {
      return append(source, position, size, target, position);
    }
    int from = position;
    for (int i = 0; i < count; i++) {
      position = append(source, from, starts[i], target, position);
      from = ends[i];
    }
    position = append(source, from, size, target, position);
    Arrays.sort(order, 0, count);
    for (int i = 0; i < count; i++) {
      if (i + 1 < count && haveSameKey(source, order[i], order[i + 1])) {
        superseded++;
      } else {
        int write = indexOf(order[i]);
        position = append(source, starts[write], ends[write], target, position);
      }
    }
    return position;
  }

  /** The number of writes that the last copy left out. */
  int superseded() {
    return superseded;
  }

  /** Notes where the writes of single keys are, and returns their number. */
  private int index(RocksDbBatch batch) {
    BatchWrites writes = new BatchWrites();
    int prefix = commonPrefix(writes.start(batch));
    if (order.length < batch.count()) {
      order = new long[batch.count() + batch.count() / 8];
      starts = new int[order.length];
      keyEnds = new int[order.length];
      ends = new int[order.length];
    }
    int count = 0;
    for (writes.start(batch); writes.next(); count++) {
      long bits = 0;
      for (int at = prefix; at < prefix + KEY_BYTES; at++) {
        int next = at < writes.keyLength ? writes.bytes[writes.keyPosition + at] & 0xff : 0;
        bits = (bits << Byte.SIZE) | next;
      }
      order[count] = ((bits << INDEX_BITS) | count) ^ Long.MIN_VALUE;
      starts[count] = writes.tagPosition;
      keyEnds[count] = writes.keyPosition + writes.keyLength;
      ends[count] = writes.valuePosition + writes.valueLength;
    }
    return count;
  }

  private boolean haveSameKey(byte[] source, long first, long second) {
    int a = indexOf(first);
    int b = indexOf(second);
    return (first >>> INDEX_BITS) == (second >>> INDEX_BITS)
        && Arrays.equals(source, starts[a] + 1, keyEnds[a], source, starts[b] + 1, keyEnds[b]);
  }

  private static int indexOf(long sorted) {
    return (int) sorted & ((1 << INDEX_BITS) - 1);
  }

  private static int append(byte[] source, int from, int to, byte[] target, int position) {
    System.arraycopy(source, from, target, position, to - from);
    return position + to - from;
  }

  private static int commonPrefix(BatchWrites writes) {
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
