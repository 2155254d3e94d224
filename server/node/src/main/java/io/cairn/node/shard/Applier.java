package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Input;
import io.cairn.storage.KeyValueStore;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes committed records to the store. All queued records are written as one batch.
 *
 * <p>While the store is full or busy, it tries again, because the log has the data. Any other error
 * stops the node. The queue is bounded, because the replica refuses writes when {@code
 * limits.max-unapplied} bytes wait here.
 */
final class Applier extends Worker<LogRecord> {
  private final StoreWriter writer;
  private final ShardMetrics metrics;
  private final FailStop failStop;
  private final Consumer<Input> reports;

  /** True once records were skipped. Later ones must then never reach the store. */
  private boolean gaveUp;

  Applier(
      int shard,
      KeyValueStore store,
      FailStop failStop,
      ShardMetrics metrics,
      Consumer<Input> reports) {
    super("cairn-apply-" + shard, failStop);
    this.failStop = failStop;
    this.writer = new StoreWriter(shard, store);
    this.metrics = metrics;
    this.reports = reports;
  }

  @Override
  void work(List<LogRecord> records) {
    int last = records.size() - 1;
    for (int i = 0; i <= last && !gaveUp; i++) {
      writer.add(records.get(i));
      if (i == last || writer.isFull()) {
        apply();
      }
    }
  }

  /**
   * Applies the batch. If the node stops before the store accepts the batch, the next start replays
   * it from the log.
   */
  private void apply() {
    long began = System.nanoTime();
    if (writer.apply(() -> isStopping() || failStop.hasFailed())) {
      metrics.applied(System.nanoTime() - began);
      reports.accept(new Input.Applied(writer.endOffset()));
    } else {
      gaveUp = true;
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
