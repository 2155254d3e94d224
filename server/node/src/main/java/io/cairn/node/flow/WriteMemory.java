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
 * Flushes the fullest stores before the <i>write memory</i> is used up, which is the memory that
 * the memtables of all stores share ({@code storage.write-memory}).
 *
 * <p>RocksDB enforces that limit itself, but picks the wrong store. Once the memtables take seven
 * eighths of the memory, it flushes whichever store is being written, again and again, while idle
 * stores keep their memory. It does so already at half of the memory, if memtables that are waiting
 * for their flush take the rest. This class therefore flushes earlier, and starts with the largest
 * memtables. Used by one thread.
 */
public final class WriteMemory {
  private static final Logger LOG = LoggerFactory.getLogger(WriteMemory.class);

  /**
   * A store with less is not flushed. Even an empty memtable takes a little memory, which no flush
   * frees.
   */
  private static final long MIN_BYTES = 32 << 10;

  /**
   * A store is idle when it has not been written for this many <i>checks</i>, which are the calls
   * of {@link #maybeFlush}.
   */
  private static final int IDLE_CHECKS = 10;

  /**
   * The last measurement of a store.
   *
   * @param appliedOffset changes whenever the store is written
   * @param bytes the memory of the data whose flush has not begun
   * @param writtenCheck the number of the last check that found the store written
   */
  private record Use(KeyValueStore store, long appliedOffset, long bytes, long writtenCheck) {}

  private final long limitBytes;
  private IdentityHashMap<KeyValueStore, Use> uses = new IdentityHashMap<>();
  private long checks;

  public WriteMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Flushes idle stores until together they use at most a quarter of the limit. If all stores
   * together still use more than three quarters, flushes until they use at most half. Waits for the
   * flushes.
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
        // Reacting to a failed store is left to the applier, which writes to it.
        LOG.debug("A store is not flushed: {}", failed.getMessage());
      }
    }
  }

  /**
   * Updates the measurements of the stores.
   *
   * @param asksAll false to measure only the stores that were written since their last measurement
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
