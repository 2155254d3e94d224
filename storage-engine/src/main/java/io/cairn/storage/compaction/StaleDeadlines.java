package io.cairn.storage.compaction;

import io.cairn.storage.Deadline;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.cache.StoreRows;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import io.cairn.storage.read.MetaReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Removes stale entries from the store's index of expiry times. Each put with a TTL adds such an
 * entry, a {@link Deadline}. It becomes stale when its key is renewed, overwritten or deleted, and
 * that write cannot remove it without reading the old value.
 *
 * <p>So the {@code GarbageCollector} walks through the index in {@linkplain #step steps}. The walk
 * tests one random deadline of each group, and tests the whole group only if that one is stale. Its
 * reads are therefore proportional to the amount of garbage.
 *
 * <p>One thread at a time may use it, between {@link RocksHandles#enter} and {@link
 * RocksHandles#exit}.
 */
final class StaleDeadlines {
  private static final int GROUP_SIZE = 64;

  /** A step ends after this many deadlines, or after this time. */
  private static final int STEP_DEADLINES = 1024 * GROUP_SIZE;

  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Less is not worth a compaction. */
  private static final long MIN_BYTES = 256 << 10;

  /** The most that an entry takes in a file besides its key. */
  private static final int ENTRY_BYTES = StoreFormat.DEADLINE_HEADER_BYTES + 12;

  private final RocksHandles handles;
  private final StoreRows rows;
  private final SpaceReclaimer reclaimer;
  private final MetaReader meta;
  private final byte[] header = new byte[StoredValue.MAX_HEADER_BYTES];

  // The walk under way
  private @Nullable Deadline resumeAfter;
  private long liveBytes;
  private long removedBytes;

  StaleDeadlines(RocksHandles handles, StoreRows rows, SpaceReclaimer reclaimer) {
    this.handles = handles;
    this.rows = rows;
    this.reclaimer = reclaimer;
    meta = new MetaReader(handles);
  }

  KeyValueStore.GarbageState step() throws RocksDBException {
    long began = System.nanoTime();
    int seen = 0;
    int removed = 0;
    do {
      List<Deadline> group = meta.deadlines(resumeAfter, Long.MAX_VALUE - 1, GROUP_SIZE);
      seen += group.size();
      liveBytes += bytes(group);
      if (!group.isEmpty()
          && isStale(group.get(ThreadLocalRandom.current().nextInt(group.size())))) {
        removed += remove(group);
      }
      resumeAfter = group.size() < GROUP_SIZE ? null : group.get(GROUP_SIZE - 1);
    } while (resumeAfter != null
        && seen < STEP_DEADLINES
        && System.nanoTime() - began < STEP_NANOS);
    if (resumeAfter == null) {
      endWalk();
      return KeyValueStore.GarbageState.DONE;
    }
    return removed > seen / 8
        ? KeyValueStore.GarbageState.MORE_GARBAGE
        : KeyValueStore.GarbageState.MORE_TO_SEARCH;
  }

  private int remove(List<Deadline> group) throws RocksDBException {
    long stamp = rows.stamp();
    List<Deadline> stale = staleOf(group); // before the lock, so that no write waits for the disk
    synchronized (handles.writing) {
      if (!rows.isUnchangedSince(stamp)) {
        stale = staleOf(stale); // a put may have given a key the same deadline again
      }
      try (WriteBatch batch = new WriteBatch()) {
        for (Deadline deadline : stale) {
          batch.delete(handles.meta, StoreFormat.deadline(deadline.millis(), deadline.key(), 0));
        }
        handles.db.write(handles.writeOptions, batch);
      }
    }
    liveBytes -= bytes(stale);
    removedBytes += bytes(stale);
    return stale.size();
  }

  private List<Deadline> staleOf(List<Deadline> deadlines) throws RocksDBException {
    List<Deadline> stale = new ArrayList<>();
    for (Deadline deadline : deadlines) {
      if (isStale(deadline)) {
        stale.add(deadline);
      }
    }
    return stale;
  }

  private boolean isStale(Deadline deadline) throws RocksDBException {
    int length =
        handles.db.get(handles.readOptions, StoreFormat.lowerBound(deadline.key()), header);
    if (length == RocksDB.NOT_FOUND) {
      return true;
    }
    StoredRecord record = StoredValue.parseOrNull(header, length, true);
    return record != null && record.expiryMillis() != deadline.millis();
  }

  private static long bytes(List<Deadline> deadlines) {
    return deadlines.stream().mapToLong(deadline -> ENTRY_BYTES + deadline.key().length).sum();
  }

  /** Compacts files that are mostly garbage, and tombstones that every search would walk over. */
  private void endWalk() throws RocksDBException {
    long live = liveBytes;
    liveBytes = 0;
    long fileBytes = handles.db.getLongProperty(handles.meta, "rocksdb.live-sst-files-size");
    if (fileBytes > 2 * live + MIN_BYTES || (live == 0 && removedBytes > MIN_BYTES)) {
      removedBytes = 0;
      reclaimer.compactMeta();
    }
  }
}
