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
 * snapshot reads or digests of a replica. One thread calls {@link #check} periodically.
 *
 * <p>An open cursor <i>pins</i> the memtables and table files that it reads, so that a flush or a
 * compaction cannot free them. Each check unpins all cursors, which costs each of them a seek at
 * its next step. A cursor then holds only its snapshot, which keeps overwritten and deleted values
 * on disk. These <i>kept</i> values are {@linkplain KeyValueStore#keptBytes measured} by sampling.
 *
 * <p>Kept values have two limits. They may take a few times the size of one <i>copy</i> of the
 * stores' data, and a few times the <i>room</i>, which is the free disk space above the disk
 * reserve. Beyond either limit, the cursors that have gone unread the longest are <i>revoked</i>:
 * they lose their snapshots, and their next step fails.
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
   * Kept values may take this many times the room that is still left. For example, if there would
   * be 10 GB of room without them, they may take 8 GB, and leave 2 GB. That rest is for the writes
   * that arrive until a compaction has freed the values of revoked cursors.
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

  /**
   * What is known about one cursor. Times are counted in checks.
   *
   * @param firstCheck the check that first saw the cursor
   * @param lastReadCheck the last check that found that the cursor had been read
   */
  private record Reader(long firstCheck, long lastReadCheck) {}

  /**
   * A store with slow cursors. What they keep changes only when one of these components does, so an
   * equal record can reuse the last measurement.
   *
   * @param offset the store's applied offset
   */
  private record SlowStore(
      KeyValueStore store, List<OpenCursor> slow, long diskBytes, long offset) {}

  private record Sampling(SlowStore slowStore, int samples) {}

  private final long allowedBytes;
  private final long reserveBytes;
  private final LongSupplier nanos;

  /** Spaces the measurements out; see {@link #TIME_PARTS}. */
  private final DutyCycle measuring;

  private Map<OpenCursor, Reader> readers = new HashMap<>();

  /**
   * The last measurement of each store. It maps a group of cursors to the bytes of the values that
   * exactly these cursors see, and that are freed only when all of them are gone. The empty group
   * stands for the store's live data.
   */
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
    // Measuring reads the disk, so it is skipped if neither limit can be exceeded. The kept values
    // are part of the stores' files, and so never larger than diskBytes. And one cursor keeps at
    // most one copy, so only a store with more than MAX_COPIES slow cursors can have too many.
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

  /** Unpins all cursors, notes which were read, and returns the stores that have slow ones. */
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

  /**
   * Returns the size of one copy of the measured stores. For each store that is its live data, or
   * the most that a single cursor keeps if that is more, as after a large delete.
   */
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

  /** Returns the bytes that at least one of these cursors keeps. */
  private long keptBy(Set<OpenCursor> cursors) {
    return measured.values().stream()
        .flatMap(shares -> shares.entrySet().stream())
        .filter(share -> !Collections.disjoint(cursors, share.getKey()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }
}
