package io.cairn.node.upkeep;

import io.cairn.node.shard.TimeShare;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.KeyValueStore.Tidiness;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the stores {@linkplain KeyValueStore#tidy tidy up} in turn. A search that finds little gets
 * a small part of the time. Removing garbage gets what it needs, so that it keeps up with the
 * writers. Used by one thread.
 */
final class TidyTurns {
  private static final Logger LOG = LoggerFactory.getLogger(TidyTurns.class);

  /** Searches take one part in this many of the thread's time. */
  private static final int TIME_PARTS = 50;

  /** Limits how long one slow search delays the next. */
  private static final long MOST_OWED_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** The time between two rounds of one store, and before its first. */
  private static final long ROUND_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Beyond the write buffers, a step may need space for a table file. */
  private static final long LEAST_FREE_BYTES = 64 << 20;

  private record Turn(long dueNanos, boolean hasGarbage) {}

  private final Map<KeyValueStore, Turn> turns = new HashMap<>();
  private final TimeShare searches =
      new TimeShare(TIME_PARTS, TURN_NANOS, MOST_OWED_NANOS, System.nanoTime());

  /** Returns true if a store has more garbage. */
  boolean maybeTidy(List<KeyValueStore> stores, long freeBytes) {
    long began = System.nanoTime();
    turns.keySet().retainAll(new HashSet<>(stores));
    stores.forEach(store -> turns.putIfAbsent(store, new Turn(began + ROUND_PAUSE_NANOS, false)));
    List<Map.Entry<KeyValueStore, Turn>> due =
        turns.entrySet().stream()
            .filter(entry -> entry.getValue().dueNanos - began <= 0)
            .sorted(Comparator.comparing(entry -> entry.getValue().dueNanos - began))
            .toList();
    for (Map.Entry<KeyValueStore, Turn> entry : due) {
      long now = System.nanoTime();
      if (now - began < TURN_NANOS && (entry.getValue().hasGarbage || searches.isDue(now))) {
        entry.setValue(step(entry.getKey(), freeBytes));
      }
    }
    return turns.values().stream().anyMatch(Turn::hasGarbage);
  }

  private Turn step(KeyValueStore store, long freeBytes) {
    long began = System.nanoTime();
    Tidiness left = Tidiness.DONE;
    try {
      if (freeBytes > store.statistics().memoryBytes() + LEAST_FREE_BYTES) {
        left = store.tidy(freeBytes / 2);
      }
    } catch (StoreClosedException | StoreException failed) {
      LOG.debug("A store keeps its garbage for now: {}", failed.getMessage());
    }
    long now = System.nanoTime();
    if (left != Tidiness.MORE_GARBAGE) {
      searches.onWork(began, now - began);
    }
    return new Turn(
        left == Tidiness.DONE ? now + ROUND_PAUSE_NANOS : now, left == Tidiness.MORE_GARBAGE);
  }
}
