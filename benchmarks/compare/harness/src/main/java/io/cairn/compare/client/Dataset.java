package io.cairn.compare.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/**
 * Keys of 16 digits, in the order of their indexes, each with its own incompressible value. Both
 * are computed from the index, so a data set needs no memory, and every answer can be checked. Data
 * sets with different value sizes have different keys.
 */
public record Dataset(int size, int valueBytes) {
  static final int KEY_BYTES = 16;

  public static String name(int valueBytes, int index) {
    return new String(new Dataset(index + 1, valueBytes).key(index), StandardCharsets.US_ASCII);
  }

  byte[] key(int index) {
    byte[] key = new byte[KEY_BYTES];
    long rest = number(index);
    for (int i = KEY_BYTES - 1; i >= 0; i--, rest /= 10) {
      key[i] = (byte) ('0' + rest % 10);
    }
    return key;
  }

  byte[] value(int index) {
    SplittableRandom random = new SplittableRandom(number(index));
    ByteBuffer value = ByteBuffer.allocate(valueBytes);
    while (value.remaining() >= Long.BYTES) {
      value.putLong(random.nextLong());
    }
    while (value.hasRemaining()) {
      value.put((byte) random.nextInt());
    }
    return value.array();
  }

  private long number(int index) {
    return valueBytes * 10_000_000_000L + index;
  }

  /** Returns the entries from one index up to another, which is excluded. */
  List<Entry> range(int from, int to) {
    return entries(IntStream.range(from, to));
  }

  /** Draws so many different entries. */
  List<Entry> draw(IntSupplier keys, int count) {
    return entries(IntStream.generate(keys).distinct().limit(count));
  }

  private List<Entry> entries(IntStream indexes) {
    return indexes.mapToObj(index -> new Entry(key(index), value(index))).toList();
  }
}
