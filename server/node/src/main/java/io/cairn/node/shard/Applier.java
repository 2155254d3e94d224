package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Input;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes a shard's committed records to its store. The replica queues them here, and each
 * <i>turn</i> applies one batch, on a thread of the node's {@link Appliers}. An applier has at most
 * one turn at a time.
 *
 * <p>A caller can also ask for a cursor on the store at an exact offset ({@link #cursorAt(long)}).
 * The applier then ends a batch at that offset, and opens the cursor before it applies any more.
 *
 * <p>While the store is full or busy, it tries again later, because the log has the data. It holds
 * no thread meanwhile. After any other error of the store it has the {@link ReplicaStore} reopened,
 * and then tries again too. The queue is bounded, because the replica refuses writes when {@code
 * limits.max-unapplied} bytes wait here.
 */
final class Applier {
  /**
   * A request for a cursor on the store as it is after the first record that reaches the offset.
   * The batch ends with that record.
   */
  private record CursorRequest(
      long offset, Supplier<StoreCursor> opener, CompletableFuture<@Nullable StoreCursor> cursor) {}

  /**
   * The writer keeps the buffers of a batch for the next one. They are freed after this many ticks
   * (10 s), so that the node's budget for them goes to the shards that are busy now.
   */
  private static final int KEEP_TICKS = 200;

  private final int shard;
  private final ReplicaStore store;
  private final Appliers appliers;
  private final ShardMetrics metrics;
  private final FailStop failStop;

  /** Tells the replica how far the store has applied its log. */
  private final Consumer<Input> reports;

  private final ConcurrentLinkedQueue<LogRecord> queue = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<CursorRequest> cursorRequests = new ConcurrentLinkedQueue<>();
  private final Runnable turn = this::turn;

  /** True from when a turn is handed to the threads until it has ended. */
  private final AtomicBoolean hasTurn = new AtomicBoolean();

  /** True if a turn was asked for since the last one began, so that another must follow. */
  private volatile boolean wantsTurn;

  private volatile boolean isStopping;
  private volatile int backlog;

  /** The size of the writer's buffers, as charged to the node's budget in {@link Appliers#keep}. */
  private volatile long keptBytes;

  private volatile long workedNanos; // written by the thread that has the turn
  private volatile boolean isFreeingDue;
  private int ticks; // used by the thread that runs the replica

  // Guarded by this

  private final StoreWriter writer;

  /** The last record of the batch; null while the batch is empty. */
  private @Nullable LogRecord last;

  /** The heap of the batch's records. */
  private long memoryBytes;

  private long appliedOffset;

  /**
   * The offset at which the last record of the batch begins; -1 while the batch is empty. If it is
   * set when a turn begins, the store has refused the batch, and the turn retries it unchanged.
   */
  private long lastBaseOffset = -1;

  /** True once stopped or failed. No later record may then reach the store. */
  private boolean ended;

  Applier(
      int shard,
      ReplicaStore store,
      Appliers appliers,
      FailStop failStop,
      ShardMetrics metrics,
      Consumer<Input> reports) {
    this.shard = shard;
    this.store = store;
    this.appliers = appliers;
    this.failStop = failStop;
    this.metrics = metrics;
    this.reports = reports;
    writer = new StoreWriter(shard, store.current());
    appliedOffset = writer.endOffset();
  }

  /** Queues a record until the next {@link #wake}. */
  void put(LogRecord record) {
    queue.add(record);
  }

  /** Has the queued records applied. */
  void wake() {
    if (!queue.isEmpty()) {
      askForTurn();
    }
  }

  /**
   * Triggers a check of the store's {@link #backlog} and errors, which otherwise only a batch does.
   */
  void measure() {
    askForTurn();
  }

  void onTick() {
    if (keptBytes > 0 && ++ticks % KEEP_TICKS == 0) {
      isFreeingDue = true;
      askForTurn();
    }
  }

  private void askForTurn() {
    wantsTurn = true;
    if (hasTurn.compareAndSet(false, true)) {
      appliers.run(turn, 0);
    }
  }

  private void turn() {
    wantsTurn = false;
    long began = System.nanoTime();
    boolean isRefused = work();
    long worked = workedNanos + System.nanoTime() - began;
    workedNanos = worked;
    if (isRefused) {
      appliers.run(turn, StoreWriter.RETRY_NANOS);
      return;
    }
    hasTurn.set(false);
    if (wantsTurn) {
      askForTurn();
    }
  }

  /** Applies one batch. Returns true if the store is to be offered the same batch again. */
  private synchronized boolean work() {
    try {
      ended |= failStop.hasFailed();
      if (ended) {
        queue.clear();
        return false;
      }
      if (store.hasStopped()) {
        if (!store.tryReopen(appliedOffset, () -> isStopping || failStop.hasFailed())) {
          return true;
        }
        writer.onReopened(store.current());
      }
      return !tryApply();
    } catch (Throwable failed) {
      ended = true;
      failStop.fail("Applying the log of shard " + shard + " failed", failed);
      return false;
    }
  }

  /** Returns false if the store is full or busy, or has stopped. */
  private boolean tryApply() {
    try {
      boolean isApplied = applyBatch();
      if (isApplied) {
        keepOrFreeBuffers();
      }
      backlog = store.current().backlog();
      return isApplied;
    } catch (StoreException failed) {
      store.onFailure(failed);
      return false;
    }
  }

  private void keepOrFreeBuffers() {
    long bytes = writer.bufferBytes();
    boolean fits = bytes == keptBytes || appliers.keep(bytes - keptBytes);
    keptBytes = bytes;
    if (!fits || isFreeingDue) {
      isFreeingDue = false;
      writer.freeBuffers();
      forgetBuffers();
    }
  }

  private void forgetBuffers() {
    appliers.keep(-keptBytes);
    keptBytes = 0;
  }

  /** Returns false if the store is full or busy. */
  private boolean applyBatch() {
    boolean isRetry = lastBaseOffset >= 0;
    while (!isRetry && !writer.isFull() && !queue.isEmpty()) {
      // This is checked after the queue was found to have a record, so that a request that came
      // before that record cannot be missed.
      if (isAtRequestedOffset()) {
        if (last != null) {
          break;
        }
        openReachedCursors();
      }
      LogRecord record = queue.remove();
      lastBaseOffset = writer.endOffset();
      writer.add(record);
      last = record;
      memoryBytes += record.memoryBytes();
    }
    if (last == null) {
      openReachedCursors();
      StoreException stopped = store.backgroundErrorOrNull();
      if (stopped != null) {
        throw stopped;
      }
      return true;
    }
    boolean mayHaveMore = isRetry || writer.isFull() || !queue.isEmpty();
    long began = System.nanoTime();
    if (!writer.tryApply()) {
      return false;
    }
    appliedOffset = writer.endOffset();
    metrics.applied(System.nanoTime() - began);
    appliers.onApplied(shard, CommitMark.after(last), memoryBytes);
    last = null;
    memoryBytes = 0;
    reports.accept(new Input.Applied(writer.endOffset()));
    openReachedCursors();
    lastBaseOffset = -1;
    if (mayHaveMore) {
      wake();
    }
    return true;
  }

  /** True if the batch has reached the offset of a waiting request, and so must end here. */
  private boolean isAtRequestedOffset() {
    return isAwaited()
        && cursorRequests.stream().anyMatch(request -> request.offset <= writer.endOffset());
  }

  /** Answers the requests whose offset the store has reached. The batch must have been applied. */
  private void openReachedCursors() {
    if (isAwaited()) {
      long end = writer.endOffset();
      for (CursorRequest request : cursorRequests) {
        if (request.offset <= end) {
          // Records are applied whole. If the last one spans offsets 10 to 20, a request for 15
          // gets the store at 20. In all other cases the store must be exactly at the requested
          // offset.
          openCursor(
              request,
              lastBaseOffset >= 0 && lastBaseOffset < request.offset ? end : request.offset);
        }
      }
    }
  }

  /** True while a caller of {@link #cursorAt} waits. */
  boolean isAwaited() {
    return !cursorRequests.isEmpty();
  }

  /**
   * Opens a cursor right after the first record that reaches this offset. That is the same state on
   * all replicas. The result is null if the store is past it. The caller closes the cursor or
   * cancels the future.
   */
  CompletableFuture<@Nullable StoreCursor> cursorAt(long offset) {
    CursorRequest wanted = addRequest(offset, () -> store.current().scanUncached(ScanRange.all()));
    try {
      if (store.current().appliedOffset() >= offset) {
        openCursor(wanted, offset);
      }
    } catch (StoreClosedException closed) {
      wanted.cursor.cancel(false); // or a reopened store would give a cursor that nobody closes
      throw closed;
    }
    return wanted.cursor;
  }

  /** Like {@link #cursorAt(long)}, for a scan. The calling thread does not touch the store. */
  CompletableFuture<@Nullable StoreCursor> cursorAt(long offset, ScanRange range) {
    CursorRequest wanted = addRequest(offset, () -> store.current().scan(range));
    askForTurn();
    return wanted.cursor;
  }

  private CursorRequest addRequest(long offset, Supplier<StoreCursor> opener) {
    CursorRequest wanted = new CursorRequest(offset, opener, new CompletableFuture<>());
    cursorRequests.add(wanted);
    var _ = wanted.cursor.whenComplete((cursor, failure) -> cursorRequests.remove(wanted));
    return wanted;
  }

  /**
   * Completes the request with a cursor, or with null if the store is not at the expected offset.
   */
  private void openCursor(CursorRequest wanted, long expectedOffset) {
    try {
      StoreCursor cursor = wanted.opener.get();
      if (cursor.appliedOffset() != expectedOffset || !wanted.cursor.complete(cursor)) {
        cursor.close();
        wanted.cursor.complete(null);
      }
    } catch (StoreException failed) {
      wanted.cursor.completeExceptionally(failed);
    }
  }

  /**
   * Applies what is queued, on the calling thread. If the store refuses it, the next start replays
   * it from the log. Nothing is written to the store afterwards.
   */
  void stop() {
    isStopping = true; // ends a replay that holds the lock
    finish();
  }

  private synchronized void finish() {
    boolean isRefused = false;
    while (!ended && !isRefused && (lastBaseOffset >= 0 || !queue.isEmpty())) {
      isRefused = work();
    }
    ended = true;
    cursorRequests.forEach(request -> request.cursor.complete(null));
    writer.close();
    forgetBuffers();
  }

  /** The total time of its turns. May be called from any thread. */
  long workedNanos() {
    return workedNanos;
  }

  /** The store's {@link KeyValueStore#backlog} at the last turn. May be called from any thread. */
  int backlog() {
    return backlog;
  }

  /** The reason why the store accepts no writes, or null. May be called from any thread. */
  @Nullable String problemOrNull() {
    return writer.problemOrNull();
  }
}
