package io.cairn.node.upkeep;

import io.cairn.node.shard.Shard;
import io.cairn.node.shard.TimeShare;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoreStatistics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the space of deleted keys back to the disk, one store at a time. That means rewriting
 * files, so it waits until much of a store is deleted, unless the disk is short of space. Used by
 * one thread.
 */
final class Reclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(Reclaimer.class);

  private static final long LEAST_BYTES = 1 << 20;
  private static final int LEAST_PART = 8;

  /** Each shard gets one part in this many of the time, so that the disk serves users. */
  private static final int TIME_PARTS = 21;

  private static final int TIME_PARTS_IF_SHORT = 3;
  private static final long LEAST_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A shard's last turn. It counts in both shares, because space may run short during the rest. */
  private record Turn(TimeShare usual, TimeShare ifShort) {}

  private record Candidate(Shard shard, KeyValueStore store, long deletedBytes) {}

  private final Map<Integer, Turn> turns = new HashMap<>();

  /** Works on the store that has most to give back, if any is worth it. Returns true if one was. */
  boolean maybeReclaim(List<Shard> held, long freeBytes) {
    turns.keySet().retainAll(held.stream().map(Shard::number).toList());
    List<Candidate> candidates = new ArrayList<>();
    for (Shard shard : held) {
      try {
        boolean isShort = shard.log().isShortOfSpace();
        KeyValueStore store = shard.store();
        long deleted = hasRested(shard, isShort) ? store.deletedBytes() : 0;
        if (deleted > 0 && isWorthIt(deleted, store.statistics(), isShort, freeBytes)) {
          candidates.add(new Candidate(shard, store, deleted));
        }
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("Shard {} is not measured: {}", shard.number(), failed.getMessage());
      }
    }
    candidates.stream()
        .max(Comparator.comparing(Candidate::deletedBytes))
        .ifPresent(best -> reclaim(best, freeBytes));
    return !candidates.isEmpty();
  }

  private boolean hasRested(Shard shard, boolean isShort) {
    Turn last = turns.get(shard.number());
    return last == null || (isShort ? last.ifShort : last.usual).isDue(System.nanoTime());
  }

  /** The work begins with a flush. One that finds no space would stop the store's deletes, too. */
  static boolean isWorthIt(long deleted, StoreStatistics store, boolean isShort, long freeBytes) {
    long bytes = store.diskBytes() + store.memoryBytes();
    return freeBytes > store.memoryBytes() + LEAST_BYTES
        && (isShort || deleted >= Math.max(LEAST_BYTES, bytes / LEAST_PART));
  }

  private void reclaim(Candidate candidate, long freeBytes) {
    int number = candidate.shard.number();
    long began = System.nanoTime();
    try {
      candidate.store.reclaim(freeBytes / 2);
    } catch (StoreClosedException | StoreException failed) {
      // Nothing is lost. If the store is broken, the applier gets the same error and decides.
      LOG.info("Shard {}: its deleted keys stay on disk for now: {}", number, failed.getMessage());
    }
    turns.put(number, new Turn(spent(TIME_PARTS, began), spent(TIME_PARTS_IF_SHORT, began)));
  }

  private static TimeShare spent(int parts, long beganNanos) {
    long tookNanos = Math.max(System.nanoTime() - beganNanos, LEAST_PERIOD_NANOS / parts);
    TimeShare share = new TimeShare(parts, 0, tookNanos, beganNanos);
    share.onWork(beganNanos, tookNanos);
    return share;
  }
}
