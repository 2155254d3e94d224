package io.cairn.replication.core.log;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Operation;
import java.util.Arrays;

/**
 * Recognises writes that are sent again, if the first attempt is among the last operations of the
 * log.
 *
 * <p>It covers the offsets [{@link #startOffset}, {@link #endOffset}), and finds every write with a
 * client id among them. It knows nothing about offsets before its start. Say that a client had seen
 * offset s before it first sent a write. If s is not below the start and the write is not found,
 * the write is certainly new.
 *
 * <p>The write ids are in a ring, by offset. A hash table (open addressing, at most half full) has
 * their positions in the ring. An operation costs no allocation. Cache misses dominate the cost, so
 * consecutive writes of a client are neighbours in the table. A slot also holds part of the hash,
 * which usually rules out other writes without reading the ring.
 */
public final class RetryWindow {
  private static final long FREE = -1;

  /**
   * The number of low bits of a write's sequence number that select a slot within a cache line.
   * Writes that differ only in these bits share a cache line of the table.
   */
  private static final int STRETCH_BITS = 3;

  /**
   * The initial size of the ring buffer of write ids. It is small, so that a shard with few writes
   * takes little memory.
   */
  private static final int FIRST_SIZE = 256;

  private static final int GROWTH = 4;

  /** The most operations that the window covers. */
  private int capacity;

  /** The current size of the ring buffer of write ids. It grows up to the window's capacity. */
  private int size;

  // The ring buffer of write ids, one for each offset
  private long[] clientIds;
  private long[] sequences;

  /**
   * The hash table. A slot's upper 32 bits hold a write id's hash, and the lower 32 bits its
   * position in the ring buffer.
   */
  private long[] table;

  /** The index of {@link #startOffset} in the ring buffer. */
  private int startPosition;

  private long startOffset;
  private long endOffset;

  /** The number of newest operations that are not in the hash table yet. */
  private int unindexed;

  public RetryWindow(int operations, long offset) {
    capacity = operations;
    size = Math.min(operations, FIRST_SIZE);
    clientIds = new long[size];
    sequences = new long[size];
    table = newTable(size);
    startOffset = offset;
    endOffset = offset;
  }

  private RetryWindow(RetryWindow other) {
    capacity = other.capacity;
    size = other.size;
    clientIds = other.clientIds.clone();
    sequences = other.sequences.clone();
    table = other.table.clone();
    startPosition = other.startPosition;
    startOffset = other.startOffset;
    endOffset = other.endOffset;
    unindexed = other.unindexed;
  }

  private static long[] newTable(int size) {
    long[] table = new long[Math.max(2, Integer.highestOneBit(Math.multiplyExact(4, size) - 1))];
    Arrays.fill(table, FREE);
    return table;
  }

  public RetryWindow copy() {
    return new RetryWindow(this);
  }

  public int capacity() {
    return capacity;
  }

  /** Changes the capacity. A smaller window forgets its oldest operations, and frees memory. */
  public void capacity(int operations) {
    capacity = operations;
    if (size > capacity) {
      resize(capacity);
    }
  }

  /** Moves an empty window. */
  public void restartAt(long offset) {
    Invariant.check(startOffset == endOffset, "only an empty retry window can be moved");
    startOffset = offset;
    endOffset = offset;
  }

  public long startOffset() {
    return startOffset;
  }

  public long endOffset() {
    return endOffset;
  }

  /**
   * Adds the operation at {@link #endOffset}, and removes the first one if the window is full. If a
   * client has used a write id twice, the newer operation is found from now on.
   */
  public void add(long clientId, long sequence) {
    if (endOffset - startOffset == size) {
      if (size < capacity) {
        resize(Math.min(capacity, size * GROWTH));
      } else {
        removeFirst();
      }
    }
    int position = position(endOffset);
    clientIds[position] = clientId;
    sequences[position] = sequence;
    endOffset++;
    unindexed++;
  }

  /**
   * Adds a write that was rejected because its condition was not met. {@link #find} does not return
   * it: the entry has the complement of the client id. Ids are random, so no client has that id.
   */
  public void addNotMet(long clientId, long sequence) {
    add(~clientId, sequence);
  }

  /** Returns the offset at which this write was rejected for an unmet condition, or -1. */
  public long findNotMet(long clientId, long sequence) {
    return find(~clientId, sequence);
  }

  /** The log was cut at this offset. Removes everything from there on. */
  public void cut(long newEndOffset) {
    while (endOffset > newEndOffset && endOffset > startOffset) {
      endOffset--;
      int position = position(endOffset);
      if (unindexed > 0) {
        unindexed--;
      } else if (clientIds[position] != Operation.NO_CLIENT) {
        removeFromTable(position);
      }
    }
    if (endOffset > newEndOffset) {
      restartAt(newEndOffset);
    }
  }

  /** Returns the offset of a write, or -1 if it is not in the window. */
  public long find(long clientId, long sequence) {
    index();
    int mask = table.length - 1;
    int hash = hash(clientId, sequence);
    for (int slot = hash & mask; table[slot] != FREE; slot = slot + 1 & mask) {
      if (hashAt(slot) == hash) {
        int position = positionAt(slot);
        if (clientIds[position] == clientId && sequences[position] == sequence) {
          int after = position - startPosition;
          return startOffset + (after < 0 ? after + size : after);
        }
      }
    }
    return -1;
  }

  /** Moves the newest entries to the start of a new ring. */
  private void resize(int newSize) {
    int count = (int) Math.min(newSize, endOffset - startOffset);
    long[] newClientIds = new long[newSize];
    long[] newSequences = new long[newSize];
    for (int i = 0; i < count; i++) {
      int position = position(endOffset - count + i);
      newClientIds[i] = clientIds[position];
      newSequences[i] = sequences[position];
    }
    size = newSize;
    clientIds = newClientIds;
    sequences = newSequences;
    startPosition = 0;
    startOffset = endOffset - count;
    table = newTable(size);
    unindexed = count;
  }

  /** Brings the table up to date. Only a leader searches it, so followers never pay for it. */
  private void index() {
    for (; unindexed > 0; unindexed--) {
      int position = position(endOffset - unindexed);
      if (clientIds[position] != Operation.NO_CLIENT) {
        insert(position);
      }
    }
  }

  private void insert(int position) {
    int mask = table.length - 1;
    int hash = hash(clientIds[position], sequences[position]);
    int slot = hash & mask;
    while (table[slot] != FREE) {
      if (hashAt(slot) == hash) {
        int other = positionAt(slot);
        if (clientIds[other] == clientIds[position] && sequences[other] == sequences[position]) {
          clientIds[other] = Operation.NO_CLIENT;
          break;
        }
      }
      slot = slot + 1 & mask;
    }
    table[slot] = (long) hash << Integer.SIZE | position;
  }

  private void removeFirst() {
    if (unindexed == endOffset - startOffset) {
      unindexed--;
    } else if (clientIds[startPosition] != Operation.NO_CLIENT) {
      removeFromTable(startPosition);
    }
    startOffset++;
    startPosition = startPosition + 1 == size ? 0 : startPosition + 1;
  }

  /**
   * Removes an entry and closes the gap, so that every other entry can still be found from its home
   * slot.
   */
  private void removeFromTable(int position) {
    int mask = table.length - 1;
    int gap = hash(clientIds[position], sequences[position]) & mask;
    while (positionAt(gap) != position) {
      gap = gap + 1 & mask;
    }
    for (int slot = gap + 1 & mask; table[slot] != FREE; slot = slot + 1 & mask) {
      int home = hashAt(slot) & mask;
      if ((slot - home & mask) >= (slot - gap & mask)) {
        table[gap] = table[slot];
        gap = slot;
      }
    }
    table[gap] = FREE;
  }

  /**
   * Returns an offset's index in the ring buffer. The offset may be {@link #endOffset} if the ring
   * is not full.
   */
  private int position(long offset) {
    long position = startPosition + (offset - startOffset);
    return (int) (position < size ? position : position - size);
  }

  private int positionAt(int slot) {
    return (int) table[slot];
  }

  private int hashAt(int slot) {
    return (int) (table[slot] >>> Integer.SIZE);
  }

  /**
   * Hashes a write id. The lower bits select the home slot. The lowest of them increase with the
   * sequence, so that consecutive writes are neighbours.
   */
  private static int hash(long clientId, long sequence) {
    long stretch =
        (clientId ^ (sequence >>> STRETCH_BITS) * 0x9E3779B97F4A7C15L) * 0xD6E8FEB86659FD93L;
    long place = sequence + (stretch >>> 28) & (1 << STRETCH_BITS) - 1;
    return (int) (stretch >>> 32) << STRETCH_BITS | (int) place;
  }
}
