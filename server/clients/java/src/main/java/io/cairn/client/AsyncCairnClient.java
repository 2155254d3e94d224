package io.cairn.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.api.TxnKeys;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.Write;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.BackupsResponse;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ChangeResponse;
import io.cairn.v1.Consistency;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.DescribeRequest;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ExistsRequest;
import io.cairn.v1.GetRequest;
import io.cairn.v1.IncrementRequest;
import io.cairn.v1.IncrementResponse;
import io.cairn.v1.PutRequest;
import io.cairn.v1.ResponseHeader;
import io.cairn.v1.SetExpiryRequest;
import io.cairn.v1.SetExpiryResponse;
import io.cairn.v1.StatusRequest;
import io.cairn.v1.StatusResponse;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.WriteId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The asynchronous view of a {@link CairnClient}. No call ever blocks. If the client has reached
 * its limit of outstanding calls, the future fails at once with a retryable {@link
 * UnavailableException} (TOO_MANY_OUTSTANDING). Waiting instead could block a thread that has to
 * complete other calls.
 *
 * <p>Futures complete on the connection's event loop. A failed one has a {@link CairnException}.
 * Functions that depend on a future must not block; give longer work to a pool of your own ({@code
 * thenApplyAsync}). A blocking call of the same client throws there. Cancelling a future cancels
 * the call, but a write that was sent may still be applied. Arrays are copied. Thread-safe.
 */
public final class AsyncCairnClient {

  private final ClientState client;

  /**
   * True if calls block at the limit of outstanding calls instead of failing. Set only in the
   * instance behind the blocking methods of {@link CairnClient}.
   */
  private final boolean mayWait;

  /**
   * True in the instance for the client's own calls, such as lock renewals. Its single-key calls
   * ignore the limit of outstanding calls, so that a busy program does not lose its locks.
   */
  private final boolean isOwn;

  AsyncCairnClient(ClientState client, boolean mayWait) {
    this(client, mayWait, false);
  }

  private AsyncCairnClient(ClientState client, boolean mayWait, boolean isOwn) {
    this.client = client;
    this.mayWait = mayWait;
    this.isOwn = isOwn;
  }

  static AsyncCairnClient ofOwnCalls(ClientState client) {
    return new AsyncCairnClient(client, false, true);
  }

  /**
   * Like {@link CairnClient#scan}, but passes each entry to an action. The scan has a thread of its
   * own, on which the action may block. If it throws, the scan fails with that exception.
   *
   * @return the number of entries. Cancelling it ends the scan before its next entry.
   */
  public CompletableFuture<Long> scan(ScanOptions options, Consumer<? super KeyValue> action) {
    return AsyncScan.start(client, new ResumingScan<>(client, ScanRpc.SCAN, options), action);
  }

  /** Like {@link #scan}, for the keys alone. */
  public CompletableFuture<Long> keys(ScanOptions options, Consumer<? super byte[]> action) {
    return AsyncScan.start(client, new ResumingScan<>(client, ScanRpc.KEYS, options), action);
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public CompletableFuture<@Nullable VersionedValue> get(byte[] key) {
    return get(key, client.options().defaultLevel());
  }

  /** Returns the value of a key, or null if the key does not exist. */
  public CompletableFuture<@Nullable VersionedValue> get(byte[] key, ConsistencyLevel level) {
    byte[] own = key.clone();
    Route route = Route.toShardOf(client, own, level == ConsistencyLevel.STRONG);
    return ask(
        Results.GET,
        route,
        id ->
            GetRequest.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(own))
                .setConsistency(level.toWire())
                .addAllSeen(client.seen(level, route))
                .setMaxStalenessMillis(client.maxStalenessMillis(level))
                .build());
  }

  /** Returns the values of several keys in the same order, with null for keys that do not exist. */
  public CompletableFuture<List<@Nullable VersionedValue>> multiGet(List<byte[]> keys) {
    return multiGet(keys, client.options().defaultLevel());
  }

  /**
   * Returns the values of several keys in the same order, with null for keys that do not exist.
   *
   * @param keys at most as many as the node's limits allow, 1,000 by default
   */
  public CompletableFuture<List<@Nullable VersionedValue>> multiGet(
      List<byte[]> keys, ConsistencyLevel level) {
    return MultiGet.of(client, keys, level).start(mayWait);
  }

  /** Returns true if a key exists. */
  public CompletableFuture<Boolean> exists(byte[] key) {
    return exists(key, client.options().defaultLevel());
  }

  /** Returns true if a key exists. */
  public CompletableFuture<Boolean> exists(byte[] key, ConsistencyLevel level) {
    byte[] own = key.clone();
    Route route = Route.toShardOf(client, own, level == ConsistencyLevel.STRONG);
    return ask(
        Results.EXISTS,
        route,
        id ->
            ExistsRequest.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(own))
                .setConsistency(level.toWire())
                .addAllSeen(client.seen(level, route))
                .setMaxStalenessMillis(client.maxStalenessMillis(level))
                .build());
  }

  /** Returns the epoch and the high watermark of a key's shard, by a STRONG read. */
  CompletableFuture<ResponseHeader> headerOfLeader(byte[] key) {
    ExistsRequest request =
        ExistsRequest.newBuilder()
            .setKey(ByteString.copyFrom(key))
            .setConsistency(Consistency.CONSISTENCY_STRONG)
            .build();
    return call(
        Rpc.EXISTS.returning(Rpc.EXISTS.header()), Route.toShardOf(client, key, true), request);
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public CompletableFuture<Long> put(byte[] key, byte[] value) {
    return put(key, value, client.options().defaultWriteLevel());
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public CompletableFuture<Long> put(byte[] key, byte[] value, ConsistencyLevel level) {
    return put(key, value, level, 0, false);
  }

  /** Sets a key to a value, which may be empty. Returns the key's new version. */
  public CompletableFuture<Long> put(byte[] key, byte[] value, WriteOption... options) {
    WriteOptions all = WriteOptions.of(client.options().defaultWriteLevel(), options);
    return put(key, value, all.level(), all.ttlMillis(), all.keepsExpiry());
  }

  private CompletableFuture<Long> put(
      byte[] key, byte[] value, ConsistencyLevel level, long ttlMillis, boolean keepsExpiry) {
    byte[] own = key.clone();
    ByteString keyBytes = UnsafeByteOperations.unsafeWrap(own);
    ByteString valueBytes = ByteString.copyFrom(value);
    Consistency consistency = level.toWire();
    return write(
        Results.PUT,
        own,
        value.length,
        id ->
            PutRequest.newBuilder()
                .setKey(keyBytes)
                .setValue(valueBytes)
                .setConsistency(consistency)
                .setWriteId(id)
                .setTtlMillis(ttlMillis)
                .setKeepExpiry(keepsExpiry)
                .build());
  }

  /**
   * Like {@link CairnClient#putAll}. The calling thread reads the first few thousand entries, and a
   * thread of the client reads the rest, so they must not change until the future completes. It
   * counts as one outstanding call.
   *
   * @return fails with a {@link PutAllException}, or with the exception of the iterator. Cancelling
   *     it stops the call, and leaves open which entries were written.
   */
  public CompletableFuture<@Nullable Void> putAll(
      Iterable<? extends Map.Entry<byte[], byte[]>> entries, WriteOption... options) {
    return PutAll.ofBytes(client, entries, options).start();
  }

  /** Deletes a key. Returns the version of the deletion, even if the key did not exist. */
  public CompletableFuture<Long> delete(byte[] key) {
    return delete(key, client.options().defaultWriteLevel());
  }

  /** Deletes a key. Returns the version of the deletion, even if the key did not exist. */
  public CompletableFuture<Long> delete(byte[] key, ConsistencyLevel level) {
    byte[] own = key.clone();
    ByteString keyBytes = UnsafeByteOperations.unsafeWrap(own);
    Consistency consistency = level.toWire();
    return write(
        Results.DELETE,
        own,
        0,
        id ->
            DeleteRequest.newBuilder()
                .setKey(keyBytes)
                .setConsistency(consistency)
                .setWriteId(id)
                .build());
  }

  /**
   * Sets a key to a value if a condition holds. Always STRONG. If an earlier attempt of the same
   * call was applied, a retry reports that, even if the condition no longer holds.
   */
  public CompletableFuture<Written> putIf(
      byte[] key, byte[] value, Condition condition, WriteOption... options) {
    WriteOptions all = WriteOptions.ofStrong(options);
    byte[] own = key.clone();
    ByteString keyBytes = UnsafeByteOperations.unsafeWrap(own);
    ByteString valueBytes = ByteString.copyFrom(value);
    return write(
        Results.PUT_IF,
        own,
        value.length,
        id ->
            PutRequest.newBuilder()
                .setKey(keyBytes)
                .setValue(valueBytes)
                .setConsistency(Consistency.CONSISTENCY_STRONG)
                .setWriteId(id)
                .setCondition(condition.toWire())
                .setTtlMillis(all.ttlMillis())
                .setKeepExpiry(all.keepsExpiry())
                .build());
  }

  /** Deletes a key if a condition holds. Otherwise like {@link #putIf}. */
  public CompletableFuture<Written> deleteIf(byte[] key, Condition condition) {
    byte[] own = key.clone();
    ByteString keyBytes = UnsafeByteOperations.unsafeWrap(own);
    return write(
        Results.DELETE_IF,
        own,
        0,
        id ->
            DeleteRequest.newBuilder()
                .setKey(keyBytes)
                .setConsistency(Consistency.CONSISTENCY_STRONG)
                .setWriteId(id)
                .setCondition(condition.toWire())
                .build());
  }

  /**
   * Adds to a number and returns the sum. The number is stored as decimal text, and a key that does
   * not exist counts as 0. Always STRONG. Fails with the reason NOT_A_NUMBER if the value is
   * something else, or if the sum does not fit a long.
   *
   * @param delta may be negative
   * @param options a time to live applies only if the key does not exist yet
   */
  public CompletableFuture<Long> increment(byte[] key, long delta, WriteOption... options) {
    return increment(
        Results.INCREMENT, key, IncrementRequest.newBuilder().setDelta(delta), options);
  }

  /**
   * Adds to a number if the sum lies within the bounds, and otherwise writes nothing. The result
   * also has the time that the key has left. Otherwise like {@link #increment}.
   */
  public CompletableFuture<IncrementResult> tryIncrement(
      byte[] key, long delta, Bounds bounds, WriteOption... options) {
    return increment(
        Results.TRY_INCREMENT,
        key,
        IncrementRequest.newBuilder().setDelta(delta).setMin(bounds.min()).setMax(bounds.max()),
        options);
  }

  private <R> CompletableFuture<R> increment(
      Rpc<IncrementRequest, IncrementResponse, R> rpc,
      byte[] key,
      IncrementRequest.Builder sum,
      WriteOption[] options) {
    byte[] own = key.clone();
    IncrementRequest request =
        sum.setKey(UnsafeByteOperations.unsafeWrap(own))
            .setTtlMillis(WriteOptions.ofStrong(options).ttlMillis())
            .build();
    return write(rpc, own, 0, id -> request.toBuilder().setWriteId(id).build());
  }

  /**
   * Makes a key expire after this time from now, whether that is sooner or later than before. The
   * key keeps its value and gets a new version. Always STRONG.
   *
   * @param ttl at least a millisecond; at most 10 years
   * @return false if the key does not exist
   */
  public CompletableFuture<Boolean> setExpiry(byte[] key, Duration ttl) {
    return writeExpiry(key, expiryAfter(ttl), answer -> !answer.getNotMet());
  }

  /** Makes a key permanent. Otherwise like {@link #setExpiry}. */
  public CompletableFuture<Boolean> removeExpiry(byte[] key) {
    return writeExpiry(key, SetExpiryRequest.newBuilder(), answer -> !answer.getNotMet());
  }

  /**
   * Sets or removes the expiry of a key if it exists and a condition holds. The result has the new
   * version, but never what was found.
   *
   * @param ttl null to remove the expiry
   */
  public CompletableFuture<Written> setExpiryIf(
      byte[] key, @Nullable Duration ttl, Condition condition) {
    SetExpiryRequest.Builder request =
        ttl == null ? SetExpiryRequest.newBuilder() : expiryAfter(ttl);
    return writeExpiry(
        key,
        request.setCondition(condition.toWire()),
        answer -> new Written(!answer.getNotMet(), answer.getVersion(), null));
  }

  /** Returns false if the key does not exist, or if a retry cannot tell why nothing was written. */
  CompletableFuture<Boolean> tryExtendExpiry(byte[] key, Duration ttl) {
    return writeExpiry(
        key,
        expiryAfter(ttl).setOnlyExtend(true),
        answer -> !answer.getNotMet() || answer.getLivesLonger());
  }

  private static SetExpiryRequest.Builder expiryAfter(Duration ttl) {
    return SetExpiryRequest.newBuilder()
        .setTtlMillis(WriteOptions.ofStrong(WriteOption.expireAfter(ttl)).ttlMillis());
  }

  private <R> CompletableFuture<R> writeExpiry(
      byte[] key, SetExpiryRequest.Builder change, Function<SetExpiryResponse, R> result) {
    byte[] own = key.clone();
    SetExpiryRequest request = change.setKey(UnsafeByteOperations.unsafeWrap(own)).build();
    return write(
        Rpc.SET_EXPIRY.returning(result), own, 0, id -> request.toBuilder().setWriteId(id).build());
  }

  /** Applies several writes atomically. Always STRONG. */
  public CompletableFuture<TxnResult> txn(Txn txn) {
    TxnRequest request = txn.toWire();
    Route route = Route.toShardOf(client, TxnKeys.deciding(request).toByteArray(), true);
    if (request.getWritesCount() == 0) {
      return call(Results.TXN_READ, route, request);
    }
    Write write = txn.write(client);
    return new Call<>(
            client,
            Results.TXN,
            route,
            write,
            id -> request.toBuilder().setWriteId(id).build(),
            client.timer().nanoTime())
        .start(mayWait);
  }

  /**
   * Deletes every key of a range. Each shard is cleared at one point of its own log, so writes made
   * at the same time may or may not be deleted.
   *
   * <p>The client sends a clear again only if the node reports that nothing was done, because a
   * second clear would also delete what was written since the first. After an {@link
   * OutcomeUnknownException} some shards may be cleared, and the caller decides whether to clear
   * again.
   */
  public CompletableFuture<@Nullable Void> clear(KeyRange range, ConsistencyLevel level) {
    return new Clear(client, level).start(range, mayWait);
  }

  /**
   * Watches keys, and calls a listener with each committed change, once and with its value. The
   * future completes when the watch has begun, so that no later change is missed.
   */
  public CompletableFuture<Watch> watch(WatchOptions options, Consumer<ChangeBatch> listener) {
    return Watch.begin(client, options, listener);
  }

  /**
   * Returns the state and the limits of one node: the one to which the client currently sends
   * requests that any node can answer.
   */
  public CompletableFuture<StatusResponse> status() {
    return call(Rpc.STATUS, Route.toAnyNode(client), StatusRequest.getDefaultInstance());
  }

  /** Returns the cluster's metadata, as known to the node that answers. */
  public CompletableFuture<DescribeResponse> describe() {
    return call(Rpc.DESCRIBE, Route.toAnyNode(client), DescribeRequest.getDefaultInstance());
  }

  /**
   * Changes the cluster's metadata, for operators. Returns the new version of the metadata.
   *
   * <p>The client sends a change again only if the node reports that nothing was done. After an
   * {@link OutcomeUnknownException}, look at {@link #describe} before you ask again.
   */
  public CompletableFuture<Long> change(ChangeRequest request) {
    return call(Rpc.CHANGE.returning(ChangeResponse::getVersion), Route.toAnyNode(client), request);
  }

  /** Reads or changes what the cluster remembers of its backups, for backup programs. */
  public CompletableFuture<BackupStatus> backups(BackupsRequest request) {
    return call(
        Rpc.BACKUPS.returning(BackupsResponse::getStatus), Route.toAnyNode(client), request);
  }

  /** Sends a request that has no write id. */
  private <Q, A, R extends @Nullable Object> CompletableFuture<R> call(
      Rpc<Q, A, R> rpc, Route route, Q request) {
    return ask(rpc, route, id -> request);
  }

  /**
   * @param request makes the request of each attempt
   */
  private <Q, A, R extends @Nullable Object> CompletableFuture<R> ask(
      Rpc<Q, A, R> rpc, Route route, Function<WriteId, Q> request) {
    return start(new Call<>(client, rpc, route, null, request, client.timer().nanoTime()));
  }

  /**
   * Sends a write of one key.
   *
   * @param key not copied, so it must not be changed
   * @param request makes the request of each attempt from its write id
   */
  private <Q, A, R> CompletableFuture<R> write(
      Rpc<Q, A, R> rpc, byte[] key, int valueBytes, Function<WriteId, Q> request) {
    Write write = new Write(client, key.length, valueBytes);
    Route route = Route.toShardOf(client, key, true);
    return start(new Call<>(client, rpc, route, write, request, client.timer().nanoTime()));
  }

  private <R extends @Nullable Object> CompletableFuture<R> start(Call<?, ?, R> call) {
    return isOwn ? call.startUrgently() : call.start(mayWait);
  }
}
