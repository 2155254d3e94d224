package io.cairn.storage;

/**
 * The record under a key.
 *
 * @param value must not be modified
 * @param version offset of the operation that wrote it
 * @param modifiedMillis milliseconds since 1970 on the clock of the leader that ordered it
 * @param expiryMillis when the key expires; 0 for never. The store only keeps this time: it never
 *     compares it with a clock, and never deletes an expired key by itself.
 */
public record StoredRecord(byte[] value, long version, long modifiedMillis, long expiryMillis) {

  private static final StoredRecord NOT_CACHED = new StoredRecord(new byte[0], -1, 0, 0);

  /** The result of {@link KeyValueStore#getCached} when the answer would need a disk read. */
  public static StoredRecord notCached() {
    return NOT_CACHED;
  }

  /** True if this is the result {@link #notCached}, which is not a record of the store. */
  @SuppressWarnings("ReferenceEquality") // an equal record may be a real one
  public boolean isNotCached() {
    return this == NOT_CACHED;
  }
}
