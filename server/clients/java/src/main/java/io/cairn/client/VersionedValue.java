package io.cairn.client;

import java.util.Arrays;

/**
 * A value with its version and time.
 *
 * @param value the bytes; not copied, so do not change them
 * @param version offset of the write in the log of the key's shard; grows with each write of the
 *     key
 * @param modifiedMillis time of the write in milliseconds since 1970, by the leader's clock
 * @param ttlMillis approximate time left until the key expires; 0 for never. Ignored by {@link
 *     #equals}.
 */
public record VersionedValue(byte[] value, long version, long modifiedMillis, long ttlMillis) {

  /** A value that never expires. */
  public VersionedValue(byte[] value, long version, long modifiedMillis) {
    this(value, version, modifiedMillis, 0);
  }

  /**
   * Returns the value as text.
   *
   * @throws InvalidRequestException if the value is not UTF-8
   */
  public String text() {
    return RowText.decode("value", value);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof VersionedValue that
        && version == that.version
        && modifiedMillis == that.modifiedMillis
        && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(value) + Long.hashCode(version);
  }

  @Override
  public String toString() {
    return "VersionedValue[" + value.length + " bytes, version " + version + "]";
  }
}
