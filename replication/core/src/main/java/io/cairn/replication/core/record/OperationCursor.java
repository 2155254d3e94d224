package io.cairn.replication.core.record;

import java.util.Arrays;

/**
 * Reads the operations of a record one after the other, without making objects. It can be used
 * again for another record, by one thread at a time.
 *
 * <pre>{@code
 * cursor.wrap(record);
 * while (cursor.next()) {
 *   use(cursor.offset(), cursor.kind(), ...);
 * }
 * }</pre>
 */
public final class OperationCursor {
  private static final byte[] NO_RECORD = new byte[0];

  private byte[] bytes = NO_RECORD;
  private long offset;
  private int remaining;
  private int nextPosition;

  private Operation.Kind kind = Operation.Kind.NO_OP;
  private long clientId;
  private long sequence;
  private long expiryMillis;
  private boolean offerable;
  private boolean expired;
  private boolean joined;
  private int operationPosition;
  private int keyPosition;
  private int keyLength;
  private int valuePosition;

  public OperationCursor wrap(LogRecord record) {
    bytes = record.bytes();
    offset = record.baseOffset() - 1;
    remaining = record.count();
    nextPosition = LogRecord.HEADER_BYTES;
    return this;
  }

  /**
   * Lets go of the record. Every shard and every feed keeps a cursor, and a record may have
   * megabytes.
   */
  public void release() {
    bytes = NO_RECORD;
    remaining = 0;
  }

  /** Moves to the next operation. If there is none, releases the record and returns false. */
  public boolean next() {
    if (remaining == 0) {
      release();
      return false;
    }
    remaining--;
    offset++;
    int position = nextPosition;
    kind = Operation.Kind.of(bytes[position]);
    int flags = bytes[position + 1];
    operationPosition = position;
    offerable = (flags & Operation.FLAG_OFFERABLE) != 0;
    expired = (flags & Operation.FLAG_EXPIRED) != 0;
    joined = (flags & Operation.FLAG_JOINED) != 0;
    position += 2;
    if ((flags & Operation.FLAG_WRITE_ID) != 0) {
      clientId = (long) Operation.LONG.get(bytes, position);
      sequence = (long) Operation.LONG.get(bytes, position + 8);
      position += 16;
    } else {
      clientId = Operation.NO_CLIENT;
      sequence = 0;
    }
    if ((flags & Operation.FLAG_EXPIRY) != 0) {
      expiryMillis = (long) Operation.LONG.get(bytes, position);
      position += 8;
    } else {
      expiryMillis = 0;
    }
    keyLength = (int) Operation.INT.get(bytes, position);
    keyPosition = position + 8;
    valuePosition = keyPosition + keyLength;
    nextPosition = valuePosition + (int) Operation.INT.get(bytes, position + 4);
    if (kind == Operation.Kind.IMPORT) {
      valuePosition += Operation.IMPORT_HEAD_BYTES;
    }
    return true;
  }

  /** Checks a record from disk or wire, so that a cursor can read it without further checks. */
  static void checkShape(LogRecord record) {
    byte[] bytes = record.bytes();
    int count = record.count();
    if (count < 1 || record.baseOffset() < 0 || record.epoch() < 0) {
      throw new CorruptRecordException(
          "impossible header: count "
              + count
              + ", base offset "
              + record.baseOffset()
              + ", epoch "
              + record.epoch());
    }
    int position = LogRecord.HEADER_BYTES;
    boolean joined = false;
    for (int i = 0; i < count; i++) {
      int start = position;
      position = checkOperation(bytes, start, i);
      joined = (bytes[start + 1] & Operation.FLAG_JOINED) != 0;
    }
    if (joined) {
      throw new CorruptRecordException("the record ends in the middle of a transaction");
    }
    if (position != bytes.length) {
      throw new CorruptRecordException(
          (bytes.length - position) + " extra bytes after the last of " + count + " operations");
    }
  }

  /**
   * Checks one operation that was stored inside another.
   *
   * @throws CorruptRecordException if the bytes are not exactly one operation
   */
  public static void checkShape(byte[] operation) {
    if (checkOperation(operation, 0, 0) != operation.length) {
      throw new CorruptRecordException("extra bytes after an operation");
    }
  }

  private static int checkOperation(byte[] bytes, int start, int index) {
    int position = start;
    if (bytes.length - position < 2) {
      throw new CorruptRecordException("operation " + index + " is incomplete");
    }
    int kind = bytes[position];
    int flags = bytes[position + 1];
    if (kind < 1 || kind > Operation.Kind.values().length) {
      throw new CorruptRecordException(
          "operation "
              + index
              + " has unknown kind "
              + kind
              + ": a newer version of Cairn may have written it");
    }
    if ((flags & ~Operation.KNOWN_FLAGS) != 0) {
      throw new CorruptRecordException("operation " + index + " has unknown flags " + flags);
    }
    position += 2;
    position += (flags & Operation.FLAG_WRITE_ID) != 0 ? 16 : 0;
    position += (flags & Operation.FLAG_EXPIRY) != 0 ? 8 : 0;
    if (bytes.length - position < 8) {
      throw new CorruptRecordException("operation " + index + " is incomplete");
    }
    int keyLength = (int) Operation.INT.get(bytes, position);
    int valueLength = (int) Operation.INT.get(bytes, position + 4);
    position += 8;
    if (keyLength < 0
        || valueLength < (kind == Operation.Kind.IMPORT.code ? Operation.IMPORT_HEAD_BYTES : 0)
        || (long) keyLength + valueLength > bytes.length - position) {
      throw new CorruptRecordException(
          "operation "
              + index
              + " has impossible lengths: key "
              + keyLength
              + " bytes, value "
              + valueLength
              + " bytes");
    }
    return position + keyLength + valueLength;
  }

  /** Returns the offset of the operation, which is also the version of the key that it writes. */
  public long offset() {
    return offset;
  }

  public Operation.Kind kind() {
    return kind;
  }

  /** True if the operation carries a time on the shard's clock: {@link #expiryMillis}. */
  public boolean hasClock() {
    return kind == Operation.Kind.CLOCK || (kind == Operation.Kind.NO_OP && expiryMillis != 0);
  }

  /** True if the operation changes the shard's internal key space. */
  public boolean isSystem() {
    return kind == Operation.Kind.SYSTEM_PUT || kind == Operation.Kind.SYSTEM_DELETE;
  }

  /** See {@link Operation#markOfferable}. */
  public boolean isOfferable() {
    return offerable;
  }

  /** True for the delete of a key that has expired. */
  public boolean isExpired() {
    return expired;
  }

  /** True if the next operation belongs to the same transaction. */
  public boolean isJoined() {
    return joined;
  }

  /** Returns a copy of the encoded operation. */
  public byte[] operation() {
    return Arrays.copyOfRange(bytes, operationPosition, nextPosition);
  }

  /** Returns the client id, or {@link Operation#NO_CLIENT} if the write has no id. */
  public long clientId() {
    return clientId;
  }

  public long sequence() {
    return sequence;
  }

  /**
   * Returns the expiry time, in milliseconds on the shard's clock; 0 if the key does not expire.
   */
  public long expiryMillis() {
    return expiryMillis;
  }

  /** Returns the version that the key of an IMPORT keeps. */
  public long importedVersion() {
    return (long) Operation.LONG.get(bytes, keyPosition + keyLength);
  }

  /** Returns when the key of an IMPORT was written, in milliseconds since 1970. */
  public long importedMillis() {
    return (long) Operation.LONG.get(bytes, keyPosition + keyLength + Long.BYTES);
  }

  /** Returns the bytes of the record. The key and the value are slices of them. */
  public byte[] array() {
    return bytes;
  }

  /** Returns the key, or the start of a range, without copying it. */
  public Key key() {
    return new Key(bytes, keyPosition, keyLength);
  }

  /** Returns the value, or the end of a range, without copying it. */
  public Key value() {
    return new Key(bytes, valuePosition, valueLength());
  }

  public int keyPosition() {
    return keyPosition;
  }

  public int keyLength() {
    return keyLength;
  }

  public int valuePosition() {
    return valuePosition;
  }

  public int valueLength() {
    return nextPosition - valuePosition;
  }
}
