package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.KeyRanges;
import java.util.Arrays;

/**
 * A range of keys: all keys, those between two keys, or those with a prefix. Keys compare as
 * unsigned bytes.
 */
public final class KeyRange {

  private static final KeyRange ALL = new KeyRange(io.cairn.v1.KeyRange.getDefaultInstance());

  private final io.cairn.v1.KeyRange range;

  private KeyRange(io.cairn.v1.KeyRange range) {
    this.range = range;
  }

  /** Every key. This is the only range with which a clear deletes every key. */
  public static KeyRange all() {
    return ALL;
  }

  /** All keys from this one, inclusive. */
  public static KeyRange from(byte[] start) {
    return between(start, new byte[0]);
  }

  /** All keys from this text, inclusive. */
  public static KeyRange from(String start) {
    return between(start, "");
  }

  /** All keys from this tuple, inclusive. */
  public static KeyRange from(Tuple start) {
    return from(start.pack());
  }

  /**
   * All keys from {@code start} up to {@code end}.
   *
   * @param start inclusive; empty for the first key that exists
   * @param end exclusive; empty for no end
   */
  public static KeyRange between(byte[] start, byte[] end) {
    return new KeyRange(
        io.cairn.v1.KeyRange.newBuilder()
            .setStart(ByteString.copyFrom(start))
            .setEnd(ByteString.copyFrom(end))
            .build());
  }

  /** Like {@link #between(byte[], byte[])}, for keys of text. */
  public static KeyRange between(String start, String end) {
    return between(RowText.encode("start", start), RowText.encode("end", end));
  }

  /**
   * All keys from the tuple {@code start} up to {@code end}. That includes the longer tuples that
   * begin with {@code start}, and excludes those that begin with {@code end}. For all tuples that
   * begin with the same parts, use {@link Tuple#range}.
   */
  public static KeyRange between(Tuple start, Tuple end) {
    return between(start.pack(), end.pack());
  }

  /**
   * All keys that start with these bytes; every key if the prefix is empty. A clear refuses an
   * empty prefix.
   */
  public static KeyRange prefix(byte[] prefix) {
    return new KeyRange(
        io.cairn.v1.KeyRange.newBuilder().setPrefix(ByteString.copyFrom(prefix)).build());
  }

  /** Like {@link #prefix(byte[])}, for keys of text. */
  public static KeyRange prefix(String prefix) {
    return prefix(RowText.encode("prefix", prefix));
  }

  static KeyRange fromWire(io.cairn.v1.KeyRange range) {
    return new KeyRange(range);
  }

  boolean contains(byte[] key) {
    byte[] end = end();
    return Arrays.compareUnsigned(start(), key) <= 0
        && (end.length == 0 || Arrays.compareUnsigned(key, end) < 0);
  }

  boolean overlaps(KeyRange other) {
    return contains(other.start()) || other.contains(start());
  }

  boolean endsAtItsStart() {
    return end().length > 0 && Arrays.equals(start(), end());
  }

  boolean isReversed() {
    return end().length > 0 && Arrays.compareUnsigned(start(), end()) > 0;
  }

  /** Returns the first possible key. */
  byte[] start() {
    return (range.getPrefix().isEmpty() ? range.getStart() : range.getPrefix()).toByteArray();
  }

  /** Returns the first key after the range; empty if there is none. */
  byte[] end() {
    return range.getPrefix().isEmpty()
        ? range.getEnd().toByteArray()
        : KeyRanges.endOfPrefix(range.getPrefix().toByteArray());
  }

  /**
   * Returns this range for a clear. A prefix or bound that happens to be empty must not delete all
   * keys, and on the wire it looks like {@link #all}.
   */
  @SuppressWarnings("ReferenceEquality") // tells all() from a range that is equal by accident
  KeyRange forClear() {
    if (this != ALL && equals(ALL)) {
      throw new IllegalArgumentException(
          "The prefix or range to clear is empty, which would delete all keys. To do that on"
              + " purpose, clear KeyRange.all().");
    }
    return this;
  }

  io.cairn.v1.KeyRange toWire() {
    return range;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof KeyRange that && range.equals(that.range);
  }

  @Override
  public int hashCode() {
    return range.hashCode();
  }

  @Override
  public String toString() {
    return range.getPrefix().isEmpty()
        ? "KeyRange[from " + hex(range.getStart()) + " to " + hex(range.getEnd()) + "]"
        : "KeyRange[prefix " + hex(range.getPrefix()) + "]";
  }

  private static String hex(ByteString bytes) {
    return "0x" + java.util.HexFormat.of().formatHex(bytes.toByteArray());
  }
}
