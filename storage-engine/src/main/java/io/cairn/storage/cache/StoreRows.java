package io.cairn.storage.cache;

import io.cairn.storage.StoredRecord;
import io.cairn.storage.format.BatchIterator;
import io.cairn.storage.format.RocksDbBatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One store's view of the node's {@link RowCache}, which caches the results of gets as <i>rows</i>.
 * The store passes it each read from RocksDB and each write batch, so that a visible row always
 * equals what RocksDB has:
 *
 * <ul>
 *   <li>Before a batch is written, it updates the rows of its keys and gives them its <i>mark</i>,
 *       a byte that identifies the batch. The mark hides them until the batch ends. A batch that
 *       fails removes them before it ends.
 *   <li>A read adds its row only if no batch was under way since the read began.
 *   <li>Rows are looked up by key and <i>generation</i>. Each opening of the store and each range
 *       delete takes a new generation, and so abandons all rows.
 * </ul>
 *
 * <p>One thread at a time writes. Any thread reads.
 */
public final class StoreRows {
  private final RowCache cache;

  /** A sequence lock: rises before and after each batch, so it is odd during one. */
  private final AtomicLong stamp = new AtomicLong();

  private volatile long generation;

  /** False until the first read, so that a store which is only written pays nothing. */
  private volatile boolean isUsed;

  public StoreRows(RowCache cache) {
    this.cache = cache;
    generation = cache.newGeneration();
  }

  /** Returns null if the key is absent, and {@link StoredRecord#notCached} if that is unknown. */
  public @Nullable StoredRecord get(byte[] key) {
    long current = generation;
    int hash = RowCache.hash(current, key, 0, key.length);
    RowRing ring = cache.ring(hash);
    synchronized (ring) {
      int slot = ring.find(hash, current, key, 0, key.length);
      return slot == RowRing.NO_SLOT ? StoredRecord.notCached() : ring.read(slot, batchMark());
    }
  }

  /** Returns true if a key and its stored value are small enough for a row. */
  public static boolean fits(byte[] key, int valueLength) {
    return key.length + valueLength <= RowRing.MAX_ROW_BYTES;
  }

  /** Returns true if {@link #get} would probably know the key. */
  public boolean has(byte[] key) {
    long current = generation;
    int hash = RowCache.hash(current, key, 0, key.length);
    RowRing ring = cache.ring(hash);
    synchronized (ring) {
      return ring.find(hash, current, key, 0, key.length) != RowRing.NO_SLOT;
    }
  }

  /**
   * Returns the mark of the batch under way. Marks repeat, so a batch may hide an older row too,
   * which only costs a miss. A reader asks under the ring's lock.
   */
  private byte batchMark() {
    long now = stamp.get();
    return now % 2 == 0 ? RowRing.NO_BATCH : (byte) now;
  }

  public long stamp() {
    return stamp.get();
  }

  public boolean isUnchangedSince(long earlierStamp) {
    return earlierStamp % 2 == 0 && stamp.get() == earlierStamp;
  }

  /**
   * Offers the stored value that RocksDB has returned.
   *
   * @param earlierStamp taken before the read
   * @param length 0 if the key is absent
   */
  public void onRead(long earlierStamp, byte[] key, byte[] value, int length) {
    cache.onMiss();
    if (!fits(key, length)) {
      return;
    }
    if (!isUsed) {
      isUsed = true; // before the stamp is checked: a batch does the two in the other order
    }
    long current = generation;
    int hash = RowCache.hash(current, key, 0, key.length);
    RowRing ring = cache.ring(hash);
    synchronized (ring) {
      if (!isUnchangedSince(earlierStamp)) {
        return;
      }
      int slot = ring.find(hash, current, key, 0, key.length);
      if (slot == RowRing.NO_SLOT || !ring.setOrRemove(slot, value, 0, length)) {
        ring.add(hash, current, key, value, length);
      }
    }
  }

  /** Renews and hides the rows of the batch's keys. {@link #afterWrite} must follow. */
  public void beforeWrite(RocksDbBatch batch) {
    stamp.incrementAndGet();
    if (!batch.deletedRanges().isEmpty()) {
      generation = cache.newGeneration();
    } else if (isUsed) {
      renewOrRemove(batch, true);
    }
  }

  public void afterWrite(RocksDbBatch batch, boolean isWritten) {
    if (!isWritten) {
      renewOrRemove(batch, false);
    }
    stamp.incrementAndGet();
  }

  private void renewOrRemove(RocksDbBatch batch, boolean renews) {
    long current = generation;
    byte mark = batchMark();
    for (BatchIterator writes = batch.ownWrites().start(batch); writes.next(); ) {
      int hash = RowCache.hash(current, writes.bytes, writes.keyPosition, writes.keyLength);
      RowRing ring = cache.ring(hash);
      synchronized (ring) {
        int slot = ring.find(hash, current, writes.bytes, writes.keyPosition, writes.keyLength);
        if (slot != RowRing.NO_SLOT && renews) {
          ring.renew(slot, mark, writes.bytes, writes.valuePosition, writes.valueLength);
        } else if (slot != RowRing.NO_SLOT) {
          ring.remove(slot);
        }
      }
    }
  }
}
