package io.cairn.backup.files;

import io.cairn.client.Change;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A change in the form in which a backup stores it.
 *
 * @param key for a range delete its first key
 * @param value for a range delete its end, empty for none; empty for a delete
 * @param expiresMillis since 1970, on the clock of the machine that made the backup; 0 for never
 */
public record StoredChange(Kind kind, byte[] key, byte[] value, long version, long expiresMillis) {

  /** The kinds of changes. */
  public enum Kind {
    PUT('P'),
    DELETE('D'),
    RANGE_DELETE('R');

    private static final Kind[] ALL = values();

    /** Stands for the kind in files. */
    final char code;

    Kind(char code) {
      this.code = code;
    }

    static Kind of(int code) throws IOException {
      for (Kind kind : ALL) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IOException("a change of kind " + code);
    }
  }

  private static final byte[] NOTHING = new byte[0];

  public static StoredChange entry(byte[] key, byte[] value, long version, long expiresMillis) {
    return new StoredChange(Kind.PUT, key, value, version, expiresMillis);
  }

  /**
   * @param arrivalMillis when the change came from the feed
   */
  public static StoredChange of(Change change, long arrivalMillis) {
    byte[] value = change.value();
    if (value != null) {
      long expiresMillis = change.ttlMillis() == 0 ? 0 : arrivalMillis + change.ttlMillis();
      return entry(change.key(), value, change.version(), expiresMillis);
    }
    return change.type() == Change.Type.RANGE_DELETE
        ? new StoredChange(Kind.RANGE_DELETE, change.key(), change.end(), change.version(), 0)
        : new StoredChange(Kind.DELETE, change.key(), NOTHING, change.version(), 0);
  }

  public long bytes() {
    return key.length + (long) value.length;
  }

  /** True if this changes a key of the range. */
  public boolean concerns(Range keys) {
    return kind == Kind.RANGE_DELETE
        ? keys.overlaps(new Range(Key.of(key), Key.of(value)))
        : keys.contains(Key.of(key));
  }

  int encodedBytes() {
    return 1 + 2 * Integer.BYTES + 2 * Long.BYTES + key.length + value.length;
  }

  void write(ByteBuffer out) {
    out.put((byte) kind.code).putInt(key.length).put(key).putInt(value.length).put(value);
    out.putLong(version).putLong(expiresMillis);
  }

  /** Moves past an encoded change, and returns its key without a copy. */
  static Key skip(ByteBuffer in) {
    int keyPosition = in.position() + 1 + Integer.BYTES;
    int keyLength = in.getInt(keyPosition - Integer.BYTES);
    int valueLength = in.position(keyPosition + keyLength).getInt();
    in.position(in.position() + valueLength + 2 * Long.BYTES);
    return new Key(in.array(), in.arrayOffset() + keyPosition, keyLength);
  }

  static StoredChange read(DataInputStream in) throws IOException {
    return new StoredChange(
        Kind.of(in.readByte()),
        Envelope.readBytes(in),
        Envelope.readBytes(in),
        in.readLong(),
        in.readLong());
  }
}
