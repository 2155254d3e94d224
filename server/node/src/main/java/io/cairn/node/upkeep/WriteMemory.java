package io.cairn.node.upkeep;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes the fullest stores before the node's write memory is used up. At seven eighths RocksDB
 * would flush whichever store is written, again and again, while idle stores keep the memory. Used
 * by one thread.
 */
final class WriteMemory {
  private static final Logger LOG = LoggerFactory.getLogger(WriteMemory.class);

  /** An empty write buffer takes a little memory too, which no flush frees. */
  private static final long LEAST_BYTES = 32 << 10;

  private record Use(KeyValueStore store, long appliedOffset, long bytes) {}

  private final long limitBytes;
  private IdentityHashMap<KeyValueStore, Use> uses = new IdentityHashMap<>();

  WriteMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Above three quarters of the limit, flushes until at most half of it is used. */
  void maybeFlush(List<KeyValueStore> stores) {
    if (measure(stores) <= limitBytes / 4 * 3) {
      return;
    }
    uses.clear(); // others may have flushed a store since it was measured
    long bytes = measure(stores);
    if (bytes <= limitBytes / 4 * 3) {
      return;
    }
    List<Use> fullestFirst = new ArrayList<>(uses.values());
    fullestFirst.sort(Comparator.comparing(Use::bytes).reversed());
    for (Use use : fullestFirst) {
      if (bytes <= limitBytes / 2 || use.bytes < LEAST_BYTES) {
        break;
      }
      try {
        use.store.flush();
        bytes -= use.bytes;
        uses.remove(use.store);
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store is not flushed: {}", failed.getMessage()); // its applier decides
      }
    }
  }

  /** Asks only the stores that were written since the last time. */
  private long measure(List<KeyValueStore> stores) {
    IdentityHashMap<KeyValueStore, Use> newer = new IdentityHashMap<>(stores.size());
    long bytes = 0;
    for (KeyValueStore store : stores) {
      try {
        Use use = uses.get(store);
        long applied = store.appliedOffset();
        if (use == null || use.appliedOffset != applied) {
          use = new Use(store, applied, store.unflushedBytes());
        }
        newer.put(store, use);
        bytes += use.bytes;
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store is not measured: {}", failed.getMessage());
      }
    }
    uses = newer;
    return bytes;
  }
}
