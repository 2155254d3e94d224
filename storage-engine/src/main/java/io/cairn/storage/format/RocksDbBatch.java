package io.cairn.storage.format;

import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A write batch in RocksDB's serialized form, built in Java. Adding an operation needs no native
 * call and no new object, and there is nothing native to use after closing.
 *
 * <pre>
 *   u64 sequence number, filled in by RocksDB
 *   u32 count
 *   records: u8 tag, [varint column family,] varint length, key, [varint length, value or range end]
 * </pre>
 */
public final class RocksDbBatch implements StoreBatch {
  static final byte TAG_DELETE = 0x0;
  static final byte TAG_PUT = 0x1;
  private static final byte TAG_LOG_DATA = 0x3;
  static final byte TAG_DELETE_IN_FAMILY = 0x4;
  private static final byte TAG_PUT_IN_FAMILY = 0x5;
  private static final byte TAG_DELETE_RANGE_IN_FAMILY = 0xE;
  static final byte TAG_DELETE_RANGE = 0xF;

  private static final int COUNT_POSITION = 8;
  static final int HEADER_BYTES = 12;
  private static final int MAX_VARINT_BYTES = 5;

  /** Size of the applied offset's record: tag, family, key length, key, value length, value. */
  private static final int OFFSET_BYTES = 3 + StoreFormat.APPLIED_KEY.length + 1 + Long.BYTES;

  /** Tag and length of the padding. */
  private static final int PADDING_HEAD_BYTES = 1 + MAX_VARINT_BYTES;

  private static final int MIN_BYTES = 256;

  /** Largest buffer that a cleared batch keeps. */
  private static final int KEPT_BYTES = 4 << 20;

  private static final byte[] SYSTEM_PREFIX = {StoreFormat.SYSTEM_SPACE};

  private final byte metaFamily;
  private byte[] buffer = new byte[4096];
  private int position = HEADER_BYTES;
  private int count;

  /** Records for the meta family, which are not counted as operations. */
  private int metaRecords;

  private final List<ScanRange> deletedRanges = new ArrayList<>();
  private BatchIterator ownWrites = new BatchIterator();
  private BatchSorter keyOrder = new BatchSorter();

  /** Reused arrays for passing the batch to RocksDB; the one at index n has 2^n bytes. */
  private final byte[][] sealed = new byte[Integer.SIZE][];

  /**
   * @param metaFamily the id of the meta column family
   */
  public RocksDbBatch(int metaFamily) {
    this.metaFamily = (byte) metaFamily;
  }

  @Override
  public void put(
      byte[] array,
      int keyPosition,
      int keyLength,
      int valuePosition,
      int valueLength,
      long version,
      long modifiedMillis,
      long expiryMillis) {
    int storedLength = Math.addExact(StoredValue.headerBytes(expiryMillis), valueLength);
    reserve(keyLength, storedLength);
    buffer[position++] = TAG_PUT;
    addKey(array, keyPosition, keyLength);
    addVarint(storedLength);
    position = StoredValue.writeHeader(buffer, position, version, modifiedMillis, expiryMillis);
    addBytes(array, valuePosition, valueLength);
    count++;
    if (expiryMillis != 0) {
      beginMeta(TAG_PUT_IN_FAMILY, StoreFormat.deadline(expiryMillis), keyLength, 0);
      addBytes(array, keyPosition, keyLength);
      addVarint(0);
    }
  }

  @Override
  public void putSystem(
      byte[] array, int keyPosition, int keyLength, int valuePosition, int valueLength) {
    beginMeta(TAG_PUT_IN_FAMILY, SYSTEM_PREFIX, keyLength, valueLength);
    addBytes(array, keyPosition, keyLength);
    addVarint(valueLength);
    addBytes(array, valuePosition, valueLength);
  }

  @Override
  public void deleteSystem(byte[] array, int keyPosition, int keyLength) {
    beginMeta(TAG_DELETE_IN_FAMILY, SYSTEM_PREFIX, keyLength, 0);
    addBytes(array, keyPosition, keyLength);
  }

  @Override
  public void clock(long millis, long wallMillis) {
    byte[] mark = new byte[2 * Long.BYTES];
    StoredValue.LONG.set(mark, 0, millis);
    StoredValue.LONG.set(mark, Long.BYTES, wallMillis);
    addMeta(TAG_PUT_IN_FAMILY, StoreFormat.CLOCK_KEY, mark);
  }

  @Override
  public void forgetDeadlines(long untilMillis) {
    addMeta(
        TAG_DELETE_RANGE_IN_FAMILY, StoreFormat.deadline(0), StoreFormat.deadline(untilMillis + 1));
  }

  private void addMeta(byte tag, byte[] key, byte[] value) {
    beginMeta(tag, key, 0, value.length);
    addWithLength(value);
  }

  /**
   * Begins a record of the meta family. The caller adds the rest of its key, and then its value.
   */
  private void beginMeta(byte tag, byte[] keyPrefix, int restLength, int valueLength) {
    reserve(keyPrefix.length + restLength, valueLength);
    buffer[position++] = tag;
    buffer[position++] = metaFamily;
    addVarint(keyPrefix.length + restLength);
    addBytes(keyPrefix, 0, keyPrefix.length);
    metaRecords++;
  }

  @Override
  public void delete(byte[] array, int keyPosition, int keyLength) {
    reserve(keyLength, 0);
    buffer[position++] = TAG_DELETE;
    addKey(array, keyPosition, keyLength);
    count++;
  }

  @Override
  public void deleteRange(
      byte[] array, int startPosition, int startLength, int endPosition, int endLength) {
    ScanRange range =
        new ScanRange(
            Arrays.copyOfRange(array, startPosition, startPosition + startLength),
            Arrays.copyOfRange(array, endPosition, endPosition + endLength),
            false,
            false);
    byte[] start = StoreFormat.lowerBound(range.start());
    // RocksDB refuses a range that ends before it starts, but only half-way through the batch.
    // Such a range contains no key, so an empty range replaces it.
    byte[] end = range.isEmpty() ? start : StoreFormat.upperBound(range.end());
    reserve(start.length, end.length);
    buffer[position++] = TAG_DELETE_RANGE;
    addWithLength(start);
    addWithLength(end);
    count++;
    if (!range.isEmpty()) {
      deletedRanges.add(range);
    }
  }

  /** The records in the order in which they were added, up to {@link #sizeBytes}. */
  byte[] buffer() {
    return buffer;
  }

  /** A reused cursor, for the thread that applies the batch. */
  public BatchIterator ownWrites() {
    return ownWrites;
  }

  public List<ScanRange> deletedRanges() {
    return deletedRanges;
  }

  @Override
  public int count() {
    return count;
  }

  @Override
  public long sizeBytes() {
    return position;
  }

  @Override
  public void clear() {
    position = HEADER_BYTES;
    count = 0;
    metaRecords = 0;
    deletedRanges.clear();
    if (buffer.length > KEPT_BYTES) {
      buffer = new byte[KEPT_BYTES];
      Arrays.fill(sealed, null);
      keyOrder = new BatchSorter();
      ownWrites = new BatchIterator();
    }
  }

  /** Does nothing, because the batch has no native objects. */
  @Override
  public void close() {}

  /**
   * Returns the batch with the applied offset as its last record. Valid until the next call.
   *
   * <p>RocksDB accepts only whole arrays, so the rest of a reused array is padded with a "log data"
   * record. Such a record is only for the write-ahead log and changes nothing in the store.
   */
  public byte[] seal(long appliedOffset) {
    byte[] bytes = arrayFor(Math.addExact(position, OFFSET_BYTES + PADDING_HEAD_BYTES));
    boolean isSorted = metaRecords == 0 && keyOrder.tryCopy(this, count, bytes);
    System.arraycopy(buffer, 0, bytes, 0, isSorted ? HEADER_BYTES : position);
    writeInt(bytes, COUNT_POSITION, count + metaRecords + 1);
    int at = position;
    bytes[at++] = TAG_PUT_IN_FAMILY;
    bytes[at++] = metaFamily;
    bytes[at++] = (byte) StoreFormat.APPLIED_KEY.length;
    for (byte b : StoreFormat.APPLIED_KEY) {
      bytes[at++] = b;
    }
    bytes[at++] = Long.BYTES;
    StoredValue.LONG.set(bytes, at, appliedOffset);
    at += Long.BYTES;
    bytes[at++] = TAG_LOG_DATA;
    int padding = bytes.length - at - MAX_VARINT_BYTES;
    for (int i = 0; i < MAX_VARINT_BYTES - 1; i++) {
      bytes[at++] = (byte) (padding >>> (7 * i) | 0x80);
    }
    bytes[at] = (byte) (padding >>> (7 * (MAX_VARINT_BYTES - 1)));
    return bytes;
  }

  private byte[] arrayFor(int bytes) {
    int power = Integer.SIZE - Integer.numberOfLeadingZeros(Math.max(bytes, MIN_BYTES) - 1);
    byte[] array = sealed[power];
    if (array == null) {
      array = new byte[1 << power];
      sealed[power] = array;
    }
    return array;
  }

  /** Grows the buffer if one more record might not fit. */
  private void reserve(int keyLength, int valueLength) {
    long needed =
        (long) position
            + 1
            + 2 * MAX_VARINT_BYTES
            + 1
            + keyLength
            + Math.max(keyLength, valueLength);
    if (needed > buffer.length) {
      if (needed > 1 << 30) {
        throw new IllegalArgumentException(
            "a batch of " + needed + " bytes is larger than the limit of " + (1 << 30));
      }
      buffer = Arrays.copyOf(buffer, (int) Math.min(1 << 30, Math.max(needed, buffer.length * 2L)));
    }
  }

  private void addKey(byte[] array, int keyPosition, int keyLength) {
    addVarint(keyLength + 1);
    buffer[position++] = StoreFormat.KEY_SPACE;
    addBytes(array, keyPosition, keyLength);
  }

  private void addWithLength(byte[] bytes) {
    addVarint(bytes.length);
    addBytes(bytes, 0, bytes.length);
  }

  private void addBytes(byte[] array, int from, int length) {
    System.arraycopy(array, from, buffer, position, length);
    position += length;
  }

  private void addVarint(int value) {
    int rest = value;
    while ((rest & ~0x7f) != 0) {
      buffer[position++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    buffer[position++] = (byte) rest;
  }

  private static void writeInt(byte[] bytes, int at, int value) {
    bytes[at] = (byte) value;
    bytes[at + 1] = (byte) (value >>> 8);
    bytes[at + 2] = (byte) (value >>> 16);
    bytes[at + 3] = (byte) (value >>> 24);
  }
}
