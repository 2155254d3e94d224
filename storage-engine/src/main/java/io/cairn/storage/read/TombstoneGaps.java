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
 * The ranges of a store in which scans found only deleted keys. RocksDB walks over each such key
 * until a compaction drops it, so the head of a queue would get slower with each item. Later scans
 * jump over these gaps.
 *
 * <p>A known gap never has a live key, because a batch takes its puts out of the gaps before it is
 * written. Any thread may use it, between {@link RocksHandles#enter} and {@link RocksHandles#exit}.
 */
public final class TombstoneGaps {
  /**
   * A gap with fewer entries in memory is not kept, because walking over them is faster than a
   * seek.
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
   * Returns the gaps. They hold for a snapshot if the same list is returned before and after it.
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

  private GapList withoutPuts(GapList gaps, RocksDbBatch batch) {
    if (gaps.size() == 0) {
      return gaps;
    }
    GapList rest = gaps;
    for (BatchIterator writes = new BatchIterator().start(batch); writes.next(); ) {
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

  private boolean hasEntries(byte[] start, byte[] end) {
    RangeSize size = RangeSize.inFiles(handles);
    return size.entriesInMemory(start, end) >= MIN_ENTRIES || size.bytes(start, end) > 0;
  }

  /**
   * Notes a range of stored keys that was empty in a scan's snapshot. Keys may have been put since,
   * so this reads the range again while it watches the batches. Does nothing while another thread
   * does that.
   */
  void learn(byte[] start, byte[] end) throws RocksDBException {
    if (!beginProof(start, end)) {
      return;
    }
    boolean isProven = false;
    try (GapIterator live = new GapIterator(handles, this, start, end, false, true)) {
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
