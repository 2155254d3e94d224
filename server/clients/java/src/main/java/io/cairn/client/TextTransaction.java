package io.cairn.client;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that {@link DistributedKVStore#transact} passes to its function. Reads see the
 * store and the transaction's own writes. Its writes happen together when the function has
 * returned.
 *
 * <p>Thread-safe, so the function may read in parallel. It must wait for its threads, because the
 * transaction ends when the function returns.
 */
public final class TextTransaction {
  private final Transaction transaction;

  TextTransaction(Transaction transaction) {
    this.transaction = transaction;
  }

  /**
   * Returns the value of a key, or null if the key does not exist.
   *
   * @throws InvalidRequestException if the value is not text
   */
  public @Nullable String get(String key) {
    byte[] value = transaction.get(RowText.encode("key", key));
    return value == null ? null : RowText.decode("value", value);
  }

  /** Returns true if a key exists. */
  public boolean exists(String key) {
    return transaction.exists(RowText.encode("key", key));
  }

  /**
   * Returns the entries whose keys start with a prefix, in key order. They are held in memory.
   *
   * @throws InvalidRequestException if a key or value is not text
   */
  public Map<String, String> scan(String prefix) {
    return scan(prefix, Integer.MAX_VALUE);
  }

  /**
   * Returns the first entries whose keys start with a prefix, in key order. The transaction depends
   * only on the keys up to the last one returned, so a write after that key is no conflict. With
   * fewer entries than the limit, it depends on all keys of the prefix.
   *
   * @param limit at least 1
   */
  public Map<String, String> scan(String prefix, int limit) {
    Map<String, String> entries = new LinkedHashMap<>();
    transaction
        .scan(KeyRange.prefix(RowText.encode("prefix", prefix)), limit)
        .forEach((key, value) ->
            entries.put(RowText.decode("key", key), RowText.decode("value", value)));
    return entries;
  }

  /**
   * Sets a key to a value.
   *
   * @param options a time to live, or none
   */
  public void put(String key, String value, WriteOption... options) {
    transaction.put(RowText.encode("key", key), RowText.encode("value", value), options);
  }

  /** Deletes a key. */
  public void delete(String key) {
    transaction.delete(RowText.encode("key", key));
  }

  /**
   * Deletes all keys that start with a prefix.
   *
   * @throws IllegalArgumentException if the prefix is empty
   */
  public void clear(String prefix) {
    if (prefix.isEmpty()) {
      throw new IllegalArgumentException(
          "the prefix is empty, which would mean every key: for that, clear KeyRange.all() in a"
              + " transaction of CairnClient");
    }
    transaction.clear(KeyRange.prefix(RowText.encode("prefix", prefix)));
  }

  /**
   * Adds to a number, as {@link DistributedKVStore#increment} does. This is not a read, so a
   * concurrent increment does not make the function run again.
   *
   * @param options a time to live applies only if the key does not exist yet
   */
  public void increment(String key, long delta, WriteOption... options) {
    transaction.increment(RowText.encode("key", key), delta, options);
  }

  /**
   * Writes only if the lock is still held at the commit. Otherwise the transaction writes nothing
   * and fails with the reason LOCK_LOST.
   */
  public void guardedBy(Lock lock) {
    transaction.guardedBy(lock);
  }
}
