package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.api.Printable;
import io.cairn.v1.ChangeType;
import io.cairn.v1.Value;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A committed change of one key, or of a range of keys. Do not change its arrays. */
public final class Change {

  /** The types of changes. */
  public enum Type {
    /** The key was set. */
    PUT(ChangeType.CHANGE_TYPE_PUT),
    /** The key was deleted. It may not have existed. */
    DELETE(ChangeType.CHANGE_TYPE_DELETE),
    /** The key's time to live has passed, and it is gone. */
    EXPIRED(ChangeType.CHANGE_TYPE_EXPIRED),
    /**
     * Keys were deleted by a clear. Each shard reports its own part, so a clear of everything gives
     * as many changes as the cluster has shards.
     */
    RANGE_DELETE(ChangeType.CHANGE_TYPE_RANGE_DELETE),
    /**
     * Not a change, but an existing key, sent first because of {@link WatchOptions#snapshotFirst}.
     */
    ENTRY(ChangeType.CHANGE_TYPE_ENTRY);

    private final ChangeType wire;

    Type(ChangeType wire) {
      this.wire = wire;
    }

    ChangeType toWire() {
      return wire;
    }

    /** Returns null for a type that was added in a newer Cairn version. */
    static @Nullable Type ofOrNull(ChangeType wire) {
      for (Type type : values()) {
        if (type.wire == wire) {
          return type;
        }
      }
      return null;
    }
  }

  private final Type type;
  private final byte[] key;
  private final byte[] end;
  private final Value value;

  Change(Type type, io.cairn.v1.Change change) {
    this.type = type;
    this.key = change.getKey().toByteArray();
    this.end = change.getEnd().toByteArray();
    this.value = change.getValue();
  }

  public Type type() {
    return type;
  }

  /**
   * Returns the key; for a {@link Type#RANGE_DELETE} the start of the range, which may be empty.
   */
  public byte[] key() {
    return key;
  }

  /** Returns the exclusive end of a {@link Type#RANGE_DELETE}; empty for no upper bound. */
  public byte[] end() {
    return end;
  }

  /**
   * Returns the new value, or null if the key is gone. Empty if the watch asked only for keys.
   *
   * @see #isGone
   */
  public byte @Nullable [] value() {
    return isGone() ? null : value.getData().toByteArray();
  }

  /** True if the change deleted its key or range. */
  public boolean isGone() {
    return type != Type.PUT && type != Type.ENTRY;
  }

  /** Returns the offset of the change in its shard's log, which is also the key's version. */
  public long version() {
    return value.getVersion();
  }

  /** Returns the time of the change in milliseconds since 1970, by the leader's clock. */
  public long modifiedMillis() {
    return value.getModifiedMillis();
  }

  /** Returns the time that the value had left when it was sent; 0 if it never expires. */
  public long ttlMillis() {
    return value.getTtlMillis();
  }

  /** True if the change sets or deletes this key. */
  public boolean concerns(byte[] other) {
    if (type != Type.RANGE_DELETE) {
      return Arrays.equals(key, other);
    }
    return Arrays.compareUnsigned(key, other) <= 0
        && (end.length == 0 || Arrays.compareUnsigned(other, end) < 0);
  }

  @Override
  public String toString() {
    return type
        + " "
        + Printable.line(ByteString.copyFrom(key).toStringUtf8())
        + (isGone() ? "" : " (" + value.getData().size() + " bytes)")
        + ", version "
        + version();
  }
}
