package io.cairn.node.kv.read;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Threads for reads that may wait for the disk. Reads of single keys, reads of several keys, and
 * scans have separate threads, so that a get never waits for the others.
 */
public final class ReadPool implements AutoCloseable {
  private final ThreadPoolExecutor readers;
  private final ThreadPoolExecutor multiReaders;
  private final ThreadPoolExecutor scanners;
  private final DiskReads diskReads;
  private final DiskReads multiReads;
  private final HeldCursors heldCursors = new HeldCursors();

  public ReadPool(NodeConfig config, FailStop failStop) {
    int threads = config.storage().readThreads();
    readers = pool("cairn-read-%d", failStop, threads, threads);
    diskReads = new DiskReads(readers, threads, System::nanoTime);
    multiReaders = pool("cairn-multi-read-%d", failStop, threads, threads);
    multiReads = new DiskReads(multiReaders, threads, System::nanoTime);
    // At most two tasks are queued per slot in OpenScans: one for the scan that holds the slot, and
    // one for the scan that lost it.
    scanners = pool("cairn-scan-%d", failStop, threads, 2 * config.limits().maxScans() + 1);
  }

  private static ThreadPoolExecutor pool(String name, FailStop failStop, int threads, int queue) {
    ThreadFactory factory = NodeThread.factory(name, failStop);
    return new ThreadPoolExecutor(
        threads, threads, 0, TimeUnit.SECONDS, new ArrayBlockingQueue<>(queue), factory);
  }

  /** Reads single keys. */
  public DiskReads diskReads() {
    return diskReads;
  }

  /** Runs reads of several keys. */
  public DiskReads multiReaders() {
    return multiReads;
  }

  /**
   * Starts further readers if reads wait behind one that hangs. Call it at each tick.
   *
   * @return the age of the oldest get under way, in milliseconds
   */
  public long checkStalls() {
    diskReads.startReaderIfNeeded();
    multiReads.startReaderIfNeeded();
    return diskReads.waitMillis();
  }

  /** Returns the {@link Occupancy#busyNanos} of the gets and the multi-gets. */
  public long busyNanos() {
    return diskReads.busyNanos() + multiReads.busyNanos();
  }

  HeldCursors heldCursors() {
    return heldCursors;
  }

  public Executor scanners() {
    return scanners;
  }

  /** Waits until all reads have ended. Afterwards, no reader uses a store. */
  @Override
  public void close() {
    diskReads.close();
    multiReads.close();
    List.of(readers, multiReaders, scanners).forEach(pool -> NodeThread.end(pool, 60));
  }
}
