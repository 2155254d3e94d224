package io.cairn.node.shard;

import io.cairn.node.flow.HeapBudget;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreBatch;
import io.cairn.storage.StoreException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes records of the log to the store, in batches. Used by one thread at a time.
 *
 * <p>While the store is full or busy, it tries again, because the log has the data. Any other error
 * is thrown.
 */
public final class StoreWriter implements AutoCloseable {
  /** Approximate size at which a batch is applied. */
  static final long BATCH_BYTES = 4 << 20;

  /** The pause before a store that is full or busy is tried again. */
  static final long RETRY_NANOS = 20_000_000L;

  private static final Logger LOG = LoggerFactory.getLogger(StoreWriter.class);

  /** A store counts as a problem when it has been busy for this time. */
  private static final long PROBLEM_NANOS = 1_000_000_000L;

  private final int shard;

  private final OperationCursor cursor = new OperationCursor();
  private KeyValueStore store;
  private StoreBatch batch;

  /** The size of the largest batch since the buffers were freed; see {@link #bufferBytes}. */
  private long largestBytes;

  private long endOffset;
  private boolean isBeingRefused;
  private long refusedSinceNanos;
  private volatile @Nullable String problem;

  public StoreWriter(int shard, KeyValueStore store) {
    this.shard = shard;
    this.store = store;
    batch = store.newBatch();
    endOffset = store.appliedOffset();
  }

  /** Adds the next record. Skips operations that the store already has. */
  public void add(LogRecord record) {
    Invariant.check(
        record.baseOffset() <= endOffset,
        "I2: records reach the store without a gap; base offset, end so far",
        record.baseOffset(),
        endOffset);
    long modifiedMillis = record.timestampMillis();
    cursor.wrap(record);
    while (cursor.next()) {
      if (cursor.offset() >= endOffset) {
        addOperation(modifiedMillis);
      }
    }
    endOffset = Math.max(endOffset, record.endOffset());
  }

  private void addOperation(long modifiedMillis) {
    byte[] array = cursor.array();
    switch (cursor.kind()) {
      case PUT -> put(cursor.offset(), modifiedMillis);
      case IMPORT -> put(cursor.importedVersion(), cursor.importedMillis());
      case DELETE -> batch.delete(array, cursor.keyPosition(), cursor.keyLength());
      case DELETE_RANGE ->
          batch.deleteRange(
              array,
              cursor.keyPosition(),
              cursor.keyLength(),
              cursor.valuePosition(),
              cursor.valueLength());
      case KEEP_RANGE -> keepRange(array);
      case CLOCK -> batch.forgetDeadlines(cursor.expiryMillis());
      case SYSTEM_PUT ->
          batch.putSystem(
              array,
              cursor.keyPosition(),
              cursor.keyLength(),
              cursor.valuePosition(),
              cursor.valueLength());
      case SYSTEM_DELETE -> batch.deleteSystem(array, cursor.keyPosition(), cursor.keyLength());
      case NO_OP -> {}
    }
    if (cursor.hasClock()) {
      batch.clock(cursor.expiryMillis(), modifiedMillis);
    }
  }

  private void put(long version, long modifiedMillis) {
    batch.put(
        cursor.array(),
        cursor.keyPosition(),
        cursor.keyLength(),
        cursor.valuePosition(),
        cursor.valueLength(),
        version,
        modifiedMillis,
        cursor.expiryMillis());
  }

  /** Deletes all keys outside the range that the current operation names. */
  private void keepRange(byte[] array) {
    if (cursor.keyLength() > 0) {
      batch.deleteRange(array, 0, 0, cursor.keyPosition(), cursor.keyLength());
    }
    if (cursor.valueLength() > 0) {
      batch.deleteRange(array, cursor.valuePosition(), cursor.valueLength(), 0, 0);
    }
  }

  public boolean isFull() {
    return batch.sizeBytes() >= BATCH_BYTES;
  }

  /** The applied offset of the store after {@link #apply}. */
  public long endOffset() {
    return endOffset;
  }

  /**
   * Applies the added records. While the store is full or busy, it tries again until {@code
   * givesUp} is true.
   *
   * @return false if it gave up. The store then has none of the records, and no more may be added.
   */
  public boolean apply(BooleanSupplier givesUp) {
    while (!tryApply()) {
      if (givesUp.getAsBoolean()) {
        return false;
      }
      LockSupport.parkNanos(this, RETRY_NANOS);
    }
    return true;
  }

  /** Applies the added records. Returns false, and keeps them, if the store is full or busy. */
  boolean tryApply() {
    try {
      if (endOffset > store.appliedOffset()) {
        store.apply(batch, endOffset);
      }
      largestBytes = Math.max(largestBytes, batch.sizeBytes());
      batch.clear();
      onAccepted();
      return true;
    } catch (StoreException refused) {
      if (!mayPass(refused)) {
        throw refused;
      }
      if (!isBeingRefused) {
        isBeingRefused = true;
        refusedSinceNanos = System.nanoTime();
      } else if (System.nanoTime() - refusedSinceNanos >= PROBLEM_NANOS) {
        onRefused(refused);
      }
      return false;
    }
  }

  /** Continues with the same store after it was reopened. The added records are kept. */
  void onReopened(KeyValueStore reopened) {
    store = reopened;
  }

  /**
   * Returns an upper bound of the memory that the batch retains: its buffer grows by doubling, and
   * it keeps a copy of each size.
   */
  long bufferBytes() {
    return 6 * largestBytes;
  }

  /** Frees the buffers. All added records must have been applied. */
  void freeBuffers() {
    batch.close();
    batch = store.newBatch();
    largestBytes = 0;
  }

  /** True if the store may accept the same batch later. */
  static boolean mayPass(StoreException refused) {
    return refused.category() == StoreException.Category.NO_SPACE
        || refused.category() == StoreException.Category.BUSY;
  }

  private void onRefused(StoreException refused) {
    if (problem == null) {
      LOG.warn("Shard {}: the store takes no writes: {}", shard, refused.getMessage());
    }
    problem = "The store of shard " + shard + " takes no writes: " + refused.getMessage();
  }

  private void onAccepted() {
    isBeingRefused = false;
    if (problem != null) {
      LOG.info("Shard {}: the store takes writes again", shard);
      problem = null;
    }
  }

  /** The reason why the store accepts no writes, or null. May be called from any thread. */
  public @Nullable String problemOrNull() {
    return problem;
  }

  @Override
  public void close() {
    batch.close();
  }

  /**
   * Returns how many threads may replay or apply records at once. Each needs heap for several
   * copies of the largest record or batch.
   */
  static int mostAtOnce(HeapBudget budget) {
    long largest = Math.max(BATCH_BYTES, budget.config().log().maxRecordBytes());
    return (int) Math.max(2, budget.heapBytes() / (16 * largest));
  }
}
