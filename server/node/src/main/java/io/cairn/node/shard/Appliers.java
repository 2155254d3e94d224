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

/** The threads that run the {@link Applier}s of all shards, and the memory of their batches. */
final class Appliers implements AutoCloseable {
  /** How many shards may apply a small batch in one tick. */
  static final int SMALL_BATCHES_PER_TICK = 4;

  private static final long CLOSE_SECONDS = 60;

  private final ScheduledThreadPoolExecutor threads;
  private final AtomicInteger smallBatches = new AtomicInteger(SMALL_BATCHES_PER_TICK);

  private final Listener listener;
  private final Account buffers;

  /** The records that all streams may hold back. Most memory stays free for a burst of writes. */
  private final long streamBytes;

  private final AtomicInteger streams = new AtomicInteger();
  private volatile int lastStreams;

  /** Hears of each batch before its replica does. */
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

  /** Counts a shard that has a stream of writes in this tick. Returns what it may hold back. */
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
