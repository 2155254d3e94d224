package io.cairn.node.flow;

import io.cairn.storage.KeyValueStore;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the memory and disk space that slow readers hold in the stores, whether they are scans,
 * snapshot reads or digests. One thread calls {@link #check} periodically.
 *
 * <p>Each check unpins all cursors, so none keeps a memtable or a compacted file for longer. A
 * cursor then holds only its snapshot, which keeps overwritten and deleted values on disk. These
 * <i>kept</i> values are {@linkplain KeyValueStore#keptBytes measured} by sampling. They may take a
 * few times the size of their stores, and a few times the free space above the disk reserve (the
 * <i>room</i>). Beyond either limit, the cursors that have gone unread the longest lose their
 * snapshots.
 */
public final class SlowCursors {
  private static final Logger LOG = LoggerFactory.getLogger(SlowCursors.class);

  public static final long CHECK_MILLIS = 200;

  /** A cursor counts as slow once it has been open for this many checks. */
  static final int SLOW_CHECKS = 5;

  /** Kept values may take this many times the size of their stores. */
  private static final int MAX_COPIES = 3;

  /** However small the stores are, kept values may take this much of a disk that has room. */
  private static final long ALLOWED_BYTES = 256 << 20;

  /**
   * Kept values may take this many times the room that is left, which is four fifths of the room
   * without them. The last fifth is for the writes that come before a compaction frees the rest.
   */
  private static final int TIMES_THE_ROOM = 4;

  /** Even on a full disk, readers may keep the reserve divided by this number. */
  private static final int RESERVE_PARTS = 32;

  /** A measurement is accurate to about the limit divided by this number. */
  private static final int SAMPLES_PER_LIMIT = 16;

  private static final int MIN_SAMPLES = 16;
  private static final int MAX_SAMPLES = 2048;

  /** Measurements take at most the elapsed time divided by this number. */
  private static final int TIME_PARTS = 10;

  /** The numbers of the checks that first saw a cursor, and that last found it read. */
  private record Reader(long firstCheck, long lastReadCheck) {}

  /**
   * A store with slow cursors. What they keep changes only when one of these components does, so an
   * equal record can reuse the last measurement.
   */
  private record SlowStore(
      KeyValueStore store, List<OpenCursor> slow, long diskBytes, long offset) {}

  private record Sampling(SlowStore slowStore, int samples) {}

  private final long allowedBytes;
  private final long reserveBytes;
  private final LongSupplier nanos;
  private final DutyCycle measuring;
  private Map<OpenCursor, Reader> readers = new HashMap<>();

  /** The last measurement of each store: the bytes that each group of cursors keeps together. */
  private Map<Sampling, Map<Set<OpenCursor>, Long>> measured = Map.of();

  private long checks;

  /**
   * @param reserveBytes the free space below which puts are refused
   */
  public SlowCursors(long reserveBytes, LongSupplier nanos) {
    this(ALLOWED_BYTES, reserveBytes, nanos);
  }

  SlowCursors(long allowedBytes, long reserveBytes, LongSupplier nanos) {
    this.allowedBytes = allowedBytes;
    this.reserveBytes = reserveBytes;
    this.nanos = nanos;
    long second = TimeUnit.SECONDS.toNanos(1);
    measuring = new DutyCycle(TIME_PARTS, second, second, nanos.getAsLong());
  }

  public void check(List<KeyValueStore> stores, long freeBytes) {
    List<SlowStore> slowStores = unpin(stores);
    long limitBytes =
        Math.max(TIMES_THE_ROOM * (freeBytes - reserveBytes), reserveBytes / RESERVE_PARTS);
    long diskBytes = slowStores.stream().mapToLong(SlowStore::diskBytes).sum();
    // No reader keeps more than one copy, and no store keeps more than it has.
    boolean mayHaveTooManyCopies =
        diskBytes > allowedBytes && slowStores.stream().anyMatch(s -> s.slow.size() > MAX_COPIES);
    long began = nanos.getAsLong();
    if (diskBytes <= limitBytes && !mayHaveTooManyCopies) {
      measured = Map.of();
    } else if (measuring.isDue(began)) {
      measure(slowStores, Math.min(limitBytes, diskBytes) / SAMPLES_PER_LIMIT);
      measuring.onWork(began, nanos.getAsLong() - began);
      revokeBeyond(Math.min(limitBytes, Math.max(allowedBytes, MAX_COPIES * copyBytes())));
    }
  }

  private List<SlowStore> unpin(List<KeyValueStore> stores) {
    checks++;
    Map<OpenCursor, Reader> open = new HashMap<>();
    List<SlowStore> slowStores = new ArrayList<>();
    for (KeyValueStore store : stores) {
      try {
        List<OpenCursor> slow = new ArrayList<>();
        for (OpenCursor cursor : store.openCursors()) {
          Reader reader = readers.getOrDefault(cursor, new Reader(checks, checks));
          open.put(cursor, cursor.unpin() ? new Reader(reader.firstCheck, checks) : reader);
          if (checks - reader.firstCheck >= SLOW_CHECKS) {
            slow.add(cursor);
          }
        }
        if (!slow.isEmpty()) {
          slowStores.add(
              new SlowStore(store, slow, store.statistics().diskBytes(), store.appliedOffset()));
        }
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("The cursors of a store are not checked: {}", failed.getMessage());
      }
    }
    readers = open;
    return slowStores;
  }

  private void measure(List<SlowStore> slowStores, long sampleBytes) {
    Map<Sampling, Map<Set<OpenCursor>, Long>> newer = new HashMap<>();
    for (SlowStore slowStore : slowStores) {
      long wanted = 2 * Long.highestOneBit(slowStore.diskBytes / Math.max(1, sampleBytes));
      int samples = Math.clamp(wanted, MIN_SAMPLES, MAX_SAMPLES);
      Sampling sampling = new Sampling(slowStore, samples);
      try {
        Map<Set<OpenCursor>, Long> known = measured.get(sampling);
        newer.put(
            sampling, known != null ? known : slowStore.store.keptBytes(slowStore.slow, samples));
      } catch (StoreClosedException | StoreException failed) {
        LOG.debug("The snapshots of a store are not measured: {}", failed.getMessage());
      }
    }
    measured = newer;
  }

  /** Returns the size of one copy of the stores: the live data, or what one reader keeps. */
  private long copyBytes() {
    long bytes = 0;
    for (Map<Set<OpenCursor>, Long> shares : measured.values()) {
      Map<OpenCursor, Long> byCursor = new HashMap<>();
      shares.forEach((group, kept) -> group.forEach(one -> byCursor.merge(one, kept, Long::sum)));
      bytes += byCursor.values().stream().reduce(shares.getOrDefault(Set.of(), 0L), Math::max);
    }
    return bytes;
  }

  private void revokeBeyond(long limitBytes) {
    Set<OpenCursor> holders = new HashSet<>();
    measured.values().forEach(shares -> shares.keySet().forEach(holders::addAll));
    List<OpenCursor> idlestFirst =
        readers.entrySet().stream()
            .filter(reader -> holders.contains(reader.getKey()))
            .sorted(
                Map.Entry.comparingByValue(
                    Comparator.comparingLong(Reader::lastReadCheck)
                        .thenComparingLong(Reader::firstCheck)))
            .map(Map.Entry::getKey)
            .toList();
    int revoked = 0;
    // A cursor cannot be revoked during a step. A later check tries it again, so stop there instead
    // of revoking another cursor in its place.
    while (keptBy(holders) > limitBytes && idlestFirst.get(revoked).revoke()) {
      holders.remove(idlestFirst.get(revoked++));
    }
    if (revoked > 0) {
      LOG.info("Slow reads kept too much overwritten data on disk, so {} were ended", revoked);
    }
  }

  private long keptBy(Set<OpenCursor> cursors) {
    return measured.values().stream()
        .flatMap(shares -> shares.entrySet().stream())
        .filter(share -> !Collections.disjoint(cursors, share.getKey()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
