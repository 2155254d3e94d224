package io.cairn.client;

import java.util.Collection;
import java.util.Map;
import java.util.SequencedMap;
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
    return TextKeys.valueOrNull(transaction.get(RowText.encode("key", key)));
  }

  /** Like {@link #get(String)}, for a tuple. */
  public @Nullable String get(Tuple key) {
    return TextKeys.valueOrNull(transaction.get(key.pack()));
  }

  /**
   * Returns those of the keys that exist with their values, in the order given. It takes one round
   * trip.
   *
   * @param keys at most 1,000 by default
   */
  public SequencedMap<String, String> multiGet(Collection<String> keys) {
    return TextKeys.TEXT.multiGet(keys, transaction::multiGet);
  }

  /** Like {@link #multiGet}, for tuples. */
  public SequencedMap<Tuple, String> multiGetTuples(Collection<Tuple> keys) {
    return TextKeys.TUPLES.multiGet(keys, transaction::multiGet);
  }

  /** Returns true if a key exists. */
  public boolean exists(String key) {
    return transaction.exists(RowText.encode("key", key));
  }

  /** Returns true if a key exists. */
  public boolean exists(Tuple key) {
    return transaction.exists(key.pack());
  }

  /**
   * Returns the entries whose keys start with a prefix, in key order. They are held in memory.
   *
   * @throws InvalidRequestException if a key or value is not text
   */
  public Map<String, String> scan(String prefix) {
    return scan(ScanOptions.in(KeyRange.prefix(prefix)));
  }

  /**
   * Returns the first entries whose keys start with a prefix, in key order. The transaction depends
   * only on the keys up to the last one returned, so a write after that key is no conflict. With
   * fewer entries than the limit, it depends on all keys of the prefix.
   *
   * @param limit at least 1
   */
  public Map<String, String> scan(String prefix, int limit) {
    ScanOptions.requirePositive(limit);
    return scan(ScanOptions.in(KeyRange.prefix(prefix)).limit(limit));
  }

  /**
   * Returns the entries that the options select, in the direction of the scan.
   *
   * @see Transaction#scan(ScanOptions)
   */
  public SequencedMap<String, String> scan(ScanOptions options) {
    return TextKeys.TEXT.collect(transaction.scan(options).entrySet().stream());
  }

  /**
   * Like {@link #scan(ScanOptions)}, for keys that are tuples.
   *
   * @throws IllegalArgumentException if a key is not a tuple
   */
  public SequencedMap<Tuple, String> scanTuples(ScanOptions options) {
    return TextKeys.TUPLES.collect(transaction.scan(options).entrySet().stream());
  }

  /**
   * Sets a key to a value.
   *
   * @param options a time to live, or none
   */
  public void put(String key, String value, WriteOption... options) {
    transaction.put(RowText.encode("key", key), RowText.encode("value", value), options);
  }

  /** Like {@link #put(String, String, WriteOption...)}, for a tuple. */
  public void put(Tuple key, String value, WriteOption... options) {
    transaction.put(key.pack(), RowText.encode("value", value), options);
  }

  /** Deletes a key. */
  public void delete(Tuple key) {
    transaction.delete(key.pack());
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
          "the prefix is empty, which would mean every key: for that, clear KeyRange.all()");
    }
    clear(KeyRange.prefix(prefix));
  }

  /**
   * Deletes all keys of a range, such as that of a {@linkplain Tuple#range tuple}.
   *
   * @throws IllegalArgumentException if an empty prefix or empty bounds would select every key
   */
  public void clear(KeyRange range) {
    transaction.clear(range);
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

  /** Like {@link #increment(String, long, WriteOption...)}, for a tuple. */
  public void increment(Tuple key, long delta, WriteOption... options) {
    transaction.increment(key.pack(), delta, options);
  }

  /**
   * Writes only if the lock is still held at the commit. Otherwise the transaction writes nothing
   * and fails with the reason LOCK_LOST.
   */
  public void guardedBy(Lock lock) {
    transaction.guardedBy(lock);
  }
}
