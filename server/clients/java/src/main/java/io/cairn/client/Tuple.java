package io.cairn.client;

import com.google.common.collect.ObjectArrays;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A key that consists of text, bytes and integers, and sorts as these parts do:
 *
 * <pre>{@code
 * client.put(Tuple.of("order", "alice", 10).pack(), order);   // sorts after ("order", "alice", 9)
 * client.scan(ScanOptions.in(Tuple.of("order", "alice").range()));
 * }</pre>
 *
 * <p>Tuples compare part by part, and a tuple comes before the longer ones that begin with it.
 * Bytes come before text, and text before integers. Text compares by code points. The encoding is
 * that of FoundationDB's tuple layer, and is the same in all of Cairn's clients. Immutable.
 */
public final class Tuple implements Comparable<Tuple> {

  /** Each is a String, a Long or a byte[]. */
  private final Object[] parts;

  private final byte[] packed;

  private Tuple(Object[] parts, byte[] packed) {
    this.parts = parts;
    this.packed = packed;
  }

  /**
   * Returns the tuple of these parts.
   *
   * @param parts each a String, a byte[], or a Long, Integer, Short or Byte
   * @throws IllegalArgumentException if a part is anything else, or has half a surrogate pair
   */
  public static Tuple of(Object... parts) {
    Object[] own = new Object[parts.length];
    Arrays.setAll(own, index -> checked(parts[index], index));
    return new Tuple(own, TupleBytes.pack(own));
  }

  private static Object checked(@Nullable Object part, int index) {
    if (part instanceof Long
        || part instanceof Integer
        || part instanceof Short
        || part instanceof Byte) {
      return ((Number) part).longValue();
    }
    if (part instanceof byte[] bytes) {
      return bytes.clone();
    }
    if (part instanceof String) {
      return part;
    }
    throw new IllegalArgumentException(
        "Part %s of the tuple is %s, but it must be a String, a byte[], a long or an int."
            .formatted(index, part == null ? "null" : "a " + part.getClass().getTypeName()));
  }

  /**
   * Returns the tuple that {@link #pack} has turned into this key.
   *
   * @throws IllegalArgumentException if the key is not a tuple
   */
  public static Tuple unpack(byte[] key) {
    byte[] packed = key.clone();
    return new Tuple(TupleBytes.unpack(packed).toArray(), packed);
  }

  /** Returns the tuple of a key, or null if the key is not a tuple. */
  public static @Nullable Tuple unpackOrNull(byte[] key) {
    if (key.length > 0 && !TupleBytes.beginsPart(key[0])) {
      return null; // spares keys of plain text the cost of an exception
    }
    try {
      return unpack(key);
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  /**
   * Reads the form that {@link #toString} writes, such as {@code ("user", 7, 0x00ff)}.
   *
   * @throws IllegalArgumentException if the text is not a tuple; the message says where and why
   */
  public static Tuple parse(String text) {
    return of(TupleText.parse(text).toArray());
  }

  /** Returns the key. */
  public byte[] pack() {
    return packed.clone();
  }

  /**
   * Returns the range of this tuple and of all longer tuples that begin with its parts. Unlike a
   * prefix of bytes, it matches whole parts only. The range of the empty tuple has all keys, and a
   * clear refuses it as it refuses an empty prefix.
   */
  public KeyRange range() {
    return parts.length == 0
        ? KeyRange.prefix(packed)
        : KeyRange.between(packed, TupleBytes.endOfRange(packed));
  }

  /** Returns a tuple with these further parts, which are as in {@link #of}. */
  public Tuple append(Object... more) {
    return of(ObjectArrays.concat(parts, more, Object.class));
  }

  /** Returns the number of parts. */
  public int size() {
    return parts.length;
  }

  /**
   * Returns a part: a String, a Long, or a copy of a byte[].
   *
   * @param index from 0
   */
  public Object get(int index) {
    if (index < 0 || index >= parts.length) {
      throw new IndexOutOfBoundsException(
          "The tuple %s has no part %s: parts count from 0.".formatted(this, index));
    }
    return parts[index] instanceof byte[] bytes ? bytes.clone() : parts[index];
  }

  /** Returns a part that is text, and throws an IllegalArgumentException for any other. */
  public String getString(int index) {
    return get(index, String.class, "text");
  }

  /** Returns a part that is an integer, and throws an IllegalArgumentException for any other. */
  public long getLong(int index) {
    return get(index, Long.class, "an integer");
  }

  /** Returns a part that is bytes, and throws an IllegalArgumentException for any other. */
  public byte[] getBytes(int index) {
    return get(index, byte[].class, "bytes");
  }

  private <T> T get(int index, Class<T> type, String name) {
    Object part = get(index);
    if (!type.isInstance(part)) {
      throw new IllegalArgumentException(
          "Part %s of the tuple %s is not %s.".formatted(index, this, name));
    }
    return type.cast(part);
  }

  /** Compares as the store orders the keys. */
  @Override
  public int compareTo(Tuple other) {
    return Arrays.compareUnsigned(packed, other.packed);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Tuple that && Arrays.equals(packed, that.packed);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(packed);
  }

  /**
   * Returns the form that the shell prints and accepts, such as {@code ("user", 7, 0x00ff)}: JSON
   * strings, decimal integers, and bytes in hex. Invisible characters are escaped.
   */
  @Override
  public String toString() {
    return TupleText.format(parts);
  }
}
