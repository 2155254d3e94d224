package io.cairn.storage.cache;

import static io.cairn.storage.cache.NativePages.PAGE_BYTES;
import static io.cairn.storage.cache.NativePages.inPage;

import io.cairn.storage.StoredRecord;
import io.cairn.storage.format.StoredValue;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One partition of the {@link RowCache}: a circular buffer of off-heap pages with <i>rows</i>
 * (cached keys and their values), and a hash index of them. Both grow as they are used. Eviction
 * works like CLOCK: when the ring wraps around to a page, only the rows that were read since the
 * previous pass are kept.
 *
 * <p>The index has buckets of eight slots. A slot is 0, or a row's hash and address. A key has at
 * most one slot, and a row without a slot is garbage.
 *
 * <p>{@link StoreRows} is the caller, and holds this object's monitor. It explains a row's
 * <i>generation</i>, and the <i>mark</i> with which a write batch hides the rows that it changes.
 */
final class RowRing {
  /** The most bytes of a key and its stored value. */
  static final int MAX_ROW_BYTES = 2048;

  static final int NO_SLOT = -1;

  /** Stands for a batch's mark if a read gave the value, or if no batch is under way. */
  static final byte NO_BATCH = 0;

  // The positions in a row. Its stored value follows the key, and is empty if the key is absent.
  private static final int SIZE = 0;
  private static final int KEY_LENGTH = 2;
  private static final int VALUE_LENGTH = 4;
  private static final int USE = 6;
  private static final int BATCH = 7;
  private static final int GENERATION = 8;
  private static final int HASH = 16;
  private static final int VALUE_CRC = 20;
  private static final int KEY = 24;

  // The byte USE has a flag, and the number of batches that may still renew (update) the row
  // before its next read. After that it is removed. A renewal is far cheaper than a miss.
  private static final byte WAS_READ = 16;
  private static final byte RENEWALS = 15;

  private static final int BUCKET_BYTES = 8 * Long.BYTES;

  /** Limits the rows that stay in a page, so that one visit always makes space. */
  private static final int MAX_KEPT_BYTES = PAGE_BYTES / 8 * 7;

  private final NativePages index;
  private final NativePages rows;
  private final int maxIndexBytes;
  private final int maxRowsBytes;
  private final byte[] scratch = new byte[KEY + MAX_ROW_BYTES];
  private final CRC32C crc = new CRC32C();

  /** The address of the next row. A size of 0 ends the rows of each page. */
  private int head;

  private long hits;
  private boolean closed;

  /**
   * @param bytes at least two pages
   */
  RowRing(Arena arena, int bytes) {
    index = new NativePages(arena);
    rows = new NativePages(arena);
    maxIndexBytes = Math.max(PAGE_BYTES, Integer.highestOneBit(bytes / 8));
    maxRowsBytes = (bytes - maxIndexBytes) / PAGE_BYTES * PAGE_BYTES;
  }

  /**
   * Returns the slot of a key, or {@link #NO_SLOT}.
   *
   * @param hash never 0
   */
  int find(int hash, long generation, byte[] key, int from, int length) {
    if (index.bytes() == 0) {
      return NO_SLOT;
    }
    int bucket = bucket(hash);
    ByteBuffer slots = index.page(bucket);
    for (int slot = bucket; slot < bucket + BUCKET_BYTES; slot += Long.BYTES) {
      long entry = slots.getLong(inPage(slot));
      if (hashOf(entry) == hash) {
        ByteBuffer page = rows.page((int) entry);
        int row = inPage((int) entry);
        if (page.getLong(row + GENERATION) == generation
            && page.getShort(row + KEY_LENGTH) == length) {
          page.get(row + KEY, scratch, 0, length);
          if (Arrays.equals(scratch, 0, length, key, from, from + length)) {
            return slot;
          }
        }
      }
    }
    return NO_SLOT;
  }

  /**
   * Returns null for an absent key, and {@link StoredRecord#notCached} for a hidden or damaged row.
   *
   * @param batch the mark of the batch under way, which hides the rows that have it
   */
  @Nullable StoredRecord read(int slot, byte batch) {
    int address = (int) entry(slot);
    ByteBuffer page = rows.page(address);
    int row = inPage(address);
    int length = page.getShort(row + VALUE_LENGTH);
    page.get(row + KEY + page.getShort(row + KEY_LENGTH), scratch, 0, length);
    boolean isHidden = batch != NO_BATCH && page.get(row + BATCH) == batch;
    if (isHidden || page.getInt(row + VALUE_CRC) != crc(scratch, 0, length)) {
      return StoredRecord.notCached();
    }
    page.put(row + USE, (byte) (WAS_READ | RENEWALS));
    hits++;
    return StoredValue.parseOrNull(scratch, length, false);
  }

  /**
   * Updates a row with a batch's value and mark. Removes the row instead if it has used up its
   * renewals, because it is written but not read.
   */
  void renew(int slot, byte batch, byte[] value, int from, int length) {
    int address = (int) entry(slot);
    ByteBuffer page = rows.page(address);
    int row = inPage(address);
    if (page.get(row + BATCH) != batch) {
      byte use = page.get(row + USE);
      if ((use & RENEWALS) == 0) {
        remove(slot);
        return;
      }
      page.put(row + USE, (byte) (use - 1)).put(row + BATCH, batch);
    }
    setOrRemove(slot, value, from, length);
  }

  void remove(int slot) {
    setEntry(slot, 0);
  }

  /** Gives a row a value. If that does not fit, removes the row and returns false. */
  boolean setOrRemove(int slot, byte[] value, int from, int length) {
    int address = (int) entry(slot);
    ByteBuffer page = rows.page(address);
    int row = inPage(address);
    int before = KEY + page.getShort(row + KEY_LENGTH);
    if (before + length > page.getShort(row + SIZE)) {
      remove(slot);
      return false;
    }
    page.put(row + before, value, from, length);
    page.putShort(row + VALUE_LENGTH, (short) length);
    page.putInt(row + VALUE_CRC, crc(value, from, length));
    return true;
  }

  /** Adds a row for a key that has none. */
  void add(int hash, long generation, byte[] key, byte[] value, int valueLength) {
    if (closed || key.length + valueLength > MAX_ROW_BYTES) {
      return;
    }
    if (index.bytes() == 0) {
      rows.add();
      index.add();
    }
    int size = (KEY + key.length + valueLength + Long.BYTES - 1) & -Long.BYTES;
    if (inPage(head) + size >= PAGE_BYTES) {
      turnPage();
    }
    int slot = takeSlot(hash);
    ByteBuffer page = rows.page(head);
    int row = inPage(head);
    page.putShort(row + SIZE, (short) size);
    page.putShort(row + KEY_LENGTH, (short) key.length);
    page.put(row + USE, RENEWALS);
    page.put(row + BATCH, NO_BATCH);
    page.putLong(row + GENERATION, generation);
    page.putInt(row + HASH, hash);
    page.put(row + KEY, key);
    page.putShort(row + size + SIZE, (short) 0);
    setEntry(slot, entryOf(hash, head));
    head += size;
    setOrRemove(slot, value, 0, valueLength);
  }

  /** Moves the head to the next page, behind the rows that stay there. */
  private void turnPage() {
    int start = (head - inPage(head) + PAGE_BYTES) % maxRowsBytes;
    if (start == rows.bytes()) {
      rows.add();
    }
    ByteBuffer page = rows.page(start);
    int kept = 0;
    int row = 0;
    for (int size = page.getShort(SIZE); size != 0; size = page.getShort(row + SIZE)) {
      int hash = page.getInt(row + HASH);
      int slot = slotWith(hash, entryOf(hash, start + row));
      if (slot != NO_SLOT
          && (page.get(row + USE) & WAS_READ) != 0
          && kept + size <= MAX_KEPT_BYTES) {
        page.get(row, scratch, 0, size).put(kept, scratch, 0, size).put(kept + USE, RENEWALS);
        setEntry(slot, entryOf(hash, start + kept));
        kept += size;
      } else if (slot != NO_SLOT) {
        setEntry(slot, 0);
      }
      row += size;
    }
    page.putShort(kept + SIZE, (short) 0);
    head = start + kept;
  }

  /** Returns a free slot, or that of another row if the index cannot grow. */
  private int takeSlot(int hash) {
    int slot = slotWith(hash, 0);
    if (slot == NO_SLOT && index.bytes() < maxIndexBytes) {
      doubleIndex();
      slot = slotWith(hash, 0);
    }
    return slot == NO_SLOT ? bucket(hash) + ((hash >>> 28) & 7) * Long.BYTES : slot;
  }

  private void doubleIndex() {
    int half = index.bytes();
    while (index.bytes() < 2 * half) {
      index.add();
    }
    for (int slot = 0; slot < half; slot += Long.BYTES) {
      long entry = entry(slot);
      if (bucket(hashOf(entry)) >= half) {
        setEntry(slot + half, entry);
        setEntry(slot, 0);
      }
    }
  }

  private int slotWith(int hash, long entry) {
    int bucket = bucket(hash);
    ByteBuffer slots = index.page(bucket);
    for (int slot = bucket; slot < bucket + BUCKET_BYTES; slot += Long.BYTES) {
      if (slots.getLong(inPage(slot)) == entry) {
        return slot;
      }
    }
    return NO_SLOT;
  }

  private int bucket(int hash) {
    return (hash * BUCKET_BYTES) & (Integer.highestOneBit(index.bytes()) - 1);
  }

  private long entry(int slot) {
    return index.page(slot).getLong(inPage(slot));
  }

  private void setEntry(int slot, long entry) {
    index.page(slot).putLong(inPage(slot), entry);
  }

  private static long entryOf(int hash, int address) {
    return ((long) hash << Integer.SIZE) | address;
  }

  private static int hashOf(long entry) {
    return (int) (entry >>> Integer.SIZE);
  }

  private int crc(byte[] bytes, int from, int length) {
    crc.reset();
    crc.update(bytes, from, length);
    return (int) crc.getValue();
  }

  synchronized long hits() {
    return hits;
  }

  synchronized long bytes() {
    return (long) index.bytes() + rows.bytes();
  }

  /**
   * Lets go of the pages, so that the arena can be closed. From then on the ring finds and takes no
   * rows.
   */
  synchronized void close() {
    closed = true;
    index.clear();
    rows.clear();
  }
}
