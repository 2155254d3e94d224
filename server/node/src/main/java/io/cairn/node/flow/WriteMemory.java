package io.cairn.node.flow;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Collection;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Flushes the fullest stores before the node's write memory is used up. At seven eighths RocksDB
 * would flush whichever store is written, again and again, while idle stores keep the memory. It
 * does so even at half, while buffers that wait for their flush take the rest. Used by one thread.
 */
public final class WriteMemory {
  private static final Logger LOG = LoggerFactory.getLogger(WriteMemory.class);

  /** An empty write buffer takes a little memory too, which no flush frees. */
  private static final long MIN_BYTES = 32 << 10;

  /** A store is idle when it has not been written for this many checks. */
  private static final int IDLE_CHECKS = 10;

  private record Use(KeyValueStore store, long appliedOffset, long bytes, long writtenCheck) {}

  private final long limitBytes;
  private IdentityHashMap<KeyValueStore, Use> uses = new IdentityHashMap<>();
  private long checks;

  public WriteMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Above three quarters of the limit, flushes until at most half of it is used. Idle stores may
   * keep only a quarter.
   */
  public void maybeFlush(List<KeyValueStore> stores) {
    checks++;
    measure(stores, false);
    if (bytes(uses.values()) <= limitBytes / 4 * 3 && bytes(idle()) <= limitBytes / 4) {
      return;
    }
    measure(stores, true); // others may have flushed a store since it was measured
    flushDownTo(limitBytes / 4, idle());
    if (bytes(uses.values()) > limitBytes / 4 * 3) {
      flushDownTo(limitBytes / 2, List.copyOf(uses.values()));
    }
  }

  private List<Use> idle() {
    return uses.values().stream().filter(use -> checks - use.writtenCheck >= IDLE_CHECKS).toList();
  }

  private static long bytes(Collection<Use> some) {
    return some.stream().mapToLong(Use::bytes).sum();
  }

  private void flushDownTo(long mostBytes, List<Use> some) {
    long bytes = bytes(some);
    for (Use use : some.stream().sorted(Comparator.comparingLong(Use::bytes).reversed()).toList()) {
      if (bytes <= mostBytes || use.bytes < MIN_BYTES) {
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

  /**
   * @param asksAll false to ask only the stores that were written since the last time
   */
  private void measure(List<KeyValueStore> stores, boolean asksAll) {
    IdentityHashMap<KeyValueStore, Use> newer = new IdentityHashMap<>(stores.size());
    for (KeyValueStore store : stores) {
      try {
        Use use = uses.get(store);
        long applied = store.appliedOffset();
        if (use == null || use.appliedOffset != applied) {
          use = new Use(store, applied, store.unflushedBytes(), checks);
        } else if (asksAll) {
          use = new Use(store, applied, store.unflushedBytes(), use.writtenCheck);
        }
        newer.put(store, use);
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store is not measured: {}", failed.getMessage());
      }
    }
    uses = newer;
  }
}
