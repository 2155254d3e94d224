package io.cairn.node.upkeep;

import io.cairn.node.flow.DutyCycle;
import io.cairn.node.flow.SlowCursors;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.KeyValueStore.GarbageState;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreStatistics;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the disk space of deleted and overwritten data in the node's stores. {@code PeriodicTasks}
 * calls it regularly, on one thread.
 *
 * <p>The stores take turns, and each pauses after its turn. In its turn, a store is compacted if
 * much of it is deleted, if the disk is short of space, or if the disk has no room for RocksDB's
 * own compactions. Then it is {@linkplain KeyValueStore#collectGarbage searched for other garbage}.
 */
final class Reclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(Reclaimer.class);

  /**
   * A compaction rewrites files, so it waits until this many bytes are deleted, and one part in
   * {@link #MIN_PART} of the store.
   */
  private static final long MIN_BYTES = 1 << 20;

  private static final int MIN_PART = 8;

  /** Beyond the write buffers, a search may need space for a table file. */
  private static final long SEARCH_ROOM_BYTES = 64 << 20;

  /** The least pause between two turns of a store, and the longest search in one turn. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** A store pauses this many times as long as its compaction took, so the disk serves users. */
  private static final int PAUSE_PER_COMPACTION = 20;

  /** Pauses are this many times shorter while the disk is short of space. */
  private static final int HURRY = 10;

  /** The pause after a failure. Even in a hurry it outlasts RocksDB's recovery from a full disk. */
  private static final long FAILURE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(60);

  /**
   * Gives {@link SlowCursors} time to end the cursors whose snapshots would keep the deleted data
   * through a compaction.
   */
  private static final long READERS_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Searches that find little take at most the thread's time divided by this number. */
  private static final int SEARCH_PARTS = 50;

  /** Limits how long one slow step of a search delays the next. */
  private static final long MAX_OWED_NANOS = TimeUnit.SECONDS.toNanos(3);

  private record Pause(long beganNanos, long nanos) {
    boolean isOver(long nowNanos, boolean hurries) {
      return (nowNanos - beganNanos) * (hurries ? HURRY : 1) >= nanos;
    }
  }

  /** In the order of the stores' last turns. */
  private final Map<KeyValueStore, Pause> pauses = new LinkedHashMap<>();

  /** The stores whose compaction was postponed once by {@link #READERS_PAUSE_NANOS}. */
  private final Set<KeyValueStore> waitedForReaders = new HashSet<>();

  private final LongSupplier nanos;
  private final DutyCycle searches;

  Reclaimer(LongSupplier nanos) {
    this.nanos = nanos;
    searches = new DutyCycle(SEARCH_PARTS, PAUSE_NANOS, MAX_OWED_NANOS, nanos.getAsLong());
  }

  /**
   * Gives turns to the stores that are due, and stops after the first that had work to do, because
   * the free space may have changed. Returns true if one had work.
   *
   * @param isShort true if the disk is short of space
   */
  boolean takeTurns(List<KeyValueStore> stores, long freeBytes, boolean isShort) {
    long now = nanos.getAsLong();
    pauses.keySet().retainAll(new HashSet<>(stores));
    waitedForReaders.retainAll(pauses.keySet());
    stores.forEach(store -> pauses.putIfAbsent(store, new Pause(now, PAUSE_NANOS)));
    // A quarter is left for the flushes and the logs that are written meanwhile.
    long roomBytes = freeBytes / 4 * 3;
    Set<KeyValueStore> behind = fitCompactions(stores, roomBytes);
    List<KeyValueStore> due =
        pauses.entrySet().stream()
            .filter(e -> e.getValue().isOver(now, isShort || behind.contains(e.getKey())))
            .map(Map.Entry::getKey)
            .toList();
    for (KeyValueStore store : due) {
      try {
        if (takeTurn(store, freeBytes, roomBytes, isShort, behind.contains(store))) {
          return true;
        }
      } catch (StoreClosedException | StoreException failed) {
        // Nothing is lost. If the store is broken, the applier gets the same error and decides.
        LOG.debug("A store keeps its deleted data for now: {}", failed.getMessage());
        pause(store, FAILURE_PAUSE_NANOS);
      }
    }
    return false;
  }

  /** Returns the stores that wait for a compaction which they have no room to do themselves. */
  private static Set<KeyValueStore> fitCompactions(List<KeyValueStore> stores, long roomBytes) {
    Set<KeyValueStore> behind = new HashSet<>();
    for (KeyValueStore store : stores) {
      try {
        if (store.fitCompactions(roomBytes)) {
          behind.add(store);
        }
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("A store keeps its limits for now: {}", failed.getMessage());
      }
    }
    return behind;
  }

  private boolean takeTurn(
      KeyValueStore store, long freeBytes, long roomBytes, boolean isShort, boolean isBehind) {
    long began = nanos.getAsLong();
    long deleted = store.deletedBytes();
    StoreStatistics sizes = store.statistics();
    // The work begins with a flush. One that finds no space would stop the store's deletes, too.
    long leftBytes = freeBytes - sizes.memoryBytes();
    long leastBytes = Math.max(MIN_BYTES, (sizes.diskBytes() + sizes.memoryBytes()) / MIN_PART);
    boolean compacts = leftBytes > MIN_BYTES && (isBehind || deleted >= (isShort ? 1 : leastBytes));
    if (compacts && isShort && !store.openCursors().isEmpty() && waitedForReaders.add(store)) {
      pause(store, READERS_PAUSE_NANOS);
      return false;
    }
    waitedForReaders.remove(store);
    if (compacts) {
      store.reclaim(roomBytes);
    } else if (!searches.isDue(began)) {
      return false; // it keeps its place in the queue
    }
    long pauseNanos = Math.max(PAUSE_NANOS, PAUSE_PER_COMPACTION * (nanos.getAsLong() - began));
    boolean hasGarbage = leftBytes > SEARCH_ROOM_BYTES && search(store, roomBytes);
    pause(store, hasGarbage ? 0 : pauseNanos);
    return compacts || hasGarbage;
  }

  /**
   * Collects a store's garbage in steps. Steps that find little are rationed, but those that remove
   * much are not, so that they keep up with the writers. Returns true if the turn ended with
   * garbage left.
   */
  private boolean search(KeyValueStore store, long roomBytes) {
    long end = nanos.getAsLong() + PAUSE_NANOS;
    while (true) {
      long began = nanos.getAsLong();
      GarbageState left = store.collectGarbage(roomBytes);
      long now = nanos.getAsLong();
      if (left != GarbageState.MORE_GARBAGE) {
        searches.onWork(began, now - began);
        if (left == GarbageState.DONE || !searches.isDue(now)) {
          return false;
        }
      } else if (now - end >= 0) {
        return true;
      }
    }
  }

  private void pause(KeyValueStore store, long pauseNanos) {
    pauses.remove(store);
    pauses.put(store, new Pause(nanos.getAsLong(), pauseNanos));
  }
}
