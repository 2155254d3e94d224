package io.cairn.storage.read;

import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.BatchIterator;
import io.cairn.storage.format.RocksDbBatch;
import io.cairn.storage.table.RangeSize;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Remembers the <i>gaps</i> of a store: the key ranges in which scans have found only deleted keys.
 * RocksDB walks over each tombstone until a compaction drops it. If the store holds a queue,
 * reading its head would therefore get slower with each item that is removed. Later scans jump over
 * the gaps.
 *
 * <p>A known gap never has a live key. Before a batch is written, each key that it puts is cut out
 * of its gap, which splits the gap in two. A new gap comes from a scan's snapshot, which may be
 * old, so it is <i>unproven</i> until {@link #learn} has checked it against the current store.
 *
 * <p>Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class TombstoneGaps {
  /**
   * When a gap is split, a side that has fewer entries than this in the memtables, and no data in
   * files, is dropped. Walking over so few tombstones is faster than a seek.
   */
  private static final int MIN_ENTRIES = 8;

  private final RocksHandles handles;
  private final LongSupplier mostBytes;

  /** Replaced under the lock. A list never changes once it is published here. */
  private volatile GapList known = new GapList();

  // Guarded by this
  private @Nullable GapList unproven; // the range that learn() is verifying
  private @Nullable RocksDbBatch underWay; // the batch that is being written

  /**
   * @param mostBytes the store's share of the heap for gaps
   */
  public TombstoneGaps(RocksHandles handles, LongSupplier mostBytes) {
    this.handles = handles;
    this.mostBytes = mostBytes;
  }

  /**
   * Returns the gaps. They are valid for a snapshot if this method returns the same list instance
   * before and after the snapshot is taken.
   */
  GapList known() {
    return known;
  }

  public synchronized void beforeWrite(RocksDbBatch batch) {
    underWay = batch;
    known = withoutPuts(known, batch);
    if (unproven != null) {
      unproven = withoutPuts(unproven, batch);
    }
  }

  public synchronized void afterWrite() {
    underWay = null;
  }

  /** Returns the gaps without the keys that the batch puts; the same instance if none is hit. */
  private GapList withoutPuts(GapList gaps, RocksDbBatch batch) {
    if (gaps.size() == 0) {
      return gaps;
    }
    GapList rest = gaps;
    for (BatchIterator writes = new BatchIterator().start(batch); writes.next(); ) {
      // Gaps consist of keys as RocksDB stores them, which have a prefix byte before the user's
      // key. A write without a value is a delete, and leaves its gap intact.
      int from = writes.keyPosition - 1;
      int to = writes.keyPosition + writes.keyLength;
      int index = writes.valueLength == 0 ? -1 : rest.indexOf(writes.bytes, from, to);
      if (index >= 0) {
        rest = rest == gaps ? gaps.copy() : rest;
        rest.split(index, Arrays.copyOfRange(writes.bytes, from, to), this::hasEntries);
        rest.trimTo(mostBytes.getAsLong());
      }
    }
    return rest;
  }

  /** True if a range has enough tombstones and old values to be worth keeping as a gap. */
  private boolean hasEntries(byte[] start, byte[] end) {
    RangeSize size = RangeSize.inFiles(handles);
    return size.entriesInMemory(start, end) >= MIN_ENTRIES || size.bytes(start, end) > 0;
  }

  /**
   * Notes a range of stored keys that was empty in a scan's snapshot. Keys may have been put since,
   * so this method first proves the range: it reads the range again in a new snapshot, and cuts out
   * each live key that it finds. Batches that are written meanwhile cut out their own keys ({@link
   * #beforeWrite}). What remains is added to the known gaps.
   *
   * <p>The range is given up if it has too many live keys. Only one range is proved at a time, so
   * the call does nothing while another thread is at work.
   */
  void learn(byte[] start, byte[] end) throws RocksDBException {
    if (!beginProof(start, end)) {
      return;
    }
    boolean isProven = false;
    try (GapIterator live = new GapIterator(handles, this, start, end, false, CacheUse.FILL)) {
      for (int keys = 0; !isProven && keys < GapList.MAX_SPLITS; keys++) {
        isProven = !live.step() || !takeOut(live.current().key());
      }
    } finally {
      endProof(isProven);
    }
  }

  private synchronized boolean beginProof(byte[] start, byte[] end) {
    if (unproven != null || !GapList.isBefore(start, end)) {
      return false;
    }
    GapList range = new GapList();
    range.add(start, end);
    unproven = underWay == null ? range : withoutPuts(range, underWay);
    return true;
  }

  /** Takes a live key out of the unproven gaps. Returns true if some of them lie after it. */
  private synchronized boolean takeOut(byte[] key) {
    GapList gaps = Objects.requireNonNull(unproven);
    int index = gaps.indexOf(key, 0, key.length);
    if (index >= 0) {
      gaps.split(index, key, this::hasEntries);
    }
    return gaps.firstEndingAfter(key) < gaps.size();
  }

  private synchronized void endProof(boolean isProven) {
    GapList gaps = Objects.requireNonNull(unproven);
    unproven = null;
    if (isProven) {
      GapList all = known.copy();
      for (int i = 0; i < gaps.size(); i++) {
        all.add(gaps.get(i).start(), gaps.get(i).end());
      }
      all.trimTo(mostBytes.getAsLong());
      known = all;
    }
  }
}
