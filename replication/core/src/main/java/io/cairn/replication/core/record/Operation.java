package io.cairn.replication.core.record;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.List;
import java.util.NavigableMap;

/**
 * Encodes an operation, the effect of one request. Its conditions have already been evaluated: a
 * conditional put, for example, becomes a put or nothing.
 *
 * <p>The node that gets the request encodes the operation once. From there on its bytes are copied,
 * into the log record too.
 *
 * <pre>
 *   u8  kind                    1 PUT, 2 DELETE, 3 DELETE_RANGE, 4 NO_OP, 5 CLOCK,
 *                               6 SYSTEM_PUT, 7 SYSTEM_DELETE, 8 KEEP_RANGE, 9 IMPORT
 *   u8  flags                   bit 0: write id present, bit 1: expiry present, bit 2: offerable,
 *                               bit 3: a DELETE of a key that has expired,
 *                               bit 4: the next operation belongs to the same transaction,
 *                               bits 5 and 6: see {@link Reads}, from feature level 4
 *   i64 client id, i64 sequence only with bit 0
 *   i64 expiry                  only with bit 1: milliseconds on the shard's clock. In a CLOCK, and
 *                               in the NO_OP that begins an epoch: the time
 *   i32 key length, i32 value length
 *   key                         DELETE_RANGE, KEEP_RANGE: first key of the range; empty: from the
 *                               first
 *   value                       the same: end of the range, exclusive; empty: to the last
 *                               IMPORT: i64 version, i64 time of the write, then the value
 * </pre>
 *
 * All numbers are little-endian.
 */
public final class Operation {
  static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

  static final int FLAG_WRITE_ID = 1;
  static final int FLAG_EXPIRY = 2;
  static final int FLAG_OFFERABLE = 4;
  static final int FLAG_EXPIRED = 8;
  static final int FLAG_JOINED = 16;
  static final int FLAG_READS_OWN = 32;
  static final int FLAG_READS_OTHER = 64;
  static final int KNOWN_FLAGS =
      FLAG_WRITE_ID
          | FLAG_EXPIRY
          | FLAG_OFFERABLE
          | FLAG_EXPIRED
          | FLAG_JOINED
          | FLAG_READS_OWN
          | FLAG_READS_OTHER;

  /** The bytes before the value of an IMPORT. */
  static final int IMPORT_HEAD_BYTES = 2 * Long.BYTES;

  /** The client id of a write that has no id. A retry of such a write cannot be recognised. */
  public static final long NO_CLIENT = 0;

  /** The kinds of operations. */
  public enum Kind {
    PUT(1),
    DELETE(2),
    DELETE_RANGE(3),
    /**
     * Changes nothing. It begins an epoch, fills an offset, or is a {@link Operation#note}. With a
     * write id it says that this write never happens, because its condition was not met.
     */
    NO_OP(4),
    /**
     * Changes no key. Records a time on the {@linkplain
     * io.cairn.replication.core.replica.ShardClock shard's clock}. Every key that was due by that
     * time has expired.
     */
    CLOCK(5),
    /**
     * Puts an entry into the shard's own space, an internal key space that clients never see:
     * {@link io.cairn.replication.core.transaction.OpenTransactions}.
     */
    SYSTEM_PUT(6),
    SYSTEM_DELETE(7),
    /**
     * Sets the key range of the shard. Keys outside the range now belong to another shard, and are
     * dropped. Change feeds do not report this as a change.
     */
    KEEP_RANGE(8),
    /**
     * Puts a key of an adjacent shard that is being merged into this one, keeping the key's version
     * and modification time. Only the store gets the key. Nobody reads it until a {@link
     * #KEEP_RANGE} includes it.
     */
    IMPORT(9);

    private static final Kind[] BY_CODE = {
      null, PUT, DELETE, DELETE_RANGE, NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT
    };

    final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    static Kind of(int code) {
      if (code < 1 || code >= BY_CODE.length) {
        throw new IllegalArgumentException("unknown operation kind " + code);
      }
      return BY_CODE[code];
    }
  }

  /**
   * The keys that a transaction has read. Its first operation states them, because they decide
   * whether the transaction may be written again after it was cut off from a log.
   */
  public enum Reads {
    /** Each operation depends on no key but its own. */
    SAME_KEY(0),
    /** The operations depend on the keys that the transaction writes, and on no others. */
    WRITTEN_KEYS(FLAG_READS_OWN),
    /** The transaction has read keys that the log does not name. */
    OTHER_KEYS(FLAG_READS_OTHER);

    private final int flag;

    Reads(int flag) {
      this.flag = flag;
    }

    public static Reads of(byte[] first) {
      if ((first[1] & FLAG_READS_OTHER) != 0) {
        return OTHER_KEYS;
      }
      return (first[1] & FLAG_READS_OWN) != 0 ? WRITTEN_KEYS : SAME_KEY;
    }

    public void mark(byte[] first) {
      first[1] = (byte) ((first[1] & ~(FLAG_READS_OWN | FLAG_READS_OTHER)) | flag);
    }
  }

  /** Bytes that can be copied from a network buffer, without an intermediate array. */
  public interface ByteSource {
    int length();

    void copyTo(byte[] target, int position);

    static ByteSource of(byte[] bytes) {
      return Key.of(bytes);
    }
  }

  private Operation() {}

  public static byte[] put(ByteSource key, ByteSource value, long clientId, long sequence) {
    return encode(Kind.PUT, key, value, 0, clientId, sequence);
  }

  /**
   * A put of a key that expires.
   *
   * @param expiry the expiry time, in milliseconds on the shard's clock; 0 for never; or the result
   *     of {@link #expiresAfter}
   */
  public static byte[] put(
      ByteSource key, ByteSource value, long expiry, long clientId, long sequence) {
    return encode(Kind.PUT, key, value, expiry, clientId, sequence);
  }

  /**
   * Returns the expiry of a put that has a time to live; 0 means for ever. Only the leader may read
   * the shard's clock, so the put carries the negated time to live until the leader replaces it
   * with an expiry time.
   */
  public static long expiresAfter(long ttlMillis) {
    return -ttlMillis;
  }

  public static byte[] delete(ByteSource key, long clientId, long sequence) {
    return encode(Kind.DELETE, key, Key.EMPTY, 0, clientId, sequence);
  }

  /** Deletes a key because it has expired. */
  public static byte[] expire(Key key) {
    byte[] operation = delete(key, NO_CLIENT, 0);
    operation[1] |= FLAG_EXPIRED;
    return operation;
  }

  /** See {@link Kind#CLOCK}. */
  public static byte[] clock(long millis) {
    return encode(Kind.CLOCK, Key.EMPTY, Key.EMPTY, millis, NO_CLIENT, 0);
  }

  /**
   * @param start the first key of the range; empty for no lower bound
   * @param end the end of the range, exclusive; empty for no upper bound
   */
  public static byte[] deleteRange(ByteSource start, ByteSource end, long clientId, long sequence) {
    return encode(Kind.DELETE_RANGE, start, end, 0, clientId, sequence);
  }

  /** See {@link Kind#KEEP_RANGE}. */
  public static byte[] keepRange(Key start, Key end) {
    return encode(Kind.KEEP_RANGE, start, end, 0, NO_CLIENT, 0);
  }

  /**
   * See {@link Kind#IMPORT}.
   *
   * @param modifiedMillis when the key was written, in milliseconds since 1970
   * @param ttlMillis how long the key has left; 0 if it does not expire
   */
  public static byte[] imported(
      byte[] key, byte[] value, long version, long modifiedMillis, long ttlMillis) {
    byte[] whole = new byte[IMPORT_HEAD_BYTES + value.length];
    LONG.set(whole, 0, version);
    LONG.set(whole, Long.BYTES, modifiedMillis);
    System.arraycopy(value, 0, whole, IMPORT_HEAD_BYTES, value.length);
    return encode(Kind.IMPORT, ByteSource.of(key), ByteSource.of(whole), -ttlMillis, NO_CLIENT, 0);
  }

  public static byte[] noOp() {
    return noOp(NO_CLIENT, 0);
  }

  /**
   * The first operation of an epoch. It changes nothing.
   *
   * @param clockMillis when the epoch began, on the shard's clock
   */
  public static byte[] epochStart(long clockMillis) {
    return encode(Kind.NO_OP, Key.EMPTY, Key.EMPTY, clockMillis, NO_CLIENT, 0);
  }

  /** Records that a write never happens, because its condition was not met. */
  public static byte[] noOp(long clientId, long sequence) {
    return encode(Kind.NO_OP, Key.EMPTY, Key.EMPTY, 0, clientId, sequence);
  }

  /**
   * Returns a NO_OP that annotates the next operation, for example with its origin. That operation
   * must follow in the same record.
   */
  public static byte[] note(byte[] value) {
    byte[] operation = encode(Kind.NO_OP, Key.EMPTY, ByteSource.of(value), 0, NO_CLIENT, 0);
    operation[1] |= FLAG_JOINED;
    return operation;
  }

  /** See {@link Kind#SYSTEM_PUT}. */
  public static byte[] systemPut(ByteSource entry, ByteSource value, long clientId, long sequence) {
    return encode(Kind.SYSTEM_PUT, entry, value, 0, clientId, sequence);
  }

  public static byte[] systemDelete(ByteSource entry, long clientId, long sequence) {
    return encode(Kind.SYSTEM_DELETE, entry, Key.EMPTY, 0, clientId, sequence);
  }

  /** True if an encoded operation changes the shard's internal key space. */
  public static boolean isSystem(byte[] operation) {
    return isSystemPut(operation) || isSystemDelete(operation);
  }

  /** True for {@link #expire} and {@link #clock}, which a leader writes by itself. */
  public static boolean isOfExpiry(byte[] operation) {
    return operation[0] == Kind.CLOCK.code
        || (operation[0] == Kind.DELETE.code && (operation[1] & FLAG_EXPIRED) != 0);
  }

  public static boolean isSystemPut(byte[] operation) {
    return operation[0] == Kind.SYSTEM_PUT.code;
  }

  public static boolean isSystemDelete(byte[] operation) {
    return operation[0] == Kind.SYSTEM_DELETE.code;
  }

  /** True if an encoded operation is a put or delete of one key. */
  public static boolean changesOneKey(byte[] operation) {
    return operation[0] == Kind.PUT.code || operation[0] == Kind.DELETE.code;
  }

  /** True if an encoded operation puts or imports a key that expires. */
  public static boolean isExpiring(byte[] operation) {
    return (operation[1] & FLAG_EXPIRY) != 0
        && (operation[0] == Kind.PUT.code || operation[0] == Kind.IMPORT.code);
  }

  /** Returns 0 if the key does not expire. */
  public static long expiry(byte[] operation) {
    return (operation[1] & FLAG_EXPIRY) != 0
        ? (long) LONG.get(operation, expiryPosition(operation))
        : 0;
  }

  /** Sets when the key of an expiring put expires, in milliseconds on the shard's clock. */
  public static void setExpiry(byte[] operation, long millis) {
    LONG.set(operation, expiryPosition(operation), millis);
  }

  private static int expiryPosition(byte[] operation) {
    return 2 + ((operation[1] & FLAG_WRITE_ID) != 0 ? 16 : 0);
  }

  /**
   * Marks an encoded operation as offerable. If a failover truncates it from a log, the replica may
   * offer it to the new leader, which writes it again, unless something newer has changed its key.
   *
   * <p>Only for EVENTUAL writes without a condition. For any other write, another leader may have
   * told the client that it was not applied.
   */
  public static void markOfferable(byte[] operation) {
    operation[1] |= FLAG_OFFERABLE;
  }

  public static boolean isOfferable(byte[] operation) {
    return (operation[1] & FLAG_OFFERABLE) != 0;
  }

  /**
   * Marks encoded operations as one transaction. They follow each other in one record, so that a
   * log has all of them or none.
   */
  public static void join(List<byte[]> transaction) {
    for (int i = 0; i < transaction.size() - 1; i++) {
      transaction.get(i)[1] |= FLAG_JOINED;
    }
    if (!transaction.isEmpty()) {
      transaction.getLast()[1] &= ~FLAG_JOINED;
    }
  }

  /** True if the next operation belongs to the same transaction. */
  public static boolean isJoined(byte[] operation) {
    return (operation[1] & FLAG_JOINED) != 0;
  }

  /** Returns the key of an encoded operation, or the first one of its range. */
  public static Key key(byte[] operation) {
    int position = lengthsPosition(operation);
    return new Key(operation, position + 8, (int) INT.get(operation, position));
  }

  /** Returns the value of an encoded put, or the end of the range of a range delete. */
  public static Key value(byte[] operation) {
    int position = lengthsPosition(operation);
    int keyLength = (int) INT.get(operation, position);
    return new Key(operation, position + 8 + keyLength, (int) INT.get(operation, position + 4));
  }

  /** True if an encoded operation is a range delete whose range contains the key. */
  public static boolean deletesRangeWith(byte[] operation, Key key) {
    if (!isRangeDelete(operation)) {
      return false;
    }
    Key end = value(operation);
    return key(operation).compareTo(key) <= 0 && (end.length() == 0 || key.compareTo(end) < 0);
  }

  /** Returns the keys that a range delete deletes. */
  public static KeySelection.Range range(byte[] operation) {
    return new KeySelection.Range(key(operation), value(operation));
  }

  private static int lengthsPosition(byte[] operation) {
    return expiryPosition(operation) + ((operation[1] & FLAG_EXPIRY) != 0 ? 8 : 0);
  }

  public static long clientId(byte[] operation) {
    return (operation[1] & FLAG_WRITE_ID) != 0 ? (long) LONG.get(operation, 2) : NO_CLIENT;
  }

  public static long sequence(byte[] operation) {
    return (operation[1] & FLAG_WRITE_ID) != 0 ? (long) LONG.get(operation, 10) : 0;
  }

  /** Removes from the map the keys that an encoded operation changes. */
  public static void removeChanged(NavigableMap<Key, ?> keys, byte[] operation) {
    removeChanged(keys, Kind.of(operation[0]), key(operation), value(operation));
  }

  /** Removes from the map the keys that the cursor's operation changes. */
  public static void removeChanged(NavigableMap<Key, ?> keys, OperationCursor cursor) {
    removeChanged(keys, cursor.kind(), cursor.key(), cursor.value());
  }

  private static void removeChanged(NavigableMap<Key, ?> keys, Kind kind, Key key, Key end) {
    switch (kind) {
      case PUT, DELETE -> keys.remove(key);
      case DELETE_RANGE -> {
        NavigableMap<Key, ?> from = keys.tailMap(key, true);
        (end.length() == 0 ? from : from.headMap(end, false)).clear();
      }
      case NO_OP, CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT -> {}
    }
  }

  public static boolean isDelete(byte[] operation) {
    return operation[0] == Kind.DELETE.code || isRangeDelete(operation);
  }

  public static boolean isRangeDelete(byte[] operation) {
    return operation[0] == Kind.DELETE_RANGE.code;
  }

  /** The most bytes that an operation adds to a record besides its key and value. */
  public static final int MAX_OVERHEAD_BYTES = 2 + 16 + 8 + 8;

  /** The approximate memory that an operation takes in addition to its encoded bytes. */
  static final int MEMORY_OVERHEAD_BYTES = 128;

  /** Returns about how much memory an encoded operation takes until it is in the store. */
  public static long memoryBytes(byte[] operation) {
    return (long) operation.length + MEMORY_OVERHEAD_BYTES;
  }

  /** Returns the memory size of an {@link #expire} operation for this key. */
  public static long expireBytes(Key key) {
    return 10L + key.length() + MEMORY_OVERHEAD_BYTES;
  }

  private static byte[] encode(
      Kind kind, ByteSource key, ByteSource value, long expiry, long clientId, long sequence) {
    boolean identified = clientId != NO_CLIENT;
    int head = 2 + (identified ? 16 : 0) + (expiry != 0 ? 8 : 0) + 8;
    int keyLength = key.length();
    int valueLength = value.length();
    byte[] bytes = new byte[Math.addExact(head, Math.addExact(keyLength, valueLength))];
    bytes[0] = kind.code;
    bytes[1] = (byte) ((identified ? FLAG_WRITE_ID : 0) | (expiry != 0 ? FLAG_EXPIRY : 0));
    int position = 2;
    if (identified) {
      LONG.set(bytes, position, clientId);
      LONG.set(bytes, position + 8, sequence);
      position += 16;
    }
    if (expiry != 0) {
      LONG.set(bytes, position, expiry);
      position += 8;
    }
    INT.set(bytes, position, keyLength);
    INT.set(bytes, position + 4, valueLength);
    key.copyTo(bytes, head);
    value.copyTo(bytes, head + keyLength);
    return bytes;
  }
}
