package io.cairn.backup;

import io.cairn.api.Failure;
import io.cairn.api.KeyRanges;
import io.cairn.backup.files.StoredChange;
import io.cairn.client.BelowLevelException;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.WriteOption;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection.Range;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes keys to a cluster in batches, each a transaction within one shard. Each key comes once, so
 * the batches may overtake each other. Every write is fenced by the restore's lease. One thread.
 */
final class Replay {

  /** The most that is sent and not yet confirmed, by all lanes together. */
  private static final long WINDOW_BYTES = 4 << 20;

  private static final int BATCH_KEYS = 500;
  private static final long BATCH_BYTES = 256 << 10;

  /** The approximate cost of a change besides its key and value. */
  private static final long CHANGE_BYTES = 100;

  private static final long MAX_TTL_MILLIS = Duration.ofDays(3_650).toMillis();

  /** Long enough for placement to move a shard away from a full disk. */
  private static final long PATIENCE_NANOS = Duration.ofMinutes(10).toNanos();

  private static final long PAUSE_MILLIS = 500;
  private static final long FENCED_PAUSE_MILLIS = 20;

  private static final long DESCRIBE_NANOS = Duration.ofSeconds(1).toNanos();

  private record Batch(
      List<StoredChange> changes, long bytes, long sentNanos, CompletableFuture<Boolean> answer) {}

  private final CairnClient client;
  private final RestoreNote note;
  private final long windowBytes;
  private final LongSupplier clockMillis;
  private final Consumer<CairnException> onWait;

  private final Deque<Batch> sent = new ArrayDeque<>();
  private long sentBytes;
  private List<StoredChange> gathered = new ArrayList<>();
  private long gatheredBytes;
  private int gatheredShard;
  private @Nullable KeyRanges shards;
  private long describedNanos;
  private long checkedNanos = System.nanoTime();
  private long batchBytes = BATCH_BYTES;

  /**
   * @param lanes the number of replays that write at once
   * @param clockMillis the time at which a key's time to live is judged
   * @param onWait receives the first refusal of each write that is then repeated
   */
  Replay(
      CairnClient client,
      RestoreNote note,
      int lanes,
      LongSupplier clockMillis,
      Consumer<CairnException> onWait) {
    this.client = client;
    this.note = note;
    windowBytes = WINDOW_BYTES / lanes;
    this.clockMillis = clockMillis;
    this.onWait = onWait;
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  /** Adds a put or a delete. Batches are full only if the keys come in order. */
  void add(StoredChange change) throws InterruptedException {
    if (shards == null || System.nanoTime() - describedNanos > DESCRIBE_NANOS) {
      shards = shards();
      describedNanos = System.nanoTime();
    }
    int shard = shards.indexOf(change.key());
    long bytes = CHANGE_BYTES + change.bytes();
    if (shard != gatheredShard
        || gathered.size() == BATCH_KEYS
        || gatheredBytes + bytes > batchBytes) {
      sendGathered();
      gatheredShard = shard;
    }
    gathered.add(change);
    gatheredBytes += bytes;
  }

  /**
   * Must be called before the first put. Each shard gets its own transaction, because one over
   * several shards would need space on a full disk.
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

  private CompletableFuture<Boolean> callClear(Range keys) {
    return call(note.newTxn().clear(Destination.of(keys)));
  }

  /**
   * Stops the restore if it has lost its lease. Otherwise the node was not sure of the lease, and
   * is asking the others by now, so the write can be repeated. Batches that were sent together are
   * refused together, and need only one check.
   */
  private void onFenced(long sentNanos) throws InterruptedException {
    if (sentNanos - checkedNanos >= 0) {
      read(note::checkLease);
      TimeUnit.MILLISECONDS.sleep(FENCED_PAUSE_MILLIS);
      checkedNanos = System.nanoTime();
    }
  }

  /** Runs a blocking read, with the same patience as a write. */
  void read(Runnable read) throws InterruptedException {
    Supplier<CompletableFuture<?>> call = () -> CompletableFuture.runAsync(read, Runnable::run);
    await(call.get(), call);
  }

  /** Returns when all puts are confirmed. */
  void finish() throws InterruptedException {
    sendGathered();
    awaitSent(0);
  }

  private void sendGathered() throws InterruptedException {
    awaitSent(Math.max(0, windowBytes - gatheredBytes));
    send(gathered);
    gathered = new ArrayList<>();
    gatheredBytes = 0;
  }

  /** The answer may be outdated: a batch over two shards is only slower. */
  private KeyRanges shards() throws InterruptedException {
    return KeyRanges.of(
        await(client.async().describe(), client.async()::describe).getShardsList().stream()
            .map(shard -> shard.getStart().toByteArray())
            .sorted(Arrays::compareUnsigned)
            .toList());
  }

  private void send(List<StoredChange> changes) {
    if (!changes.isEmpty()) {
      long bytes = changes.stream().mapToLong(change -> CHANGE_BYTES + change.bytes()).sum();
      sent.add(new Batch(changes, bytes, System.nanoTime(), call(changes)));
      sentBytes += bytes;
    }
  }

  private CompletableFuture<Boolean> call(List<StoredChange> changes) {
    long nowMillis = clockMillis.getAsLong();
    Txn txn = note.newTxn();
    for (StoredChange change : changes) {
      if (change.kind() == StoredChange.Kind.DELETE) {
        txn.delete(change.key());
      } else {
        txn.put(change.key(), change.value(), optionOf(change, nowMillis));
      }
    }
    return call(txn);
  }

  /** The answer is false if the write was fenced off. */
  private CompletableFuture<Boolean> call(Txn txn) {
    return client.async().txn(txn).thenApply(TxnResult::done);
  }

  /** Only a node that knows no leases refuses a transaction of one write for its size. */
  private CompletableFuture<?> callUnfenced(StoredChange change) {
    return change.kind() == StoredChange.Kind.DELETE
        ? client.async().delete(change.key(), ConsistencyLevel.STRONG)
        : client.async().put(change.key(), change.value(), optionOf(change, nowMillis()));
  }

  /** A key may have expired while its batch waited. It then gets the shortest time. */
  private static WriteOption optionOf(StoredChange change, long nowMillis) {
    return change.expiresMillis() == 0
        ? ConsistencyLevel.STRONG
        : WriteOption.expireAfter(
            Duration.ofMillis(
                Math.max(1, Math.min(change.expiresMillis() - nowMillis, MAX_TTL_MILLIS))));
  }

  private void awaitSent(long leftBytes) throws InterruptedException {
    while (sentBytes > leftBytes) {
      Batch batch = sent.remove();
      sentBytes -= batch.bytes;
      List<StoredChange> changes = batch.changes;
      try {
        if (!await(batch.answer, () -> call(changes))) {
          onFenced(batch.sentNanos);
          send(changes);
        }
      } catch (CairnException refused) {
        if (changes.size() == 1 && refused.reason() == Failure.INVALID_TRANSACTION) {
          read(note::checkLease);
          await(callUnfenced(changes.get(0)), () -> callUnfenced(changes.get(0)));
          continue;
        }
        if (changes.size() == 1 || !isTooLarge(refused.reason())) {
          throw refused;
        }
        // The cluster has lower limits for transactions than usual, and does not report them all.
        batchBytes = Math.min(batchBytes, batch.bytes / 2);
        send(changes.subList(0, changes.size() / 2));
        send(changes.subList(changes.size() / 2, changes.size()));
      }
    }
  }

  /** Judges by the reason: after a lost first attempt, the outcome is unknown even for these. */
  private static boolean isTooLarge(Failure reason) {
    return reason.code() == Status.Code.INVALID_ARGUMENT;
  }

  /** Returns the answer of a call, which it repeats while the cluster refuses it for now. */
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
        if (!mayRepeat(refusal) || System.nanoTime() - beganNanos > PATIENCE_NANOS) {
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
   * Writing the same twice is harmless. But an attempt that may still be on its way could overwrite
   * a later change of its keys.
   */
  private static boolean mayRepeat(CairnException failure) {
    return failure.isRetryable()
        || failure instanceof BelowLevelException
        || failure.reason() == Failure.DISK_FULL
        || failure.reason() == Failure.METADATA_UNAVAILABLE
        || failure.reason() == Failure.LEADERSHIP_LOST
        || failure.reason() == Failure.OUTSIDE_RETRY_WINDOW;
  }
}
