package io.cairn.node.upkeep;

import io.cairn.node.shard.Shard;
import io.cairn.node.shard.TimeShare;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The estimated number of keys in each store. An estimate reads data, so one thread makes them in
 * the background, and status and metrics report the last one.
 */
final class KeyCounts {
  private static final Logger LOG = LoggerFactory.getLogger(KeyCounts.class);

  /** Estimates take one part in this many of the thread's time. */
  private static final int TIME_PARTS = 250;

  /** Small, because all that an idle node has saved is spent in the first seconds of a load. */
  private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Limits how long one slow estimate delays the next. */
  private static final long MOST_OWED_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** An estimate is kept until one part in this many of the store may have changed. */
  private static final int CHANGED_PARTS = 20;

  private static final int SHRUNK_PARTS = 8;

  /** A quiet store with at most this many keys and changes is counted outside the budget. */
  private static final long TINY_ENTRIES = 1000;

  /**
   * A larger one is this often unless it is steady, so that its count is right soon after an
   * import.
   */
  private static final long EXTRA_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * An estimate, and the state of the store before it was made.
   *
   * @param isSteady true if many writes before it had little effect on the number of keys
   */
  private record Count(
      KeyValueStore store,
      long keys,
      long appliedOffset,
      long liveBytes,
      boolean hadDeleted,
      boolean isSteady,
      long atNanos) {}

  private final Map<Integer, Count> counts = new ConcurrentHashMap<>();
  private final Map<Integer, Long> seenOffsets = new HashMap<>();
  private final Map<Integer, Long> extraAtNanos = new HashMap<>();
  private final LongSupplier nanos;
  private final TimeShare share;

  KeyCounts(LongSupplier nanos) {
    this.nanos = nanos;
    share = new TimeShare(TIME_PARTS, SAVED_NANOS, MOST_OWED_NANOS, nanos.getAsLong());
  }

  /** Returns 0 until the first estimate. Any thread. */
  long of(int shard) {
    Count count = counts.get(shard);
    return count == null ? 0 : count.keys;
  }

  /** Renews the estimates that may be wrong by now, the oldest first. */
  void update(List<Shard> held) {
    long now = nanos.getAsLong();
    Set<Integer> numbers = held.stream().map(Shard::number).collect(Collectors.toSet());
    counts.keySet().retainAll(numbers);
    seenOffsets.keySet().retainAll(numbers);
    extraAtNanos.keySet().retainAll(numbers);
    List<Shard> ordered =
        held.stream().sorted(Comparator.comparing(shard -> madeAt(shard, now))).toList();
    for (Shard shard : ordered) {
      try {
        maybeEstimate(shard.number(), shard.store(), shard.status().logEndOffset());
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("Shard {}: its keys are not counted: {}", shard.number(), failed.getMessage());
      }
    }
  }

  private long madeAt(Shard shard, long now) {
    Count count = counts.get(shard.number());
    return count == null ? Long.MIN_VALUE : count.atNanos - now;
  }

  void maybeEstimate(int shard, KeyValueStore store, long logEnd) {
    long began = nanos.getAsLong();
    Count last = counts.get(shard);
    long applied = store.appliedOffset();
    // By the log: the store of a busy shard may get a batch only once a second.
    boolean isQuiet = Long.valueOf(logEnd).equals(seenOffsets.put(shard, logEnd));
    if (last != null && last.store == store && !isDue(shard, last, applied, isQuiet)) {
      return;
    }
    long bytes = liveBytes(store);
    boolean hasDeleted = store.deletedBytes() > 0;
    long keys = last == null ? 0 : last.keys;
    try {
      keys = store.estimateKeys();
    } finally { // a damaged store is not read again and again
      long writes = last == null ? 0 : applied - last.appliedOffset;
      boolean isSteady = last != null && writes > TINY_ENTRIES + 2 * Math.abs(keys - last.keys);
      counts.put(shard, new Count(store, keys, applied, bytes, hasDeleted, isSteady, began));
      share.onWork(began, nanos.getAsLong() - began);
    }
  }

  private boolean isDue(int shard, Count last, long applied, boolean isQuiet) {
    if (applied == last.appliedOffset && !last.hadDeleted) {
      return false;
    }
    // One operation may delete any number of keys: a clear, or a split.
    if (liveBytes(last.store) < last.liveBytes - last.liveBytes / SHRUNK_PARTS) {
      return true;
    }
    boolean hasChanged =
        applied - last.appliedOffset > last.keys / CHANGED_PARTS
            || last.hadDeleted != (last.store.deletedBytes() > 0);
    boolean isTiny = last.keys + applied - last.appliedOffset <= TINY_ENTRIES;
    return hasChanged
        && (share.isDue(nanos.getAsLong())
            || (isQuiet && (isTiny || (!last.isSteady && takeExtra(shard)))));
  }

  private boolean takeExtra(int shard) {
    long now = nanos.getAsLong();
    Long last = extraAtNanos.get(shard);
    if (last != null && now - last < EXTRA_EVERY_NANOS) {
      return false;
    }
    extraAtNanos.put(shard, now);
    return true;
  }

  /** Leaves out the data in memory, which comes and goes with each flush. */
  private static long liveBytes(KeyValueStore store) {
    return Math.max(0, store.statistics().diskBytes() - store.deletedBytes());
  }
}
