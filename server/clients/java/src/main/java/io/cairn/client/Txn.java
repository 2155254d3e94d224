package io.cairn.client;

import com.google.protobuf.ByteString;
import io.cairn.client.internal.Write;
import io.cairn.v1.TxnCheck;
import io.cairn.v1.TxnIncrement;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnWrite;

/**
 * A transaction in one request: checks, writes that happen together if all checks hold, and gets
 * that all read at the same point in time. Without checks it is an atomic batch.
 *
 * <pre>{@code
 * TxnResult result =
 *     client.txn(new Txn().ifAbsent(order).ifVersion(stock, 7).put(order, item).increment(sold, 1));
 * }</pre>
 *
 * <p>If the writes depend on logic that these checks cannot express, use {@link
 * CairnClient#transact}. Each key can be written once. The order of the method calls only decides
 * the order of the results, but {@link #clear} comes before all other writes.
 *
 * <p>Not thread-safe. An instance can be sent more than once.
 */
public final class Txn {

  private final TxnRequest.Builder request = TxnRequest.newBuilder();
  private int longestKey;
  private boolean hasEmptyKey;
  private int longestValue;

  /** Writes only if this holds for the key. */
  public Txn check(byte[] key, Condition condition) {
    request.addChecks(TxnCheck.newBuilder().setKey(key(key)).setCondition(condition.toWire()));
    return this;
  }

  /** Writes only if the key does not exist. */
  public Txn ifAbsent(byte[] key) {
    return check(key, Condition.absent());
  }

  /** Writes only if the key does not exist. */
  public Txn ifAbsent(String key) {
    return ifAbsent(RowText.encode("key", key));
  }

  /** Writes only if the key exists. */
  public Txn ifPresent(byte[] key) {
    return check(key, Condition.present());
  }

  /** Writes only if the key exists. */
  public Txn ifPresent(String key) {
    return ifPresent(RowText.encode("key", key));
  }

  /** Writes only if the key has this value. */
  public Txn ifValue(byte[] key, byte[] value) {
    return check(key, Condition.value(value));
  }

  /** Writes only if the key has this value. */
  public Txn ifValue(String key, String value) {
    return ifValue(RowText.encode("key", key), RowText.encode("value", value));
  }

  /**
   * Writes only if nobody has written the key since it had this version.
   *
   * @param version as for {@link Condition#version}
   */
  public Txn ifVersion(byte[] key, long version) {
    return check(key, Condition.version(version));
  }

  /**
   * Writes only if nobody has written the key since it had this version.
   *
   * @param version as for {@link Condition#version}
   */
  public Txn ifVersion(String key, long version) {
    return ifVersion(RowText.encode("key", key), version);
  }

  /**
   * Writes only if the lock is still held. So a program that was paused and has lost the lock
   * writes nothing, even if it has not noticed the loss.
   */
  public Txn guardedBy(Lock lock) {
    return ifValue(lock.key(), lock.owner());
  }

  /**
   * Writes only if a restore still holds the lease that {@link CairnClient#backups} has granted it.
   * Applications use {@link #guardedBy} instead.
   */
  public Txn ifRestoreLease(long lease) {
    request.setRestoreLease(lease);
    return this;
  }

  /**
   * Sets a key to a value.
   *
   * @param options a time to live, or none
   */
  public Txn put(byte[] key, byte[] value, WriteOption... options) {
    WriteOptions all = WriteOptions.ofStrong(options);
    longestValue = Math.max(longestValue, value.length);
    request.addWrites(
        TxnWrite.newBuilder()
            .setPut(
                TxnPut.newBuilder()
                    .setKey(key(key))
                    .setValue(ByteString.copyFrom(value))
                    .setTtlMillis(all.ttlMillis())
                    .setKeepExpiry(all.keepsExpiry())));
    return this;
  }

  /**
   * Sets a key to a value.
   *
   * @param options a time to live, or none
   */
  public Txn put(String key, String value, WriteOption... options) {
    return put(RowText.encode("key", key), RowText.encode("value", value), options);
  }

  /** Deletes a key. */
  public Txn delete(byte[] key) {
    request.addWrites(TxnWrite.newBuilder().setDelete(key(key)));
    return this;
  }

  /** Deletes a key. */
  public Txn delete(String key) {
    return delete(RowText.encode("key", key));
  }

  /**
   * Adds to a number, as {@link CairnClient#increment} does.
   *
   * @param options a time to live applies only if the key does not exist yet
   */
  public Txn increment(byte[] key, long delta, WriteOption... options) {
    request.addWrites(
        TxnWrite.newBuilder()
            .setIncrement(
                TxnIncrement.newBuilder()
                    .setKey(key(key))
                    .setDelta(delta)
                    .setTtlMillis(WriteOptions.ofStrong(options).ttlMillis())));
    return this;
  }

  /**
   * Adds to a number, as {@link CairnClient#increment} does.
   *
   * @param options a time to live applies only if the key does not exist yet
   */
  public Txn increment(String key, long delta, WriteOption... options) {
    return increment(RowText.encode("key", key), delta, options);
  }

  /** Deletes all keys of a range. Must come before all other writes. */
  public Txn clear(KeyRange range) {
    request.addWrites(TxnWrite.newBuilder().setClear(range.forClear().toWire()));
    return this;
  }

  /** Returns what the key had before the writes, in {@link TxnResult#found}. */
  public Txn get(byte[] key) {
    request.addGets(key(key));
    return this;
  }

  /** Returns what the key had before the writes, in {@link TxnResult#found}. */
  public Txn get(String key) {
    return get(RowText.encode("key", key));
  }

  /** Writes only if nothing in the ranges has changed. */
  void ifUnchanged(ScannedRanges ranges) {
    ranges.addTo(request);
  }

  private ByteString key(byte[] key) {
    longestKey = Math.max(longestKey, key.length);
    hasEmptyKey |= key.length == 0;
    return ByteString.copyFrom(key);
  }

  TxnRequest toWire() {
    return request.build();
  }

  /** Creates the write id and the size check for one sending of this transaction. */
  Write write(ClientState client) {
    return new Write(client, hasEmptyKey ? 0 : Math.max(1, longestKey), longestValue);
  }
}
