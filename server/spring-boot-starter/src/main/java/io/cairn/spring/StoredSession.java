package io.cairn.spring;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import io.cairn.client.Codec;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The value of a session's key. Attributes stay encoded, so that an instance preserves those that
 * it cannot read.
 *
 * @param id is here only because a lookup by user must return it
 * @param maxInactive negative if the session never expires
 * @param user the principal name under which the session is indexed
 */
record StoredSession(
    String id,
    Instant created,
    Instant lastAccessed,
    Duration maxInactive,
    @Nullable String user,
    Map<String, byte[]> attributes) {

  private static final byte FORMAT = 1;

  /** A longer timeout means no expiry, because nodes refuse a TTL of more than ten years. */
  private static final Duration LONGEST_TIMEOUT = Duration.ofDays(3000);

  StoredSession withUser(@Nullable String newUser) {
    return new StoredSession(id, created, lastAccessed, maxInactive, newUser, attributes);
  }

  /** Returns null if the session is permanent. */
  @Nullable Instant expiryOrNull() {
    return maxInactive.isNegative() || maxInactive.compareTo(LONGEST_TIMEOUT) > 0
        ? null
        : lastAccessed.plus(maxInactive);
  }

  /**
   * Returns the expiry of the index entry, which is at most an eighth of the timeout after the
   * session's. It advances in steps, so that most requests write only one key, in one shard.
   */
  @Nullable Instant indexExpiryOrNull() {
    Instant expiry = expiryOrNull();
    if (expiry == null) {
      return null;
    }
    long stepMillis = Math.max(1, maxInactive.toMillis() / 16);
    return Instant.ofEpochMilli((expiry.toEpochMilli() / stepMillis + 2) * stepMillis);
  }

  boolean isExpired() {
    Instant expiry = expiryOrNull();
    return expiry != null && !expiry.isAfter(Instant.now());
  }

  byte[] encode() {
    ByteArrayDataOutput out = ByteStreams.newDataOutput();
    out.writeByte(FORMAT);
    out.writeLong(created.toEpochMilli());
    out.writeLong(lastAccessed.toEpochMilli());
    out.writeLong(maxInactive.getSeconds());
    out.writeInt(maxInactive.getNano());
    out.writeBoolean(user != null);
    if (user != null) {
      write(out, Codec.TEXT.encode(user));
    }
    out.writeInt(attributes.size());
    attributes.forEach((name, value) -> {
      write(out, Codec.TEXT.encode(name));
      write(out, value);
    });
    write(out, inverted(Codec.TEXT.encode(id)));
    return out.toByteArray();
  }

  /**
   * The id comes last, where lists of values cut it off, and is inverted, so that no dump shows it
   * as text. This keeps it off screens, and is no encryption.
   */
  private static byte[] inverted(byte[] id) {
    for (int i = 0; i < id.length; i++) {
      id[i] = (byte) ~id[i];
    }
    return id;
  }

  private static void write(ByteArrayDataOutput out, byte[] bytes) {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  static StoredSession decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      if (in.get() != FORMAT) {
        throw new IllegalStateException("A stored session has an unknown format.");
      }
      Instant created = Instant.ofEpochMilli(in.getLong());
      Instant lastAccessed = Instant.ofEpochMilli(in.getLong());
      Duration maxInactive = Duration.ofSeconds(in.getLong(), in.getInt());
      String user = in.get() == 0 ? null : Codec.TEXT.decode(read(in));
      Map<String, byte[]> attributes = new HashMap<>();
      for (int left = in.getInt(); left > 0; left--) {
        attributes.put(Codec.TEXT.decode(read(in)), read(in));
      }
      String id = Codec.TEXT.decode(inverted(read(in)));
      return new StoredSession(id, created, lastAccessed, maxInactive, user, attributes);
    } catch (BufferUnderflowException cutOff) {
      throw new IllegalStateException("A stored session is incomplete.", cutOff);
    }
  }

  private static byte[] read(ByteBuffer in) {
    int length = in.getInt();
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }
}
