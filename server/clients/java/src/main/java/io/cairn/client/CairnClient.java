package io.cairn.client;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.WriteOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client of a Cairn cluster, or of a single node. Keys and values are bytes; {@link
 * DistributedKVStore} is the same for text. The client finds the nodes and the leaders of the
 * shards by itself, and follows them through a failover.
 *
 * <p>The methods block until the answer arrives or the deadline has passed; {@link #async} has
 * methods that do not block. The client repeats a failed call while that is safe and the deadline
 * allows it. Reads are always safe to repeat. Writes have an id, by which the node recognises a
 * repetition. A call that fails for good throws a {@link CairnException}.
 *
 * <p>If the thread is interrupted, the call is cancelled and throws a {@code CairnException} with
 * the reason CANCELLED; the interrupt flag stays set. If the client has reached its limit of
 * outstanding calls ({@link CairnClientBuilder#maxOutstanding}), a new call waits for its turn
 * within its deadline.
 *
 * <p>A key has at least 1 byte and at most the node's limit, 64 KiB by default. A value may be
 * empty and has at most 1 MiB by default. Arrays are copied. Calls that name no {@link
 * ConsistencyLevel} use the client's default, which is STRONG unless the builder changes it.
 * Thread-safe; one client for a program is enough.
 */
public final class CairnClient implements AutoCloseable {

  private final ClientState client;
  private final AsyncCairnClient async;

  /**
   * Serves the blocking methods. Its calls wait if too many are outstanding, instead of failing.
   */
  private final AsyncCairnClient awaited;

  private final Transactions transactions;

  CairnClient(ClientState client) {
    this.client = client;
    this.async = new AsyncCairnClient(client, false);
    this.awaited = new AsyncCairnClient(client, true);
    this.transactions = new Transactions(client, this);
  }

  /**
   * Makes a client with the default settings. It connects with the first call.
   *
   * @param endpoints "host:port,host:port"; a missing port is 7400
   * @throws IllegalArgumentException if an endpoint is malformed
   */
  public static CairnClient connect(String endpoints) {
    return builder().endpoints(endpoints).build();
  }

  /** Starts to build a client with other settings. */
  public static CairnClientBuilder builder() {
    return new CairnClientBuilder();
  }

  /** Returns the asynchronous view of this client. */
  public AsyncCairnClient async() {
    return async;
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public @Nullable VersionedValue get(byte[] key) {
    return await(awaited.get(key), false);
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public @Nullable VersionedValue get(byte[] key, ConsistencyLevel level) {
    return await(awaited.get(key, level), false);
  }

  /** Returns the values of several keys in the same order, with null for keys that do not exist. */
  public List<@Nullable VersionedValue> multiGet(List<byte[]> keys) {
    return await(awaited.multiGet(keys), false);
  }

  /**
   * Returns the values of several keys in the same order, with null for keys that do not exist.
   *
   * @param keys at most as many as the node's limits allow, 1,000 by default
   */
  public List<@Nullable VersionedValue> multiGet(List<byte[]> keys, ConsistencyLevel level) {
    return await(awaited.multiGet(keys, level), false);
  }

  /** Returns true if a key exists. */
  public boolean exists(byte[] key) {
    return await(awaited.exists(key), false);
  }

  /** Returns true if a key exists. */
  public boolean exists(byte[] key, ConsistencyLevel level) {
    return await(awaited.exists(key, level), false);
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public long put(byte[] key, byte[] value) {
    return await(awaited.put(key, value), true);
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public long put(byte[] key, byte[] value, ConsistencyLevel level) {
    return await(awaited.put(key, value, level), true);
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public long put(byte[] key, byte[] value, WriteOption... options) {
    return await(awaited.put(key, value, options), true);
  }

  /**
   * Sets any number of keys to their values, in large batches. This is the fastest way to load
   * data, but it is not atomic: readers and watches see the entries appear in no fixed order. If a
   * key occurs more than once, its last entry wins.
   *
   * <p>The entries are read once, and only a few megabytes ahead of the answers, so they need not
   * fit in memory. The deadline applies to each batch, not to the whole call. EVENTUAL entries are
   * sent as single puts, which is slower.
   *
   * <p>The call stops reading at the first failure, and waits for the entries that it has read. It
   * also does so before it passes on an exception of the iterator.
   *
   * @param options apply to every entry
   * @throws PutAllException if an entry has failed or the thread is interrupted. It tells which
   *     entries were written.
   */
  public void putAll(
      Iterable<? extends Map.Entry<byte[], byte[]>> entries, WriteOption... options) {
    PutAll.ofBytes(client, entries, options).run();
  }

  /** Deletes a key. Returns the version of the deletion, even if the key did not exist. */
  public long delete(byte[] key) {
    return await(awaited.delete(key), true);
  }

  /** Deletes a key. Returns the version of the deletion, even if the key did not exist. */
  public long delete(byte[] key, ConsistencyLevel level) {
    return await(awaited.delete(key, level), true);
  }

  /**
   * Sets a key to a value if a condition holds. Always STRONG.
   *
   * @see AsyncCairnClient#putIf
   */
  public Written putIf(byte[] key, byte[] value, Condition condition, WriteOption... options) {
    return await(awaited.putIf(key, value, condition, options), true);
  }

  /**
   * Deletes a key if a condition holds. Always STRONG.
   *
   * @see AsyncCairnClient#deleteIf
   */
  public Written deleteIf(byte[] key, Condition condition) {
    return await(awaited.deleteIf(key, condition), true);
  }

  /**
   * Sets a key to a value, and returns the value that it replaced, or null. Always STRONG. It is a
   * small {@linkplain #transact transaction}, so the result is right even after a failover.
   */
  public byte @Nullable [] getAndPut(byte[] key, byte[] value, WriteOption... options) {
    return transactOn(
        key,
        transaction -> {
          byte[] before = transaction.get(key);
          transaction.put(key, value, options);
          return before;
        });
  }

  /** Deletes a key, and returns the value that it had, or null. Like {@link #getAndPut}. */
  public byte @Nullable [] getAndDelete(byte[] key) {
    return transactOn(
        key,
        transaction -> {
          byte[] before = transaction.get(key);
          if (before != null) {
            transaction.delete(key);
          }
          return before;
        });
  }

  /**
   * Makes a key expire after this time from now, whether that is sooner or later than before. The
   * key keeps its value and gets a new version. Always STRONG.
   *
   * @param ttl at least a millisecond; at most 10 years
   * @return false if the key does not exist
   */
  public boolean setExpiry(byte[] key, Duration ttl) {
    return await(awaited.setExpiry(key, ttl), true);
  }

  /** Makes a key permanent. Otherwise like {@link #setExpiry}. */
  public boolean removeExpiry(byte[] key) {
    return await(awaited.removeExpiry(key), true);
  }

  /**
   * Sets or removes the expiry of a key if it exists and a condition holds. The result has the new
   * version, but never what was found.
   *
   * @param ttl null to remove the expiry
   */
  public Written setExpiryIf(byte[] key, @Nullable Duration ttl, Condition condition) {
    return await(awaited.setExpiryIf(key, ttl, condition), true);
  }

  /**
   * Lets a key live for at least this time from now. It keeps its value. A key that would live
   * longer, or for ever, is left alone. Always STRONG.
   *
   * @return false if the key does not exist
   */
  public boolean extendExpiry(byte[] key, Duration ttl) {
    return await(awaited.tryExtendExpiry(key, ttl), true) || extendInTransaction(key, ttl);
  }

  /** Finds out why nothing was extended. If the key does not exist, that is a single read. */
  private boolean extendInTransaction(byte[] key, Duration ttl) {
    WriteOption expiry = WriteOption.expireAfter(ttl);
    return transact(transaction -> {
      VersionedValue found = transaction.getAtOnce(key);
      if (found != null
          && found.ttlMillis() > 0
          && Duration.ofMillis(found.ttlMillis()).compareTo(ttl) < 0) {
        transaction.put(key, found.value(), expiry);
      }
      return found != null;
    });
  }

  /**
   * Adds to a number and returns the sum. Always STRONG.
   *
   * @see AsyncCairnClient#increment
   */
  public long increment(byte[] key, long delta, WriteOption... options) {
    return await(awaited.increment(key, delta, options), true);
  }

  /**
   * Adds to a number if the sum lies within the bounds, and otherwise writes nothing.
   *
   * @see AsyncCairnClient#tryIncrement
   */
  public IncrementResult tryIncrement(
      byte[] key, long delta, Bounds bounds, WriteOption... options) {
    return await(awaited.tryIncrement(key, delta, bounds, options), true);
  }

  /**
   * Applies several writes atomically, and only if all checks hold. Always STRONG.
   *
   * @see Txn
   */
  public TxnResult txn(Txn txn) {
    return await(awaited.txn(txn), true);
  }

  /**
   * Runs a function as a transaction: all its reads and writes take effect at one point in time, or
   * not at all (strict serializability).
   *
   * <pre>{@code
   * client.transact(tx -> {
   *   byte[] count = tx.get(stock);
   *   tx.put(stock, less(count));
   *   tx.put(order, item);
   *   return null;
   * });
   * }</pre>
   *
   * <p>If somebody else changes what the function has read, the function runs again, so it must
   * have no other effects. An exception that it throws ends the transaction without a write.
   * Nothing is locked in the store while it runs, so a program that hangs blocks no other program.
   * Transactions of this client that read and write the same key take turns, so they rarely make
   * each other run again.
   *
   * @throws CairnException with the reason TRANSACTION_CONFLICT if the transaction keeps
   *     conflicting with other writers until the client's deadline
   * @throws IllegalStateException if the function leaves a read unfinished on another thread, or
   *     returns work that would miss the commit, such as a future that has not succeeded or a lazy
   *     stream. Nothing is written then.
   */
  public <T extends @Nullable Object> T transact(Function<Transaction, T> work) {
    return transactions.run(work);
  }

  <T extends @Nullable Object> T transactOn(byte[] key, Function<Transaction, T> work) {
    return transactions.runOn(key, work);
  }

  <K, V> Mirror<K, V> mirror(byte[] prefix, Codec<K> keys, Codec<V> values, long maxBytes) {
    return new Mirror<>(client, prefix, keys, values, maxBytes);
  }

  ClientState state() {
    return client;
  }

  ResumingScan<?, ?, KeyValue> openScan(ScanOptions options) {
    return openScan(ScanRpc.SCAN, options);
  }

  <T> ResumingScan<?, ?, T> openScan(ScanRpc<?, ?, T> rpc, ScanOptions options) {
    return new ResumingScan<>(client, rpc, options);
  }

  /** Deletes every key at the client's default level. */
  public void clear() {
    clear(KeyRange.all(), client.options().defaultWriteLevel());
  }

  /**
   * Deletes every key of a range.
   *
   * @see AsyncCairnClient#clear
   */
  public void clear(KeyRange range, ConsistencyLevel level) {
    await(awaited.clear(range, level), true);
  }

  /**
   * Returns entries in key order, which are fetched while they are read. Close the scan unless you
   * read it to its end.
   *
   * <p>A scan sees each shard at one point in time. If the connection breaks, the scan
   * automatically resumes after the last entry, and sees the shards as they are then. For a
   * snapshot read of all shards, use {@link ScanOptions#atOneMoment()}.
   */
  public CloseableIterator<KeyValue> scan(ScanOptions options) {
    return openScan(options);
  }

  /** Returns keys in key order. Otherwise like {@link #scan}, and cheaper. */
  public CloseableIterator<byte[]> keys(ScanOptions options) {
    return new ResumingScan<>(client, ScanRpc.KEYS, options);
  }

  /**
   * Watches keys: returns each committed change, once and with its value. Returns when the watch
   * has begun, so that no later change is missed.
   */
  public Changes watch(WatchOptions options) {
    client.callbacks().requireMayBlock();
    KeptCursor kept = KeptCursor.ofOrNull(client, options);
    return Changes.open(client, kept == null ? options : await(kept.read(), false), kept);
  }

  /** Watches keys and calls a listener. Otherwise like {@link #watch(WatchOptions)}. */
  public Watch watch(WatchOptions options, Consumer<ChangeBatch> listener) {
    client.callbacks().requireMayBlock();
    return await(awaited.watch(options, listener), false);
  }

  /**
   * Writes a key that exists as long as this program runs.
   *
   * @param ttl the time from the program's death until the key expires; at least 1 s in practice
   */
  public KeptKey keep(byte[] key, byte[] value, Duration ttl) {
    return KeptKey.put(client, key, value, ttl);
  }

  /**
   * Waits for a lock, as long as the nodes answer.
   *
   * @param key of the lock, which must have no other use
   * @param ttl the time from the holder's death until the lock is free; at least 1 s in practice
   * @throws IllegalStateException if this thread already holds the lock
   */
  public Lock lock(byte[] key, Duration ttl) {
    return Objects.requireNonNull(new LockWait(client, key, null, ttl, null).acquireOrNull());
  }

  /**
   * Waits for a lock, but not for longer than {@code wait}, which may be zero. Returns null if
   * somebody else still holds the lock after that time.
   *
   * @throws UnavailableException if no node answers at the end of the wait, or within 2 s after it
   * @see #lock
   */
  public @Nullable Lock tryLock(byte[] key, Duration ttl, Duration wait) {
    return new LockWait(client, key, null, ttl, Objects.requireNonNull(wait)).acquireOrNull();
  }

  /** Returns who holds a lock; null if it is free, or its value does not name a process. */
  public @Nullable LockHolder lockHolderOrNull(byte[] key) {
    VersionedValue value = get(key, ConsistencyLevel.STRONG);
    return value == null ? null : LockHolder.ofOrNull(value);
  }

  /**
   * Joins a leader election as a candidate.
   *
   * @param key of the lock that the candidates compete for, which must have no other use
   * @param candidate the name that {@link Election#leaderOrNull} reports
   * @param ttl the time from the leader's death until the next election; at least 1 s in practice
   * @param leads called when this candidate is elected; it leads until the callback returns
   * @throws InvalidRequestException if the key is empty
   */
  public Election election(byte[] key, String candidate, Duration ttl, Consumer<Lock> leads) {
    return Election.begin(client, this, key, candidate, ttl, leads);
  }

  /**
   * Returns the state and the limits of one node: the one to which the client currently sends
   * requests that any node can answer.
   */
  public StatusResponse status() {
    return await(awaited.status(), false);
  }

  /** Returns the cluster's metadata: its nodes, and the leader and replicas of each shard. */
  public DescribeResponse describe() {
    return await(awaited.describe(), false);
  }

  /**
   * Changes the cluster's metadata, for operators. Returns the new version of the metadata.
   *
   * @see AsyncCairnClient#change
   */
  public long change(ChangeRequest request) {
    return await(awaited.change(request), true);
  }

  /**
   * Reads or changes what the cluster remembers of its backups.
   *
   * @see AsyncCairnClient#backups
   */
  public BackupStatus backups(BackupsRequest request) {
    return await(awaited.backups(request), false);
  }

  static <T extends @Nullable Object> T await(CompletableFuture<T> future, boolean write) {
    try {
      return AnswerPolling.OF_PROCESS.get(future);
    } catch (ExecutionException e) {
      RuntimeException thrown = thrownBy(e);
      thrown.fillInStackTrace(); // shows the caller's stack instead of the event loop's
      throw thrown;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      if (!future.cancel(true) && !future.isCompletedExceptionally()) {
        return future.join(); // it has just succeeded, and may be a watch that must be closed
      }
      throw interrupted(write, e);
    } catch (CancellationException e) {
      throw interrupted(write, e);
    }
  }

  /** Returns the exception to throw for a future that has failed. */
  static RuntimeException thrownBy(Exception ofFuture) {
    return ofFuture.getCause() instanceof CairnException cairn
        ? cairn
        : new IllegalStateException("A call failed in an unexpected way.", ofFuture.getCause());
  }

  private static CairnException interrupted(boolean write, Exception cause) {
    FailureStatus status =
        FailureStatus.ofRead(
            Failure.CANCELLED,
            write
                ? "The thread was interrupted while it waited; the write may or may not have been"
                    + " applied."
                : "The thread was interrupted while it waited.");
    return CairnException.of(
        write ? status.withWriteOutcome(WriteOutcome.WRITE_OUTCOME_UNKNOWN) : status, cause);
  }

  /** False in a callback of this client's asynchronous calls, where its blocking methods throw. */
  public boolean mayBlock() {
    return client.callbacks().mayBlock();
  }

  /** True after {@link #close}. */
  public boolean isClosed() {
    return client.isClosed();
  }

  /**
   * Ends the client's elections, locks, watches and kept keys. Waits up to 5 s for their functions
   * and listeners, and up to 5 s for their last writes. Then cancels the calls under way and closes
   * the connections. Later calls fail with CLIENT_CLOSED. Closing twice is allowed.
   */
  @Override
  public void close() {
    client.close();
  }
}
