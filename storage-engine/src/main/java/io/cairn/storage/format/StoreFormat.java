package io.cairn.storage.format;

import io.cairn.storage.ClockMark;
import io.cairn.storage.Deadline;
import io.cairn.storage.SystemEntry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a store in RocksDB. Part of the format: docs/internals/storage-format.md.
 *
 * <p>Every stored key begins with the byte {@link #KEY_SPACE}. So a bound greater than every key
 * exists, for scans and range deletes that have no end.
 */
@SuppressWarnings("MutablePublicArray") // RocksDB takes arrays, and only this module sees them
public final class StoreFormat {
  /** The format version that this code writes, and the only one that it reads. */
  public static final int VERSION = 1;

  /** Column family of the applied offset and the format. The default one has the data. */
  public static final String META_FAMILY = "meta";

  /** In the meta family: the format version, in decimal digits. */
  public static final byte[] FORMAT_KEY = "format".getBytes(StandardCharsets.US_ASCII);

  /** In the meta family: the applied offset, i64 little-endian. */
  public static final byte[] APPLIED_KEY = "applied".getBytes(StandardCharsets.US_ASCII);

  /** In the meta family: the newest {@link ClockMark}, two i64 little-endian. */
  public static final byte[] CLOCK_KEY = "clock".getBytes(StandardCharsets.US_ASCII);

  /**
   * In the meta family, the first byte of each {@link Deadline}. Its time follows in 8 bytes,
   * big-endian, and then the key.
   */
  static final byte DEADLINE_SPACE = 1;

  /** In the meta family, the first byte of each {@link SystemEntry}. Its key follows. */
  public static final byte SYSTEM_SPACE = 2;

  public static final int DEADLINE_HEADER_BYTES = 1 + Long.BYTES;

  /** First byte of every stored key. */
  public static final byte KEY_SPACE = 1;

  /** End of all stored keys, exclusive. */
  static final byte KEY_SPACE_END = KEY_SPACE + 1;

  /** The bounds of all stored keys. Nobody may change these arrays. */
  public static final byte[] FIRST = {KEY_SPACE};

  public static final byte[] END = {KEY_SPACE_END};

  private StoreFormat() {}

  /** Returns the first stored key of a range. An empty start means the first of all keys. */
  public static byte[] lowerBound(byte[] start) {
    byte[] bytes = new byte[start.length + 1];
    bytes[0] = KEY_SPACE;
    System.arraycopy(start, 0, bytes, 1, start.length);
    return bytes;
  }

  /** Returns the exclusive end of a range of stored keys. Empty means after the last key. */
  public static byte[] upperBound(byte[] end) {
    return end.length == 0 ? new byte[] {KEY_SPACE_END} : lowerBound(end);
  }

  /** Returns the stored key at which the deadlines of this time begin. */
  public static byte[] deadline(long millis) {
    return deadline(millis, new byte[0], 0);
  }

  /**
   * @param extra number of zero bytes to append; 1 gives the smallest stored key after this one
   */
  public static byte[] deadline(long millis, byte[] key, int extra) {
    return ByteBuffer.allocate(DEADLINE_HEADER_BYTES + key.length + extra)
        .put(DEADLINE_SPACE)
        .putLong(millis)
        .put(key)
        .array();
  }

  /** Returns a stored key without its first byte. */
  public static byte[] withoutSpace(byte[] storedKey) {
    return Arrays.copyOfRange(storedKey, 1, storedKey.length);
  }

  /** Returns the smallest key after this one. */
  public static byte[] after(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  public static @Nullable ClockMark clockMarkOrNull(byte @Nullable [] stored) {
    return stored == null
        ? null
        : new ClockMark(
            (long) StoredValue.LONG.get(stored, 0),
            (long) StoredValue.LONG.get(stored, Long.BYTES));
  }
}
