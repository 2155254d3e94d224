package io.cairn.replication.core.record;

import io.cairn.replication.core.Invariant;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32C;

/**
 * A group of operations that is appended to the log as one. It has the same bytes in memory, on
 * disk and on the wire.
 *
 * <pre>
 *    0 u16 magic            0xCA12
 *    2 u8  format version   1
 *    3 u8  type             1 DATA, 2 EPOCH_START
 *    4 i32 length           of the whole record in bytes, this header included
 *    8 i64 epoch            of the leader that made the record
 *   16 i64 base offset      of its first operation
 *   24 i32 count            of its operations, at least 1
 *   28 i32 previous CRC     of the record before it in the log, 0 for the first: chains the records
 *   32 i64 timestamp        milliseconds since 1970 on the leader's clock
 *   40 i32 CRC32C           of bytes 0..40 and 44..length
 *   44 operations           see {@link Operation}
 * </pre>
 *
 * All numbers are little-endian. Records are immutable: nobody may change their bytes.
 */
public final class LogRecord {
  public static final int MAGIC = 0xCA12;
  public static final int FORMAT_VERSION = 1;
  public static final int HEADER_BYTES = 44;

  /**
   * The largest record that followers accept. Each leader has a smaller, configurable limit for its
   * own records.
   */
  public static final int MAX_BYTES = 64 << 20;

  /** The two types of records. */
  public enum Type {
    DATA(1),
    /**
     * The first record of an epoch; holds a NO_OP, followed by a KEEP_RANGE if the cluster has ever
     * had several shards.
     */
    EPOCH_START(2);

    private static final Type[] BY_CODE = {null, DATA, EPOCH_START};

    final int code;

    Type(int code) {
      this.code = code;
    }
  }

  static final int LENGTH_POSITION = 4;
  static final int EPOCH_POSITION = 8;
  static final int BASE_OFFSET_POSITION = 16;
  static final int COUNT_POSITION = 24;
  static final int PREVIOUS_CRC_POSITION = 28;
  static final int TIMESTAMP_POSITION = 32;
  static final int CRC_POSITION = 40;

  private final byte[] bytes;

  private LogRecord(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * @param operations at least one, each encoded by {@link Operation}
   */
  public static LogRecord of(
      Type type,
      long epoch,
      long baseOffset,
      int previousCrc,
      long timestampMillis,
      List<byte[]> operations) {
    Invariant.check(!operations.isEmpty(), "a record holds at least one operation");
    int length = HEADER_BYTES;
    for (byte[] operation : operations) {
      length = Math.addExact(length, operation.length);
    }
    byte[] bytes = new byte[length];
    int position = HEADER_BYTES;
    for (byte[] operation : operations) {
      System.arraycopy(operation, 0, bytes, position, operation.length);
      position += operation.length;
    }
    bytes[0] = (byte) MAGIC;
    bytes[1] = (byte) (MAGIC >>> 8);
    bytes[2] = FORMAT_VERSION;
    bytes[3] = (byte) type.code;
    Operation.INT.set(bytes, LENGTH_POSITION, length);
    Operation.LONG.set(bytes, EPOCH_POSITION, epoch);
    Operation.LONG.set(bytes, BASE_OFFSET_POSITION, baseOffset);
    Operation.INT.set(bytes, COUNT_POSITION, operations.size());
    Operation.INT.set(bytes, PREVIOUS_CRC_POSITION, previousCrc);
    Operation.LONG.set(bytes, TIMESTAMP_POSITION, timestampMillis);
    Operation.INT.set(bytes, CRC_POSITION, computeCrc(bytes));
    return new LogRecord(bytes);
  }

  /**
   * Reads a record from disk or wire. Checks all that can be checked without its neighbours in the
   * log.
   *
   * @param bytes nobody may change them afterwards
   * @throws CorruptRecordException if they are not exactly one intact record
   */
  public static LogRecord parse(byte[] bytes) {
    if (bytes.length < HEADER_BYTES) {
      throw new CorruptRecordException(
          "record of " + bytes.length + " bytes is shorter than its header");
    }
    int magic = (bytes[0] & 0xff) | (bytes[1] & 0xff) << 8;
    if (magic != MAGIC) {
      throw new CorruptRecordException("bad magic 0x" + Integer.toHexString(magic));
    }
    LogRecord record = new LogRecord(bytes);
    if (record.lengthBytes() != bytes.length) {
      throw new CorruptRecordException(
          "record should have " + record.lengthBytes() + " bytes, but has " + bytes.length);
    }
    int crc = computeCrc(bytes);
    if (crc != record.crc()) {
      throw new CorruptRecordException(
          String.format(Locale.ROOT, "CRC32C should be %08x, but is %08x", record.crc(), crc));
    }
    if (bytes[2] != FORMAT_VERSION) {
      throw new CorruptRecordException(
          "unknown record format " + bytes[2] + ": this version reads format " + FORMAT_VERSION);
    }
    if (bytes[3] < 1 || bytes[3] > Type.values().length) {
      throw new CorruptRecordException(
          "unknown record type " + bytes[3] + ": a newer version of Cairn may have written it");
    }
    OperationCursor.checkShape(record);
    return record;
  }

  /** A buffer that has records in it. */
  public interface Bytes {
    byte byteAt(int position);
  }

  /**
   * Returns the length of the record at a position of a buffer. Its bytes can then be copied and
   * {@linkplain #parse parsed}.
   *
   * @param end the end of the buffer
   * @throws CorruptRecordException if a record of that length cannot be there
   */
  public static int lengthAt(Bytes bytes, int position, int end) {
    int length = 0;
    if (end - position >= HEADER_BYTES) {
      for (int i = 3; i >= 0; i--) {
        length = (length << 8) | (bytes.byteAt(position + LENGTH_POSITION + i) & 0xff);
      }
    }
    if (length < HEADER_BYTES || length > end - position) {
      throw new CorruptRecordException(
          "impossible record length " + length + " at position " + position + " of " + end);
    }
    return length;
  }

  private static int computeCrc(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, CRC_POSITION);
    crc.update(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES);
    return (int) crc.getValue();
  }

  /** Returns the whole record, which the caller must not change. */
  public byte[] bytes() {
    return bytes;
  }

  public Type type() {
    return Type.BY_CODE[bytes[3]];
  }

  public int lengthBytes() {
    return (int) Operation.INT.get(bytes, LENGTH_POSITION);
  }

  /** Returns about how much memory the operations take until they are in the store. */
  public long memoryBytes() {
    return lengthBytes() - HEADER_BYTES + (long) count() * Operation.MEMORY_OVERHEAD_BYTES;
  }

  public long epoch() {
    return (long) Operation.LONG.get(bytes, EPOCH_POSITION);
  }

  public long baseOffset() {
    return (long) Operation.LONG.get(bytes, BASE_OFFSET_POSITION);
  }

  public int count() {
    return (int) Operation.INT.get(bytes, COUNT_POSITION);
  }

  /** Returns the offset after the last operation. */
  public long endOffset() {
    return baseOffset() + count();
  }

  public int previousCrc() {
    return (int) Operation.INT.get(bytes, PREVIOUS_CRC_POSITION);
  }

  public long timestampMillis() {
    return (long) Operation.LONG.get(bytes, TIMESTAMP_POSITION);
  }

  public int crc() {
    return (int) Operation.INT.get(bytes, CRC_POSITION);
  }

  @Override
  public String toString() {
    return type()
        + " epoch "
        + epoch()
        + " offsets ["
        + baseOffset()
        + ", "
        + endOffset()
        + ") "
        + lengthBytes()
        + " bytes";
  }
}
