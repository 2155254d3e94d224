package io.cairn.client;

import com.google.protobuf.ByteString;

/**
 * A condition that must hold for a key when a write is applied. The leader of the key's shard
 * decides, at the write's place in the order of all writes.
 */
public final class Condition {

  private final io.cairn.v1.Condition wire;

  private Condition(io.cairn.v1.Condition.Builder wire) {
    this.wire = wire.build();
  }

  /** The key does not exist. */
  public static Condition absent() {
    return new Condition(io.cairn.v1.Condition.newBuilder().setAbsent(true));
  }

  /** The key exists. */
  public static Condition present() {
    return new Condition(io.cairn.v1.Condition.newBuilder().setPresent(true));
  }

  /** The key exists and has this value. */
  public static Condition value(byte[] value) {
    return new Condition(io.cairn.v1.Condition.newBuilder().setValue(ByteString.copyFrom(value)));
  }

  /**
   * The key exists and nobody has written it since it had this version.
   *
   * @param version at least 1, from the answer to a STRONG read or write. A version from an
   *     EVENTUAL answer may be reused for another write after a failover.
   */
  public static Condition version(long version) {
    return new Condition(io.cairn.v1.Condition.newBuilder().setVersion(version));
  }

  io.cairn.v1.Condition toWire() {
    return wire;
  }

  @Override
  public String toString() {
    return switch (wire.getIsCase()) {
      case ABSENT -> "the key is absent";
      case PRESENT -> "the key is present";
      case VALUE -> "the key has a value of " + wire.getValue().size() + " bytes";
      case VERSION -> "the key has version " + wire.getVersion();
      case IS_NOT_SET -> "none";
    };
  }
}
