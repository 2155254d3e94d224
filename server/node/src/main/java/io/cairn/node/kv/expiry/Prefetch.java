package io.cairn.node.kv.expiry;

import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.record.Key;
import io.cairn.storage.KeyValueStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Reads keys into a store's cache in parallel, so that a slow disk does not serialize the sweep.
 */
final class Prefetch implements AutoCloseable {
  private static final int THREADS = 16;

  private final ThreadPoolExecutor pool;

  Prefetch(FailStop failStop) {
    pool = NodeThread.pool("cairn-prefetch-%d", THREADS, failStop);
    // If a task were dropped, read() would wait forever.
    pool.setRejectedExecutionHandler(new ThreadPoolExecutor.AbortPolicy());
  }

  /** Returns when all keys are read. Errors are left to the reads that follow. */
  void read(KeyValueStore store, List<Key> keys) {
    CompletableFuture.allOf(
            keys.stream()
                .map(key ->
                    CompletableFuture.runAsync(() -> store.prefetch(key.toByteArray()), pool))
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(unread -> null)
        .join();
  }

  @Override
  public void close() {
    NodeThread.end(pool, 60);
  }
}
