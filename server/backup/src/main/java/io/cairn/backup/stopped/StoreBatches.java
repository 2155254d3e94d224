package io.cairn.backup.stopped;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreException;
import java.util.concurrent.locks.LockSupport;

/** Writes batches to a store that no node serves, and waits while the store is busy. */
public final class StoreBatches {
  private static final long RETRY_NANOS = 20_000_000;

  private StoreBatches() {}

  /** Applies the batch and clears it. A store is busy until its compactions have caught up. */
  public static void apply(StoreBatch batch, KeyValueStore store, long appliedOffset) {
    while (true) {
      try {
        store.apply(batch, appliedOffset);
        batch.clear();
        return;
      } catch (StoreException refused) {
        if (refused.category() != StoreException.Category.BUSY) {
          throw refused;
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }
}
