package io.cairn.replication.core.record;

import java.util.Arrays;
import java.util.Locale;

/**
 * A key, or another slice of bytes that never change. The order is that of the store: by unsigned
 * bytes.
 */
public final class Key implements Comparable<Key>, Operation.ByteSource {
  /** The empty key, which sorts before all others. No stored entry has this key. */
  public static final Key EMPTY = Key.of(new byte[0]);

  private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

  private final byte[] bytes;
  private final int position;
  private final int length;

  public Key(byte[] bytes, int position, int length) {
    this.bytes = bytes;
    this.position = position;
    this.length = length;
  }

  /** Wraps the whole array without copying it. The caller must not change it afterwards. */
  public static Key of(byte[] bytes) {
    return new Key(bytes, 0, bytes.length);
  }

  public byte[] array() {
    return bytes;
  }

  public int position() {
    return position;
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public void copyTo(byte[] target, int targetPosition) {
    System.arraycopy(bytes, position, target, targetPosition, length);
  }

  public byte[] toByteArray() {
    return Arrays.copyOfRange(bytes, position, position + length);
  }

  @Override
  public int compareTo(Key other) {
    return Arrays.compareUnsigned(
        bytes,
        position,
        position + length,
        other.bytes,
        other.position,
        other.position + other.length);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Key key
        && Arrays.equals(
            bytes, position, position + length, key.bytes, key.position, key.position + key.length);
  }

  @Override
  public int hashCode() {
    long hash = length;
    int i = position;
    int end = position + length;
    for (; i <= end - Long.BYTES; i += Long.BYTES) {
      hash = (hash ^ (long) Operation.LONG.get(bytes, i)) * MULTIPLIER;
    }
    for (; i < end; i++) {
      hash = (hash ^ bytes[i]) * MULTIPLIER;
    }
    // Multiplication only carries bits upwards, and numbered keys differ in the topmost bits.
    return (int) (((hash ^ (hash >>> 32)) * MULTIPLIER) >>> 32);
  }

  /** Returns the form for logs and error messages, which keeps the key secret: {@link KeyMask}. */
  @Override
  public String toString() {
    return KeyMask.of(this);
  }

  /** Returns the whole key, with {@code \xNN} for each byte that is not printable ASCII. */
  public String toEscapedText() {
    StringBuilder text = new StringBuilder(length);
    for (int i = position; i < position + length; i++) {
      int b = bytes[i] & 0xff;
      if (b >= 0x20 && b < 0x7f && b != '\\') {
        text.append((char) b);
      } else {
        text.append(String.format(Locale.ROOT, "\\x%02x", b));
      }
    }
    return text.toString();
  }
}
