package io.cairn.storage;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One store's rows in the {@link RowCache}. A visible row always equals what RocksDB has:
 *
 * <ul>
 *   <li>A batch hides the rows of its keys before it is written, and gives them their values
 *       afterwards. If it fails, they stay hidden.
 *   <li>A read adds its row only if no batch was under way since the read began.
 *   <li>Each opening and each range delete takes a new generation, and so abandons all rows.
 * </ul>
 *
 * <p>One thread at a time writes. Any thread reads.
 */
final class StoreRows {
  private final RowCache cache;

  /** Rises before and after each batch, so it is odd during one. */
  private final AtomicLong stamp = new AtomicLong();

  private volatile long generation;

  /** False until the first read, so that a store which is only written pays nothing. */
  private volatile boolean isUsed;

  StoreRows(RowCache cache) {
    this.cache = cache;
    generation = cache.newGeneration();
  }

  /** Returns null if the key is absent, and {@link StoredRecord#notCached} if that is unknown. */
  @Nullable StoredRecord get(byte[] key) {
    long current = generation;
    int hash = RowCache.hash(current, key, 0, key.length);
    RowRing ring = cache.ring(hash);
    synchronized (ring) {
      int slot = ring.find(hash, current, key, 0, key.length);
      return slot == RowRing.NO_SLOT ? StoredRecord.notCached() : ring.read(slot);
    }
  }

  long stamp() {
    return stamp.get();
  }

  boolean isUnchangedSince(long earlierStamp) {
    return earlierStamp % 2 == 0 && stamp.get() == earlierStamp;
  }

  /**
   * Offers the stored value that RocksDB has returned.
   *
   * @param earlierStamp taken before the read, or before its snapshot
   * @param length 0 if the key is absent
   */
  void onRead(long earlierStamp, byte[] key, byte[] value, int length) {
    cache.onMiss();
    if (key.length + length > RowRing.MAX_ROW_BYTES) {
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
        slot = ring.add(hash, current, key, 0, key.length, length);
        if (slot != RowRing.NO_SLOT) {
          ring.setOrRemove(slot, value, 0, length);
        }
      }
    }
  }

  /** Hides the rows of the batch's keys. {@link #afterWrite} must follow. */
  void beforeWrite(RocksDbBatch batch) {
    stamp.incrementAndGet();
    BatchWrites writes = batch.ownWrites().start(batch);
    if (!batch.deletedRanges().isEmpty()) {
      generation = cache.newGeneration();
      return;
    }
    if (!isUsed) {
      return;
    }
    long current = generation;
    while (writes.next()) {
      int hash = RowCache.hash(current, writes.bytes, writes.keyPosition, writes.keyLength);
      RowRing ring = cache.ring(hash);
      synchronized (ring) {
        int slot = ring.find(hash, current, writes.bytes, writes.keyPosition, writes.keyLength);
        if (slot != RowRing.NO_SLOT && ring.hideOrRemove(slot)) {
          writes.mark();
        }
      }
    }
  }

  /** Goes backwards, so that a key which the batch writes twice never shows its first value. */
  void afterWrite(RocksDbBatch batch, boolean isWritten) {
    BatchWrites writes = batch.ownWrites();
    long current = generation;
    while (isWritten && writes.backToMark()) {
      int hash = RowCache.hash(current, writes.bytes, writes.keyPosition, writes.keyLength);
      RowRing ring = cache.ring(hash);
      synchronized (ring) {
        int slot = ring.find(hash, current, writes.bytes, writes.keyPosition, writes.keyLength);
        if (slot != RowRing.NO_SLOT && ring.isHidden(slot)) {
          ring.setOrRemove(slot, writes.bytes, writes.valuePosition, writes.valueLength);
        }
      }
    }
    stamp.incrementAndGet();
  }
}
