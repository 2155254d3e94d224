package io.cairn.node.upkeep;

import io.cairn.node.flow.DutyCycle;
import io.cairn.node.shard.Shard;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The estimated number of keys in each store. An estimate reads data, so one thread makes them in
 * the background, and status and metrics report the last one. A store is counted when it is opened,
 * and again after writes, as often as a small share of the time allows.
 */
final class KeyCounts {
  private static final Logger LOG = LoggerFactory.getLogger(KeyCounts.class);

  /** Estimates take at most one part in this many of the time: 4 ms of work earn a pause of 1 s. */
  private static final int TIME_PARTS = 250;

  /**
   * Time without estimates is credited against later pauses, up to this much. The limit is small,
   * because an idle node spends all its credit in the first seconds of a load.
   */
  private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A slower estimate counts as this long, which limits the pause after it. */
  private static final long MAX_COUNTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A shard's last estimate.
   *
   * @param store the store that was counted; another instance means that it has been reopened
   * @param appliedOffset the store's applied offset then, which shows whether it was written since
   * @param atNanos when the estimate began
   */
  private record Count(KeyValueStore store, long keys, long appliedOffset, long atNanos) {}

  private final Map<Integer, Count> counts = new ConcurrentHashMap<>();
  private final LongSupplier nanos;

  /** Enforces the pauses between estimates, for all stores together. */
  private final DutyCycle share;

  KeyCounts(LongSupplier nanos) {
    this.nanos = nanos;
    share = new DutyCycle(TIME_PARTS, SAVED_NANOS, MAX_COUNTED_NANOS, nanos.getAsLong());
  }

  /** Returns 0 until the first estimate. May be called from any thread. */
  long of(int shard) {
    Count count = counts.get(shard);
    return count == null ? 0 : count.keys;
  }

  /** Renews the estimates of the stores that were written, the oldest first. */
  void update(List<Shard> held) {
    long now = nanos.getAsLong();
    counts.keySet().retainAll(held.stream().map(Shard::number).collect(Collectors.toSet()));
    for (Shard shard :
        held.stream().sorted(Comparator.comparingLong(s -> madeAt(s, now))).toList()) {
      try {
        maybeEstimate(shard.number(), shard.store());
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("Shard {}: its keys are not counted: {}", shard.number(), failed.getMessage());
      }
    }
  }

  /**
   * Returns a sort key that puts shards without an estimate first, and then the oldest estimate.
   */
  private long madeAt(Shard shard, long now) {
    Count count = counts.get(shard.number());
    return count == null ? Long.MIN_VALUE : count.atNanos - now;
  }

  /**
   * Counts a newly opened store at once, and any other only if it was written and the pause is
   * over. A shard's very first estimate causes no pause.
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  void maybeEstimate(int shard, KeyValueStore store) {
    long began = nanos.getAsLong();
    long applied = store.appliedOffset();
    Count last = counts.get(shard);
    if (last != null
        && last.store == store
        && (applied == last.appliedOffset || !share.isDue(began))) {
      return;
    }
    long keys = of(shard);
    try {
      keys = store.estimateKeys();
    } finally { // a damaged store is not read again and again
      counts.put(shard, new Count(store, keys, applied, began));
      if (last != null) {
        share.onWork(began, nanos.getAsLong() - began);
      }
    }
  }
}
