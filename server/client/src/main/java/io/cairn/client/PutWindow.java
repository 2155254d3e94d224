package io.cairn.client;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** Keeps many puts of one thread under way at once. */
final class PutWindow implements AutoCloseable {

  private static final int MAX_PUTS = 2_048;
  private static final int MAX_BYTES = 4 << 20;

  private record Put(CompletableFuture<Long> call, int bytes) {}

  private final AsyncCairnClient client;
  private final Queue<Put> open = new ArrayDeque<>();
  private long openBytes;

  PutWindow(AsyncCairnClient client) {
    this.client = client;
  }

  /** Sends a put. May throw the failure of an earlier one. */
  void put(byte[] key, byte[] value, WriteOption... options) {
    Put put = new Put(client.put(key, value, options), key.length + value.length);
    open.add(put);
    openBytes += put.bytes;
    while (!open.isEmpty()
        && (open.element().call.isDone() || open.size() >= MAX_PUTS || openBytes >= MAX_BYTES)) {
      awaitOldest();
    }
  }

  private void awaitOldest() {
    Put oldest = open.remove();
    openBytes -= oldest.bytes;
    CairnClient.await(oldest.call, true);
  }

  /** Waits for all puts, even after a failure, so that none overtakes the caller's next write. */
  @Override
  public void close() {
    CairnException first = null;
    while (!open.isEmpty()) {
      try {
        awaitOldest();
      } catch (CairnException failed) {
        first = first == null ? failed : first;
      }
    }
    if (first != null) {
      throw first;
    }
  }
}
