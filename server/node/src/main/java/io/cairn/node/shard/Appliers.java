package io.cairn.node.shard;

import io.cairn.node.flow.Account;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.replica.CommitMark;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The threads on which the {@link Applier}s of all shards write committed records to their stores,
 * and the limits that those shards share.
 *
 * <p>Each shard collects records into a batch before it applies them, and decides at each
 * <i>tick</i> (50 ms) whether to wait longer. Two limits bear on that decision. Only a few shards
 * per tick may apply a <i>small batch</i>, one that is not full and not yet due, because each batch
 * costs a wake-up and a call of RocksDB. And the shards that have a <i>stream</i>, a sustained flow
 * of writes, collect larger batches, for which they share a fixed amount of memory.
 */
final class Appliers implements AutoCloseable {
  /** How many shards may apply a small batch in one tick. */
  static final int SMALL_BATCHES_PER_TICK = 4;

  private static final long CLOSE_SECONDS = 60;

  private final ScheduledThreadPoolExecutor threads;
  private final AtomicInteger smallBatches = new AtomicInteger(SMALL_BATCHES_PER_TICK);

  private final Listener listener;

  /** The budget for the buffers that appliers keep from one batch to the next. */
  private final Account buffers;

  /**
   * The bytes of records that all shards with a stream may collect together. It is an eighth of the
   * memory for unapplied records, so that most of that stays free for a burst of writes.
   */
  private final long streamBytes;

  /** The number of shards that have reported a stream in this tick so far. */
  private final AtomicInteger streams = new AtomicInteger();

  /** The number of shards that reported a stream in the previous tick. */
  private volatile int lastStreams;

  /**
   * Is told of each applied batch before the shard's replica is. It gets the epoch and the end
   * offset of the batch, and the heap size of its records.
   */
  interface Listener {
    void onApplied(int shard, CommitMark mark, long memoryBytes);
  }

  Appliers(FailStop failStop, HeapAccount heap, Listener listener) {
    this.listener = listener;
    buffers = heap.of(HeapAccount.Use.BATCH_BUFFERS);
    streamBytes = heap.budget().replicas().pendingBytes() / 8;
    threads =
        new ScheduledThreadPoolExecutor( // its queue has one task for each shard at most
            Math.min(
                StoreWriter.mostAtOnce(heap.budget()),
                Math.max(2, Runtime.getRuntime().availableProcessors())),
            NodeThread.factory("cairn-apply-%d", failStop),
            new ThreadPoolExecutor.DiscardPolicy());
    threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // an applier reports its own failure
  void run(Runnable turn, long delayNanos) {
    threads.schedule(turn, delayNanos, TimeUnit.NANOSECONDS);
  }

  void onApplied(int shard, CommitMark mark, long memoryBytes) {
    listener.onApplied(shard, mark, memoryBytes);
  }

  /** Counts buffers that an applier keeps, or frees if negative. Returns false beyond the limit. */
  boolean keep(long bytes) {
    return buffers.used().addAndGet(bytes) <= buffers.limit();
  }

  void onTick() {
    smallBatches.set(SMALL_BATCHES_PER_TICK);
    lastStreams = streams.getAndSet(0);
  }

  /**
   * Counts a shard that has a stream in this tick, and returns its equal share of the memory for
   * streams. The count of this tick is still incomplete, so that of the previous tick is used if it
   * is higher.
   */
  long takeStreamBytes() {
    return streamBytes / Math.max(lastStreams, streams.incrementAndGet());
  }

  /** True if the caller gets one of this tick's small batches. */
  boolean takeSmallBatch() {
    return smallBatches.get() > 0 && smallBatches.getAndDecrement() > 0;
  }

  /** Call it after all appliers have stopped. */
  @Override
  public void close() {
    NodeThread.end(threads, CLOSE_SECONDS);
  }
}
