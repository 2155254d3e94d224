package io.cairn.client;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.client.BulkWriter.Entry;
import io.cairn.client.BulkWriter.FailedBatch;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.ShardMap;
import io.cairn.client.internal.Write;
import io.cairn.v1.DeleteRequest;
import io.cairn.v1.Limits;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnPut;
import io.cairn.v1.TxnRequest;
import io.cairn.v1.TxnResponse;
import io.cairn.v1.TxnWrite;
import io.cairn.v1.WriteId;
import io.cairn.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Sends the entries of a {@link BulkWriter}. A batch is a transaction within one shard: one
 * request, one write id and one record for hundreds of entries. Its {@link Call} retries it like
 * any write, and it stays correct if its shard splits meanwhile.
 *
 * <p>A batch that is refused as a whole is sent again entry by entry. That isolates a bad entry,
 * and serves nodes with lower limits or without transactions. Transactions are always STRONG, so
 * EVENTUAL entries go one by one from the start.
 *
 * <p>Thread-safe. Failures are handled one after the other on a thread that may block.
 *
 * @param <S> the writer's wrapper of an entry, called a slot. No two slots in flight have the same
 *     key.
 */
final class Batches<S> {
  private static final int MAX_KEYS = 1_000;
  private static final int MAX_BYTES = 256 << 10;

  /** The approximate cost of an entry besides its key and value. */
  private static final long ENTRY_BYTES = 100;

  /** Sends a batch. The result is false if its only check, that of a restore's lease, failed. */
  private static final Rpc<TxnRequest, TxnResponse, Boolean> TXN =
      Rpc.TXN.returning(answer -> !answer.getNotMet());

  /**
   * How a group of entries is sent, and how often it has failed before.
   *
   * @param isAlone true to send each entry in a request of its own
   * @param isFenced true if the writes carry the lease that the cluster has granted to a restore.
   *     The node applies them only while that lease is held, so a restore that has lost it writes
   *     nothing.
   * @param repetitions how often the entries were sent again as a new write, with a new write id,
   *     after their call had failed for good
   * @param beganNanos the time of the first failure, if there were repetitions
   */
  private record Round(boolean isAlone, boolean isFenced, int repetitions, long beganNanos) {}

  private final ClientState client;
  private final BulkWriter.Options options;
  private final Function<S, Entry> entryOf;
  private final Predicate<FailedBatch> shouldRepeat;
  private final BiConsumer<List<S>, @Nullable CairnException> onEnd;
  private final Round firstRound;

  /** Handles failures one at a time, on a thread that may block. */
  private final Executor failures;

  @SuppressWarnings("UndefinedEquals") // identity is meant
  private final Set<CompletableFuture<?>> calls = new HashSet<>(); // guarded by this

  private volatile boolean isStopped;

  /** The size limit of a batch, which shrinks if a node refuses one. Set by {@link #failures}. */
  private volatile int batchBytes = MAX_BYTES;

  /**
   * @param shouldRepeat decides whether a batch whose call has failed for good is sent again
   * @param onEnd gets each entry once, with its failure, or with null if it is written
   */
  Batches(
      ClientState client,
      BulkWriter.Options options,
      Function<S, Entry> entryOf,
      Predicate<FailedBatch> shouldRepeat,
      BiConsumer<List<S>, @Nullable CairnException> onEnd) {
    this.client = client;
    this.options = options;
    this.entryOf = entryOf;
    this.shouldRepeat = shouldRepeat;
    this.onEnd = onEnd;
    firstRound =
        new Round(options.level() != ConsistencyLevel.STRONG, options.restoreLease() != 0, 0, 0);
    failures = MoreExecutors.newSequentialExecutor(client.callbacks());
  }

  static long bytesOf(Entry entry) {
    byte[] value = entry.value();
    return ENTRY_BYTES + entry.key().length + (value == null ? 0 : value.length);
  }

  /**
   * True if an invalid or forbidden entry caused the failure, so that other entries may succeed.
   */
  static boolean isOfEntry(CairnException failure) {
    return failure instanceof InvalidRequestException
        || (failure.reason() == Failure.PERMISSION_DENIED && !failure.outcomeUnknown());
  }

  void send(List<S> slots) {
    if (!slots.isEmpty()) {
      send(slots, firstRound);
    }
  }

  private void send(List<S> slots, Round round) {
    ShardMap map = client.cluster().mapOrNull();
    if (map == null) {
      learnMapAndSend(slots, round);
    } else if (round.isAlone) {
      slots.forEach(slot -> sendBatch(List.of(slot), round));
    } else {
      Map<Integer, List<S>> byShard = new HashMap<>();
      for (S slot : slots) {
        int shard = map.shardOf(entryOf.apply(slot).key());
        byShard.computeIfAbsent(shard, _ -> new ArrayList<>()).add(slot);
      }
      byShard.values().forEach(ofShard -> cutAndSend(ofShard, round, map.limits()));
    }
  }

  private void learnMapAndSend(List<S> slots, Round round) {
    CompletableFuture<ShardMap> learnt = new CompletableFuture<>();
    if (track(
        learnt, slots, round, WriteOutcome.WRITE_OUTCOME_NOT_APPLIED, map -> send(slots, round))) {
      client
          .cluster()
          .learn(
              client.options().deadline().toNanos(),
              learnt::complete,
              status -> learnt.completeExceptionally(notApplied(status)));
    }
  }

  /** Divides the entries of one shard into batches within the size limits, and sends those. */
  private void cutAndSend(List<S> ofShard, Round round, Limits limits) {
    int maxKeys = lower(MAX_KEYS, limits.getMaxKeysPerRequest());
    long maxBytes = lower(batchBytes, limits.getMaxMessageBytes() / 2);
    int start = 0;
    long bytes = 0;
    for (int i = 0; i < ofShard.size(); i++) {
      long more = bytesOf(entryOf.apply(ofShard.get(i)));
      if (i > start && (i - start == maxKeys || bytes + more > maxBytes)) {
        sendBatch(List.copyOf(ofShard.subList(start, i)), round);
        start = i;
        bytes = 0;
      }
      bytes += more;
    }
    sendBatch(List.copyOf(ofShard.subList(start, ofShard.size())), round);
  }

  /** A node reports 0 for a limit that it does not know. */
  private static int lower(int own, int ofNode) {
    return ofNode == 0 ? own : Math.min(own, ofNode);
  }

  private void sendBatch(List<S> batch, Round round) {
    Call<?, ?, ?> call =
        batch.size() == 1 && !round.isFenced
            ? single(entryOf.apply(batch.getFirst()))
            : transaction(batch, round.isFenced);
    long sentNanos = System.nanoTime();
    Consumer<@Nullable Object> onAnswer =
        answer -> {
          if (Boolean.FALSE.equals(answer)) {
            String message = "The restore does not hold its lease.";
            onFailure(
                batch,
                round,
                notApplied(FailureStatus.ofRead(Failure.LOCK_LOST, message)),
                sentNanos);
          } else {
            onEnd.accept(batch, null);
          }
        };
    if (track(call, batch, round, WriteOutcome.WRITE_OUTCOME_UNKNOWN, onAnswer)) {
      call.startAsPart(batch.size() > 1);
    }
  }

  private Call<?, ?, ?> single(Entry entry) {
    ByteString key = UnsafeByteOperations.unsafeWrap(entry.key());
    byte[] value = entry.value();
    Write write = new Write(client, key.size(), value == null ? 0 : value.length);
    if (value == null) {
      DeleteRequest.Builder delete =
          DeleteRequest.newBuilder().setKey(key).setConsistency(options.level().toWire());
      return call(Rpc.DELETE, entry, write, id -> delete.setWriteId(id).build());
    }
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(key)
            .setValue(UnsafeByteOperations.unsafeWrap(value))
            .setConsistency(options.level().toWire())
            .setKeepExpiry(options.keepsExpiry());
    return call(
        Rpc.PUT, entry, write, id -> put.setTtlMillis(entry.ttlMillis()).setWriteId(id).build());
  }

  private Call<?, ?, ?> transaction(List<S> batch, boolean isFenced) {
    int longestKey = 0;
    int longestValue = 0;
    for (S slot : batch) {
      Entry entry = entryOf.apply(slot);
      byte[] value = entry.value();
      longestKey = Math.max(longestKey, entry.key().length);
      longestValue = Math.max(longestValue, value == null ? 0 : value.length);
    }
    Write write = new Write(client, longestKey, longestValue);
    return call(TXN, entryOf.apply(batch.getFirst()), write, id -> request(batch, isFenced, id));
  }

  /** Makes the request of one attempt, with the time that each entry has left now. */
  private TxnRequest request(List<S> batch, boolean isFenced, WriteId id) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .setWriteId(id)
            .setRestoreLease(isFenced ? options.restoreLease() : 0);
    for (S slot : batch) {
      txn.addWrites(toWire(entryOf.apply(slot)));
    }
    return txn.build();
  }

  private TxnWrite.Builder toWire(Entry entry) {
    ByteString key = UnsafeByteOperations.unsafeWrap(entry.key());
    byte[] value = entry.value();
    if (value == null) {
      return TxnWrite.newBuilder().setDelete(key);
    }
    return TxnWrite.newBuilder()
        .setPut(
            TxnPut.newBuilder()
                .setKey(key)
                .setValue(UnsafeByteOperations.unsafeWrap(value))
                .setTtlMillis(entry.ttlMillis())
                .setKeepExpiry(options.keepsExpiry()));
  }

  private <Q, A, R> Call<Q, A, R> call(
      Rpc<Q, A, R> rpc, Entry deciding, Write write, Function<WriteId, Q> request) {
    Route route = Route.toShardOf(client, deciding.key(), true);
    return new Call<>(client, rpc, route, write, request, client.timer().nanoTime());
  }

  /**
   * Registers a call that has not started yet, so that it can be cancelled, and attaches the
   * handling of its outcome.
   *
   * @return false if sending has stopped. The call must then not start, and its entries have been
   *     reported as not sent.
   */
  private <T extends @Nullable Object> boolean track(
      CompletableFuture<T> call,
      List<S> slots,
      Round round,
      WriteOutcome ifCancelled,
      Consumer<? super T> onAnswer) {
    if (!tryAdd(call)) {
      onEnd.accept(slots, notSent());
      return false;
    }
    long sentNanos = System.nanoTime();
    var _ = // its callback handles both endings
        call.whenComplete((answer, thrown) -> {
          remove(call);
          switch (thrown) {
            case null -> onAnswer.accept(answer);
            case CairnException failure -> onFailure(slots, round, failure, sentNanos);
            default -> {
              FailureStatus status =
                  FailureStatus.ofRead(Failure.CANCELLED, "The call was cancelled.");
              onEnd.accept(slots, CairnException.of(status.withWriteOutcome(ifCancelled), thrown));
            }
          }
        });
    return true;
  }

  private synchronized boolean tryAdd(CompletableFuture<?> call) {
    return !isStopped && calls.add(call);
  }

  @SuppressWarnings("CollectionUndefinedEquality") // identity is meant
  private synchronized void remove(CompletableFuture<?> call) {
    calls.remove(call);
  }

  private void onFailure(List<S> slots, Round round, CairnException failure, long sentNanos) {
    long nowNanos = System.nanoTime();
    long beganNanos = round.repetitions == 0 ? nowNanos : round.beganNanos;
    FailedBatch failedBatch =
        new FailedBatch(failure, round.repetitions, beganNanos, sentNanos, nowNanos);
    failures.execute(() -> sendAgainOrFail(slots, round, failedBatch));
  }

  /**
   * Handles a batch whose call has failed for good. If possible it is divided, and sent entry by
   * entry. Otherwise {@code shouldRepeat} decides whether its entries fail, or are sent again as a
   * new write.
   */
  private void sendAgainOrFail(List<S> slots, Round round, FailedBatch failedBatch) {
    CairnException failure = failedBatch.failure();
    Failure reason = failure.reason();
    boolean isInvalidTxn = reason == Failure.INVALID_TRANSACTION && !failure.outcomeUnknown();
    if (slots.size() > 1 && mayDivide(failure)) {
      if (isInvalidTxn) {
        // The batch may exceed a limit that the node does not report, so make later ones smaller.
        long bytes = slots.stream().map(entryOf).mapToLong(Batches::bytesOf).sum();
        batchBytes = (int) Math.min(batchBytes, bytes / 2);
      }
      send(slots, new Round(true, round.isFenced, 0, 0));
    } else if (isStopped || !shouldRepeat.test(failedBatch)) {
      onEnd.accept(slots, failure);
    } else if (isInvalidTxn || reason == Failure.LOCK_LOST) {
      // LOCK_LOST means that the lease check failed, and the next round is fenced again. An invalid
      // transaction that cannot be divided means that the node does not support leases, so the next
      // round goes without one. Both reset the count of repetitions.
      send(slots, new Round(round.isAlone, !isInvalidTxn, 0, 0));
    } else {
      send(
          slots,
          new Round(
              round.isAlone, round.isFenced, round.repetitions + 1, failedBatch.beganNanos()));
    }
  }

  /**
   * True if sending the entries one by one may help: the batch has a bad entry, or a key that a
   * cross-shard transaction has locked. A batch that may have been applied is never divided,
   * because the single writes would have new write ids, and the node could not recognise them as
   * retries.
   */
  private boolean mayDivide(CairnException failure) {
    return !failure.outcomeUnknown()
        && client.cluster().mapOrNull() != null
        && (isOfEntry(failure) || failure.reason() == Failure.TRANSACTION_PENDING);
  }

  /** Lets every entry fail that is not sent yet. */
  void stop() {
    isStopped = true;
  }

  /** Stops, and cancels the calls under way. */
  void cancel() {
    List<CompletableFuture<?>> open;
    synchronized (this) {
      stop();
      open = List.copyOf(calls);
    }
    open.forEach(call -> call.cancel(true));
  }

  CairnException notSent() {
    return notApplied(
        FailureStatus.ofRead(Failure.CANCELLED, "The entry was not sent: the call had stopped."));
  }

  private static CairnException notApplied(FailureStatus status) {
    return CairnException.of(status.withWriteOutcome(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED), null);
  }
}
