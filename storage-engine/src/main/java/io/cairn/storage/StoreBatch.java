package io.cairn.storage;

/**
 * Changes that are applied together, in the order in which they were added. Keys and values are
 * slices of arrays; each call copies them.
 */
public interface StoreBatch extends AutoCloseable {

  /**
   * @param version offset of the operation
   * @param expiryMillis see {@link StoredRecord}
   */
  void put(
      byte[] array,
      int keyPosition,
      int keyLength,
      int valuePosition,
      int valueLength,
      long version,
      long modifiedMillis,
      long expiryMillis);

  void delete(byte[] array, int keyPosition, int keyLength);

  /**
   * Deletes every key in [start, end) that was there before this call.
   *
   * @param startLength 0 to start at the first key
   * @param endLength 0 to end after the last key
   */
  void deleteRange(
      byte[] array, int startPosition, int startLength, int endPosition, int endLength);

  /** Puts a {@link SystemEntry}. Scans and range deletes do not see it. */
  void putSystem(byte[] array, int keyPosition, int keyLength, int valuePosition, int valueLength);

  void deleteSystem(byte[] array, int keyPosition, int keyLength);

  /** Replaces the {@link ClockMark}. */
  void clock(long millis, long wallMillis);

  /**
   * Deletes every {@link Deadline} up to and including this time. The keys that expired by then
   * must already be deleted.
   */
  void forgetDeadlines(long untilMillis);

  /** Number of operations since the batch was created or cleared. */
  int count();

  /** Approximate size in memory. */
  long sizeBytes();

  void clear();

  @Override
  void close();
}
