package io.cairn.compare.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;

/**
 * Keys in the order of their indexes, each with its own incompressible value. Both are computed
 * from the index, so a data set needs no memory, and every answer can be checked.
 *
 * @param hasLongKeys true for keys of 80 bytes that share their first 50. Otherwise keys have 16
 *     digits, and data sets with different value sizes have different keys.
 */
public record Dataset(int size, int valueBytes, boolean hasLongKeys) {
  private static final int KEY_BYTES = 16;
  private static final int LONG_KEY_BYTES = 80;
  private static final byte[] LONG_KEY_PREFIX =
      "tenants/7f3a9c2e-51b4/regions/eu-central-1/orders/".getBytes(StandardCharsets.US_ASCII);

  /** One more than the largest number of ten digits. */
  private static final long TEN_DIGITS = 10_000_000_000L;

  public Dataset(int size, int valueBytes) {
    this(size, valueBytes, false);
  }

  /** Returns one word for {@link #parse}. */
  public String toWord() {
    return size + "," + valueBytes + "," + hasLongKeys;
  }

  static Dataset parse(String word) {
    String[] parts = word.split(",", -1);
    return new Dataset(
        Integer.parseInt(parts[0]), Integer.parseInt(parts[1]), Boolean.parseBoolean(parts[2]));
  }

  /** Returns a key as text. */
  public String name(int index) {
    return new String(key(index), StandardCharsets.US_ASCII);
  }

  byte[] key(int index) {
    if (!hasLongKeys) {
      byte[] key = new byte[KEY_BYTES];
      putDigits(key, 0, KEY_BYTES, number(index));
      return key;
    }
    // The first ten digits give the order, and use their whole range so that the keys share no more
    // than the prefix. The other twenty are random, like an id.
    byte[] key = Arrays.copyOf(LONG_KEY_PREFIX, LONG_KEY_BYTES);
    putDigits(key, LONG_KEY_PREFIX.length, 10, index * (TEN_DIGITS / size));
    SplittableRandom random = new SplittableRandom(index);
    for (int at = LONG_KEY_PREFIX.length + 10; at < LONG_KEY_BYTES; at += 10) {
      putDigits(key, at, 10, random.nextLong(TEN_DIGITS));
    }
    return key;
  }

  private static void putDigits(byte[] key, int offset, int digits, long number) {
    long rest = number;
    for (int i = offset + digits - 1; i >= offset; i--, rest /= 10) {
      key[i] = (byte) ('0' + rest % 10);
    }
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
    return valueBytes * TEN_DIGITS + index;
  }

  /** Returns the entries from one index up to another, which is excluded. */
  List<Entry> range(int from, int to) {
    return entries(IntStream.range(from, to));
  }

  /** Draws so many different entries. The keys must offer that many. */
  List<Entry> draw(IntSupplier keys, int count) {
    return entries(IntStream.generate(keys).distinct().limit(count));
  }

  private List<Entry> entries(IntStream indexes) {
    return indexes.mapToObj(index -> new Entry(key(index), value(index))).toList();
  }
}
