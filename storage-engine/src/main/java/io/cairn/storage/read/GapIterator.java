package io.cairn.storage.read;

import static io.cairn.storage.read.GapList.isBefore;

import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.read.GapList.Gap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rocksdb.PerfContext;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * Takes a RocksDB snapshot and iterates over a key range of it. It jumps over the known {@link
 * TombstoneGaps}, the ranges that have only deleted keys. Each <i>stretch</i> between two gaps gets
 * its own RocksDB iterator, because only an iterator's bound stops it from walking through a run of
 * tombstones.
 *
 * <p>One thread at a time may use it, between {@link RocksHandles#enter} and {@link
 * RocksHandles#exit}.
 */
final class GapIterator implements AutoCloseable {
  /**
   * Opening a stretch that turns out to have no key costs about as much as walking over this many
   * tombstones, and adds that many to {@link #skipped()}.
   */
  private static final int EMPTY_STRETCH_KEYS = 8;

  /** Walking over this many deleted keys costs about as much as a short scan. */
  static final int MIN_GAP_KEYS = 16;

  private static final GapList NO_GAPS = new GapList();

  private record Stretch(Slice start, Slice end, RocksIterator iterator) {}

  private final RocksHandles handles;
  private final boolean reverse;
  private final Snapshot snapshot;
  private final GapList gaps;
  private final ReadOptions options;

  // The part of the range that no stretch has covered yet.
  private byte[] start;
  private byte[] end;

  private @Nullable Stretch stretch;

  // RocksDB keeps a running count of the skipped tombstones for each thread, so a step's own number
  // is a difference. These are the thread of the last step, and its count at the end of that step.
  private @Nullable Thread thread;

  private long counted;

  private long skipped;

  GapIterator(
      RocksHandles handles,
      TombstoneGaps ofStore,
      byte[] start,
      byte[] end,
      boolean reverse,
      CacheUse caches) {
    this.handles = handles;
    this.start = start;
    this.end = end;
    this.reverse = reverse;
    // The gaps are valid for the snapshot only if they did not change while it was taken.
    GapList before = ofStore.known();
    Snapshot taken = handles.db.getSnapshot();
    while (ofStore.known() != before) {
      handles.db.releaseSnapshot(taken);
      before = ofStore.known();
      taken = handles.db.getSnapshot();
    }
    snapshot = taken;
    gaps = caches == CacheUse.BYPASS ? NO_GAPS : before;
    options = new ReadOptions().setSnapshot(snapshot).setFillCache(caches != CacheUse.BYPASS);
    if (caches == CacheUse.ONLY) {
      options.setReadTier(ReadTier.BLOCK_CACHE_TIER).setMaxSkippableInternalKeys(MIN_GAP_KEYS);
    }
  }

  /** Returns the snapshot's applied offset. Call it before the first step. */
  long readAppliedOffset() throws RocksDBException {
    return handles.readAppliedOffset(options);
  }

  /** Returns a further iterator on the snapshot. It stays valid when this one is closed. */
  RocksIterator newIterator(ReadOptions like) {
    try (ReadOptions ofSnapshot = new ReadOptions(like).setSnapshot(snapshot)) {
      return handles.db.newIterator(handles.data, ofSnapshot);
    }
  }

  /** Moves to the next key; false at the end. */
  boolean step() throws RocksDBException {
    PerfContext ofThread = handles.db.getPerfContext();
    if (!Thread.currentThread().equals(thread)) {
      thread = Thread.currentThread();
      counted = ofThread.getInternalDeleteSkippedCount();
    }
    skipped = -counted;
    boolean found = stretch != null && stepInStretch();
    while (!found && openStretch()) {
      found = isAtKey();
      skipped += found ? 0 : EMPTY_STRETCH_KEYS;
    }
    counted = ofThread.getInternalDeleteSkippedCount();
    skipped += counted;
    return found;
  }

  /** About how many deleted keys the last step has walked over. */
  long skipped() {
    return skipped;
  }

  /**
   * Makes the next step read the thread's count of tombstones afresh. Call it if this thread has
   * used another iterator since the last step, whose tombstones would otherwise count as skipped
   * here.
   */
  void recount() {
    thread = null;
  }

  /** The iterator that stands on the key of the last step. */
  RocksIterator current() {
    return Objects.requireNonNull(stretch).iterator;
  }

  /**
   * Closes RocksDB's iterator, which keeps the write buffers and table files of its first moment.
   * The next step continues behind the current key, in the same snapshot.
   */
  void unpin() {
    if (stretch != null && current().isValid()) {
      byte[] key = current().key();
      if (reverse) {
        end = key;
      } else {
        start = StoreFormat.after(key);
      }
    }
    closeStretch();
  }

  /** Makes the next step return this key, which the last one returned. */
  void continueAt(byte[] key) {
    closeStretch();
    if (reverse) {
      end = StoreFormat.after(key);
    } else {
      start = key;
    }
  }

  private boolean stepInStretch() throws RocksDBException {
    if (reverse) {
      current().prev();
    } else {
      current().next();
    }
    return isAtKey();
  }

  private boolean isAtKey() throws RocksDBException {
    if (current().isValid()) {
      return true;
    }
    current().status(); // the end, unless this throws because of a damaged block
    closeStretch();
    return false;
  }

  private boolean openStretch() {
    while (stretch == null && isBefore(start, end)) {
      if (reverse) {
        openLast();
      } else {
        openFirst();
      }
    }
    return stretch != null;
  }

  /** Opens the stretch from {@link #start} to the next gap, if any, and moves past that gap. */
  private void openFirst() {
    int index = gaps.firstEndingAfter(start);
    Gap gap = index < gaps.size() ? gaps.get(index) : null;
    maybeOpen(start, gap != null && isBefore(gap.start(), end) ? gap.start() : end);
    start = gap == null ? end : gap.end();
  }

  /** Like {@link #openFirst} for a reverse scan, backwards from {@link #end}. */
  private void openLast() {
    int index = gaps.firstEndingAfter(end);
    if (index == gaps.size() || !isBefore(gaps.get(index).start(), end)) {
      index--;
    }
    Gap gap = index >= 0 ? gaps.get(index) : null;
    maybeOpen(gap != null && isBefore(start, gap.end()) ? gap.end() : start, end);
    end = gap == null ? start : gap.start();
  }

  /**
   * Opens a stretch unless it is empty. With crossed bounds, RocksDB may return keys outside them.
   */
  private void maybeOpen(byte[] from, byte[] to) {
    if (isBefore(from, to)) {
      Slice lower = new Slice(from);
      Slice upper = new Slice(to);
      options.setIterateLowerBound(lower).setIterateUpperBound(upper);
      stretch = new Stretch(lower, upper, handles.db.newIterator(handles.data, options));
      if (reverse) {
        current().seekToLast();
      } else {
        current().seekToFirst();
      }
    }
  }

  private void closeStretch() {
    if (stretch != null) {
      stretch.iterator.close();
      stretch.start.close();
      stretch.end.close();
      stretch = null;
    }
  }

  @Override
  public void close() {
    closeStretch();
    options.close();
    handles.db.releaseSnapshot(snapshot);
    snapshot.close();
  }
}
