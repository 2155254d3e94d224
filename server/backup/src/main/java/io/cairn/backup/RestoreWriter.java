package io.cairn.backup;

import io.cairn.api.Failure;
import io.cairn.api.KeyRanges;
import io.cairn.backup.files.StoredChange;
import io.cairn.client.BelowLevelException;
import io.cairn.client.BulkWriter;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.TxnResult;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the keys of a restore to a cluster through a {@link BulkWriter}, and waits while the
 * cluster temporarily refuses them. Every write is fenced by the restore's lease. One thread calls
 * it, and the writer reports failed batches on another.
 */
final class RestoreWriter implements AutoCloseable {

  private static final long MAX_TTL_MILLIS = Duration.ofDays(3_650).toMillis();

  /** Long enough for placement to move a shard away from a full disk. */
  private static final long TIMEOUT_NANOS = Duration.ofMinutes(10).toNanos();

  private static final long PAUSE_MILLIS = 500;
  private static final long FENCED_PAUSE_MILLIS = 20;

  private final class Change implements BulkWriter.Entry {
    private final StoredChange stored;

    Change(StoredChange stored) {
      this.stored = stored;
    }

    @Override
    public byte[] key() {
      return stored.key();
    }

    @Override
    public byte @Nullable [] value() {
      return stored.kind() == StoredChange.Kind.DELETE ? null : stored.value();
    }

    /** Returns the remaining TTL, or 1 ms if the key has expired while its batch waited. */
    @Override
    public long ttlMillis() {
      return stored.expiresMillis() == 0
          ? 0
          : Math.clamp(stored.expiresMillis() - nowMillis(), 1, MAX_TTL_MILLIS);
    }
  }

  private final CairnClient client;
  private final RestoreNote note;
  private final LongSupplier clockMillis;
  private final Consumer<CairnException> onWait;
  private final BulkWriter<Change> writer;

  private @Nullable KeyRanges shards;
  private int lastShard;
  private volatile long leaseCheckedNanos = System.nanoTime();
  private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();

  /**
   * @param note the cluster's record of this restore, which is also its lease
   * @param lanes the number of writers that run in parallel. Each gets an equal share of {@link
   *     BulkWriter#MAX_BYTES} for its writes in flight.
   * @param clockMillis the time at which a key's time to live is judged
   * @param onWait receives the first refusal of each write that is then repeated
   */
  RestoreWriter(
      CairnClient client,
      RestoreNote note,
      int lanes,
      LongSupplier clockMillis,
      Consumer<CairnException> onWait) {
    this.client = client;
    this.note = note;
    this.clockMillis = clockMillis;
    this.onWait = onWait;
    writer =
        new BulkWriter<>(
            client,
            new BulkWriter.Options(
                ConsistencyLevel.STRONG,
                false,
                note.lease(),
                BulkWriter.MAX_ENTRIES,
                BulkWriter.MAX_BYTES / lanes,
                false),
            new BulkWriter.Listener<Change>() {
              @Override
              public void onFailed(Change change, CairnException refusal) {
                failure.compareAndSet(null, refusal);
              }

              @Override
              public boolean shouldRepeat(BulkWriter.FailedBatch failedBatch) {
                try {
                  return awaitRepetition(failedBatch);
                } catch (RuntimeException superseded) {
                  failure.compareAndSet(null, superseded);
                } catch (InterruptedException stopped) {
                  Thread.currentThread().interrupt();
                }
                return false;
              }
            });
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  /**
   * Adds a put or a delete. Keys arrive in order, so the first key of another shard flushes the
   * previous shard's batch.
   */
  void add(StoredChange change) throws InterruptedException {
    if (shards == null) {
      shards = shards();
    }
    int shard = shards.indexOf(change.key());
    if (shard != lastShard) {
      lastShard = shard;
      writer.flush();
    }
    writer.add(new Change(change));
    throwFailure();
  }

  /** Returns when all puts are confirmed. */
  void finish() throws InterruptedException {
    writer.finish();
    throwFailure();
  }

  private void throwFailure() {
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  /** Gives up the writes that are not confirmed. */
  @Override
  public void close() {
    writer.close();
  }

  /** Waits until a failed batch may be sent again. Returns false if the restore has failed. */
  private boolean awaitRepetition(BulkWriter.FailedBatch failedBatch) throws InterruptedException {
    CairnException refusal = failedBatch.failure();
    if (refusal.reason() == Failure.LOCK_LOST) {
      onFenced(failedBatch.sentNanos());
      return true;
    }
    if (refusal.reason() == Failure.INVALID_TRANSACTION && !refusal.outcomeUnknown()) {
      // The batch is down to a single write, so this refusal means that the node does not support
      // leases. The writer will retry without the fence, so check the lease here instead.
      read(note::checkLease);
      return true;
    }
    if (!mayRepeat(refusal)
        || failedBatch.failedNanos() - failedBatch.beganNanos() > TIMEOUT_NANOS) {
      return false;
    }
    if (failedBatch.repetitions() == 0) {
      onWait.accept(refusal);
    }
    failedBatch.pause(PAUSE_MILLIS);
    return true;
  }

  /**
   * Deletes all keys in the range. Must be called before the first put. Each shard gets its own
   * transaction, because a cross-shard transaction needs free space, and the disk may be full.
   */
  void clear(Range keys) throws InterruptedException {
    KeyRanges all = shards();
    List<Range> left =
        IntStream.range(0, all.count())
            .mapToObj(i -> keys.and(new Range(Key.of(all.start(i)), Key.of(all.end(i)))))
            .filter(part -> !part.isEmpty())
            .toList();
    while (!left.isEmpty()) {
      long sentNanos = System.nanoTime();
      List<CompletableFuture<Boolean>> answers = left.stream().map(this::callClear).toList();
      List<Range> fenced = new ArrayList<>();
      for (int i = 0; i < left.size(); i++) {
        Range part = left.get(i);
        if (!await(answers.get(i), () -> callClear(part))) {
          fenced.add(part);
        }
      }
      if (!fenced.isEmpty()) {
        onFenced(sentNanos);
      }
      left = fenced;
    }
  }

  /** The answer is false if the clear was fenced off. */
  private CompletableFuture<Boolean> callClear(Range keys) {
    return client.async().txn(note.newTxn().clear(Destination.of(keys))).thenApply(TxnResult::done);
  }

  /**
   * Handles a write that was fenced off, and throws if the restore has lost its lease. If the lease
   * is still held, the node could not confirm it and is now asking the other nodes, so the write
   * can be retried. One check covers all writes that were sent before it.
   */
  private void onFenced(long sentNanos) throws InterruptedException {
    if (sentNanos - leaseCheckedNanos >= 0) {
      read(note::checkLease);
      TimeUnit.MILLISECONDS.sleep(FENCED_PAUSE_MILLIS);
      leaseCheckedNanos = System.nanoTime();
    }
  }

  /** Runs a blocking read, and retries it after the same failures and for as long as a write. */
  void read(Runnable read) throws InterruptedException {
    Supplier<CompletableFuture<?>> call = () -> CompletableFuture.runAsync(read, Runnable::run);
    await(call.get(), call);
  }

  private KeyRanges shards() throws InterruptedException {
    return KeyRanges.of(
        await(client.async().describe(), client.async()::describe).getShardsList().stream()
            .map(shard -> shard.getStart().toByteArray())
            .sorted(Arrays::compareUnsigned)
            .toList());
  }

  /** Waits for the answer of a call, and retries the call after temporary failures. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  private <T> T await(
      CompletableFuture<? extends T> first,
      Supplier<? extends CompletableFuture<? extends T>> again)
      throws InterruptedException {
    long beganNanos = System.nanoTime();
    for (CompletableFuture<? extends T> answer = first; ; answer = again.get()) {
      try {
        return answer.get();
      } catch (ExecutionException failed) {
        if (failed.getCause() instanceof BackupException superseded) {
          throw superseded;
        }
        if (!(failed.getCause() instanceof CairnException refusal)) {
          throw new IllegalStateException(failed);
        }
        if (!mayRepeat(refusal) || System.nanoTime() - beganNanos > TIMEOUT_NANOS) {
          throw refusal;
        }
        if (answer == first) {
          onWait.accept(refusal);
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    }
  }

  /**
   * True if the call may be sent again. A restore's writes are idempotent, so it does not matter
   * whether the failed attempt was applied. But that attempt must no longer be in flight, or it
   * could overwrite a later change of the same keys.
   */
  private static boolean mayRepeat(CairnException failure) {
    return failure.isRetryable()
        || failure instanceof BelowLevelException
        // The writer never splits a batch whose outcome is unknown. A retry gets a definite
        // refusal, after which the writer sends the entries one by one.
        || (failure.outcomeUnknown() && failure.reason().code() == Status.Code.INVALID_ARGUMENT)
        || failure.reason() == Failure.DISK_FULL
        || failure.reason() == Failure.METADATA_UNAVAILABLE
        || failure.reason() == Failure.LEADERSHIP_LOST
        || failure.reason() == Failure.OUTSIDE_RETRY_WINDOW;
  }
}
