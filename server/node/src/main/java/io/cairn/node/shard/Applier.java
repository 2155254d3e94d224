package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Input;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes committed records to the store. All queued records are written as one batch.
 *
 * <p>While the store is full or busy, it tries again, because the log has the data. Any other error
 * stops the node, or only this replica if it is damage in a cluster. The queue is bounded, because
 * the replica refuses writes when {@code limits.max-unapplied} bytes wait here.
 */
final class Applier extends Worker<LogRecord> {
  /** A wish for a cursor on the store as it is after the first record that reaches the offset. */
  private record Halt(long offset, CompletableFuture<@Nullable StoreCursor> cursor) {}

  private final KeyValueStore store;
  private final StoreWriter writer;
  private final ShardMetrics metrics;
  private final FailStop failStop;
  private final Consumer<Input> reports;
  private final Predicate<RuntimeException> outlives;

  /** True once records were skipped. Later ones must then never reach the store. */
  private boolean gaveUp;

  private volatile @Nullable Halt halt;

  /**
   * @param outlives returns true for an error that is repaired by replacing the replica
   */
  Applier(
      int shard,
      KeyValueStore store,
      FailStop failStop,
      ShardMetrics metrics,
      Consumer<Input> reports,
      Predicate<RuntimeException> outlives) {
    super("cairn-apply-" + shard, failStop);
    this.failStop = failStop;
    this.writer = new StoreWriter(shard, store);
    this.metrics = metrics;
    this.reports = reports;
    this.outlives = outlives;
    this.store = store;
  }

  @Override
  void work(List<LogRecord> records) {
    int last = records.size() - 1;
    for (int i = 0; i <= last && !gaveUp; i++) {
      long before = writer.endOffset();
      writer.add(records.get(i));
      Halt wanted = halt;
      if (wanted != null && writer.endOffset() >= wanted.offset && !wanted.cursor.isDone()) {
        apply();
        offer(wanted, !gaveUp && before < wanted.offset ? writer.endOffset() : -1);
      } else if (i == last || writer.isFull()) {
        apply();
      }
    }
  }

  /**
   * Opens a cursor right after the first record that reaches this offset. That is the same state on
   * all replicas. The result is null if the store is past it. One caller at a time, who closes the
   * cursor or cancels the future.
   */
  CompletableFuture<@Nullable StoreCursor> cursorAt(long offset) {
    Halt wanted = new Halt(offset, new CompletableFuture<>());
    halt = wanted;
    if (store.appliedOffset() >= offset) {
      offer(wanted, offset);
    }
    return wanted.cursor;
  }

  private void offer(Halt wanted, long appliedOffset) {
    try {
      StoreCursor cursor = store.scanUncached(ScanRange.all());
      if (cursor.appliedOffset() != appliedOffset || !wanted.cursor.complete(cursor)) {
        cursor.close();
        wanted.cursor.complete(null);
      }
    } catch (StoreException failed) {
      wanted.cursor.completeExceptionally(failed);
    }
  }

  /**
   * Applies the batch. If the node stops before the store accepts the batch, the next start replays
   * it from the log.
   */
  private void apply() {
    long began = System.nanoTime();
    if (tryApply()) {
      metrics.applied(System.nanoTime() - began);
      reports.accept(new Input.Applied(writer.endOffset()));
    } else {
      gaveUp = true;
    }
  }

  private boolean tryApply() {
    try {
      return writer.apply(() -> isStopping() || failStop.hasFailed());
    } catch (StoreException refused) {
      if (!outlives.test(refused)) {
        throw refused;
      }
      return false;
    }
  }

  @Override
  void end(List<LogRecord> undone) {
    writer.close();
  }

  /** The reason why the store accepts no writes, or null. Any thread. */
  @Nullable String problemOrNull() {
    return writer.problemOrNull();
  }
}
