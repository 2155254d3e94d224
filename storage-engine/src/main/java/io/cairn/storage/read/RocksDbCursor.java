package io.cairn.storage.read;

import io.cairn.storage.NotCachedException;
import io.cairn.storage.OpenCursor;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoredRecord;
import io.cairn.storage.db.RocksHandles;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoreFormat;
import io.cairn.storage.format.StoredValue;
import java.util.Arrays;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * The cursor of a scan: reads a key range from a snapshot of the store. When a step walks over many
 * tombstones, it reports their range to the {@link TombstoneGaps}, so that later scans skip it.
 *
 * <p>The reader uses it as a {@link StoreCursor}. The node also sees it as an {@link OpenCursor},
 * and may {@link #unpin} or {@link #revoke} it from another thread if it holds on to too much old
 * data.
 */
final class RocksDbCursor implements StoreCursor, OpenCursor {
  private static final int FIRST_KEY_BYTES = 256;
  private static final int FIRST_VALUE_BYTES = 4096;

  private static final int KEPT_VALUE_BYTES = 64 << 10;

  /** The bytes of records that a cursor reads if it may use {@link CacheUse#ONLY only} caches. */
  private static final int QUICK_BYTES = 64 << 10;

  /** A step costs about as much as copying this many bytes. */
  private static final int STEP_BYTES = 256;

  private final RocksHandles handles;
  private final TombstoneGaps gaps;
  private final OpenCursors owner;
  private final boolean reverse;
  private final boolean keysOnly;
  private final CacheUse caches;
  private final byte[] lowerBound;
  private final byte[] upperBound;
  private final long appliedOffset;
  private final long writtenBeforeBytes;
  private final GapIterator keys;

  /** Held while {@link #keys} is used, because another thread may unpin or revoke the cursor. */
  private final ReentrantLock inUse = new ReentrantLock();

  private boolean wasRead; // since the last unpin()

  /**
   * The tombstones that a step must skip for its range to be reported as a gap. Doubles with each
   * gap, so that a long scan does not stop at thousands of small ones.
   */
  private long leastGapKeys = GapIterator.MIN_GAP_KEYS;

  private long readBytes;
  private boolean hasGivenUp;
  private boolean started;
  private boolean hasSteppedBack;
  private boolean ended;
  private boolean freed;

  /** The failure that ended the scan. Later calls throw it again, and never report the end. */
  private @Nullable StoreException failure;

  private byte[] keyScratch = new byte[FIRST_KEY_BYTES];
  private byte[] valueScratch;
  private byte[] key = new byte[0];
  private @Nullable StoredRecord current;

  /** Call it only between {@link RocksHandles#enter} and {@link RocksHandles#exit}. */
  RocksDbCursor(
      RocksHandles handles, TombstoneGaps gaps, OpenCursors owner, ScanRange range, CacheUse caches)
      throws RocksDBException {
    this.handles = handles;
    this.gaps = gaps;
    this.owner = owner;
    reverse = range.reverse();
    keysOnly = range.keysOnly();
    valueScratch = new byte[keysOnly ? StoredValue.MAX_HEADER_BYTES : FIRST_VALUE_BYTES];
    this.caches = caches;
    lowerBound = StoreFormat.lowerBound(range.start());
    upperBound = StoreFormat.upperBound(range.end());
    writtenBeforeBytes = handles.writtenBytes();
    keys = new GapIterator(handles, gaps, lowerBound, upperBound, reverse, caches);
    try {
      appliedOffset = keys.readAppliedOffset();
    } catch (RocksDBException | RuntimeException e) {
      keys.close();
      if (e instanceof RocksDBException failed && isMiss(failed)) {
        throw giveUp();
      }
      throw e;
    }
  }

  @Override
  public boolean next() {
    handles.enter();
    inUse.lock();
    try {
      if (failure != null) {
        throw failure;
      }
      if (freed) {
        throw new StoreClosedException("the cursor is closed");
      }
      if (hasGivenUp) {
        throw new NotCachedException();
      }
      wasRead = true;
      return !ended && step();
    } catch (RocksDBException e) {
      if (isMiss(e)) {
        throw giveUp();
      }
      failure = handles.errors.of("scan", e);
      throw failure;
    } finally {
      inUse.unlock();
      handles.exit();
    }
  }

  private boolean isMiss(RocksDBException e) {
    return caches == CacheUse.ONLY && StoreErrors.isIncomplete(e);
  }

  private NotCachedException giveUp() {
    hasGivenUp = true;
    owner.misses().onMiss();
    return new NotCachedException();
  }

  private boolean step() throws RocksDBException {
    boolean isFirst = !started;
    started = true;
    current = null;
    boolean isRepeat = hasSteppedBack;
    hasSteppedBack = false;
    if (isRepeat) {
      keys.continueAt(StoreFormat.lowerBound(key));
    }
    ended = !keys.step();
    if (caches != CacheUse.BYPASS && !isRepeat && keys.skipped() >= leastGapKeys) {
      if (caches == CacheUse.ONLY) {
        throw giveUp(); // the repetition learns the gap
      }
      leastGapKeys *= 2;
      byte[] left = isFirst ? null : StoreFormat.lowerBound(key);
      byte[] reached = ended ? null : keys.current().key();
      byte[] below = reverse ? reached : left;
      byte[] above = reverse ? left : reached;
      gaps.learn(
          below == null ? lowerBound : StoreFormat.after(below),
          above == null ? upperBound : above);
      keys.recount();
    }
    if (!ended) {
      readKey(keys.current());
      readValue(keys.current());
    }
    return !ended;
  }

  private void readKey(RocksIterator iterator) {
    int length = iterator.key(keyScratch, 0, keyScratch.length);
    if (length > keyScratch.length) {
      keyScratch = new byte[Math.max(length, 2 * keyScratch.length)];
      length = iterator.key(keyScratch, 0, keyScratch.length);
    }
    key = Arrays.copyOfRange(keyScratch, 1, length);
  }

  private void readValue(RocksIterator iterator) {
    int length = iterator.value(valueScratch, 0, valueScratch.length);
    readBytes += STEP_BYTES + (long) key.length + (keysOnly ? 0 : length);
    if (caches == CacheUse.ONLY && readBytes > QUICK_BYTES) {
      throw giveUp();
    }
    if (length > valueScratch.length && !keysOnly) {
      valueScratch = new byte[Math.max(length, 2 * valueScratch.length)];
      length = iterator.value(valueScratch, 0, valueScratch.length);
    }
    StoredRecord record = StoredValue.parseOrNull(valueScratch, length, keysOnly);
    current = record;
    if (record == null) {
      failure = handles.errors.corruption(StoredValue.NOT_ONE);
      throw failure;
    }
  }

  @Override
  public byte[] key() {
    record();
    return key;
  }

  @Override
  public StoredRecord record() {
    StoredRecord record = current;
    if (record == null) {
      throw new IllegalStateException("the cursor stands on no record");
    }
    return record;
  }

  @Override
  public void release() {
    current = null;
    if (valueScratch.length > KEPT_VALUE_BYTES) {
      valueScratch = new byte[FIRST_VALUE_BYTES];
    }
  }

  @Override
  public void stepBack() {
    record();
    hasSteppedBack = true;
  }

  @Override
  public long appliedOffset() {
    return appliedOffset;
  }

  /** True if a batch was applied since this cursor was opened. */
  boolean isOutdated() {
    return handles.writtenBytes() > writtenBeforeBytes;
  }

  @Override
  public boolean unpin() {
    if (!tryEnterBetweenSteps()) {
      return true;
    }
    try {
      keys.unpin();
      boolean read = wasRead;
      wasRead = false;
      return read;
    } finally {
      inUse.unlock();
      handles.exit();
    }
  }

  @Override
  public boolean revoke() {
    if (!tryEnterBetweenSteps()) {
      return false;
    }
    try {
      if (!freed && failure == null) {
        failure =
            new StoreException(
                StoreException.Category.BUSY,
                "this slow read kept too much overwritten data on disk, and has lost its snapshot");
      }
      free();
      return true;
    } finally {
      inUse.unlock();
      handles.exit();
    }
  }

  /** Returns an iterator on the whole snapshot, or null if that is gone. Waits for a step. */
  @Nullable RocksIterator newIteratorOrNull(ReadOptions like) {
    inUse.lock();
    try {
      return freed ? null : keys.newIterator(like);
    } finally {
      inUse.unlock();
    }
  }

  /** Returns false if the store is closed, or if the cursor is in a step. */
  private boolean tryEnterBetweenSteps() {
    if (!handles.tryEnter()) {
      return false;
    }
    if (inUse.tryLock()) {
      return true;
    }
    handles.exit();
    return false;
  }

  /** Does nothing if the store is closed, because closing the store also closes its cursors. */
  @Override
  public void close() {
    if (handles.tryEnter()) {
      inUse.lock();
      try {
        failure = null;
        free();
      } finally {
        inUse.unlock();
        handles.exit();
      }
    }
  }

  /** Frees the native objects. No call may be using them. */
  void free() {
    if (!freed) {
      freed = true;
      keys.close();
      owner.onFreed(this);
      if (caches == CacheUse.ONLY && !hasGivenUp) {
        owner.misses().onHit();
      }
    }
  }
}
