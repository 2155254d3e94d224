package io.cairn.backup.files;

import io.cairn.client.Change;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * A change as a run stores it.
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

  void write(DataOutputStream out) throws IOException {
    out.writeByte(kind.code);
    Envelope.writeBytes(out, key);
    Envelope.writeBytes(out, value);
    out.writeLong(version);
    out.writeLong(expiresMillis);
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
