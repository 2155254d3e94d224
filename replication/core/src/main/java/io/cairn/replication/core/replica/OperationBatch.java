package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operations that {@link LeaderWrites} has accepted and not yet put into a record, in the order
 * of their offsets. Conditional writes look up their keys here, because these operations are newer
 * than the pending tail.
 */
final class OperationBatch {
  private static final int FREE = -1;

  private final List<byte[]> operations = new ArrayList<>();

  /**
   * The index of the last operation on each key. Null until a write with a {@link WriteGuard} needs
   * it.
   *
   * <p>A hash table with open addressing, at most half full. A write with a guard looks up each of
   * its keys here; with a tree, those lookups took a tenth of the write's time. The upper half of a
   * slot is the key's hash, the lower half the index.
   */
  private long @Nullable [] lastIndexByKey;

  /** The offsets at which a record must end, in rising order. */
  private final List<Long> recordEnds = new ArrayList<>();

  private int rangeDeletes;
  private long memoryBytes;

  void add(byte[] operation) {
    operations.add(operation);
    if (lastIndexByKey != null) {
      addToTable(lastIndexByKey, operations.size() - 1);
    }
    rangeDeletes += Operation.isRangeDelete(operation) ? 1 : 0;
    memoryBytes += Operation.memoryBytes(operation);
  }

  private void addToTable(long[] table, int index) {
    if (2 * operations.size() > table.length) {
      lastIndexByKey = null; // the next lookup builds a larger table
    } else if (Operation.changesOneKey(operations.get(index))) {
      Key key = Operation.key(operations.get(index));
      int hash = key.hashCode();
      table[slotOf(table, key, hash)] = (long) hash << Integer.SIZE | index;
    }
  }

  /** Returns the slot that has the key, or the free one where it belongs. */
  private int slotOf(long[] table, Key key, int hash) {
    int mask = table.length - 1;
    int slot = hash & mask;
    while (table[slot] != FREE
        && !((int) (table[slot] >>> Integer.SIZE) == hash
            && Operation.key(operations.get((int) table[slot])).equals(key))) {
      slot = slot + 1 & mask;
    }
    return slot;
  }

  private long[] newTable() {
    long[] table = new long[Integer.highestOneBit(Math.max(16, operations.size())) << 2];
    Arrays.fill(table, FREE);
    lastIndexByKey = table;
    for (int i = 0; i < operations.size(); i++) {
      addToTable(table, i);
    }
    return table;
  }

  /**
   * Returns the state of a key after these operations, or null if they do not change it.
   *
   * @param firstOffset the offset of the first operation
   * @param nowMillis the timestamp that their record will get
   */
  PendingTail.@Nullable Entry newestOrNull(Key key, long firstOffset, long nowMillis) {
    if (operations.isEmpty()) {
      return null;
    }
    long[] table = lastIndexByKey == null ? newTable() : lastIndexByKey;
    int last = (int) table[slotOf(table, key, key.hashCode())];
    for (int i = operations.size() - 1; rangeDeletes > 0 && i > last; i--) {
      if (Operation.deletesRangeWith(operations.get(i), key)) {
        last = i;
      }
    }
    if (last == FREE) {
      return null;
    }
    byte[] operation = operations.get(last);
    boolean deleted = Operation.isDelete(operation);
    return new PendingTail.Entry(
        firstOffset + last,
        deleted,
        nowMillis,
        Operation.expiry(operation),
        deleted ? Key.EMPTY : Operation.value(operation));
  }

  /** True if one of the operations changes one of the keys. */
  boolean haveChanged(KeySelection keys) {
    return operations.stream().anyMatch(keys::isChangedBy);
  }

  long memoryBytes() {
    return memoryBytes;
  }

  int rangeDeletes() {
    return rangeDeletes;
  }

  int count() {
    return operations.size();
  }

  /** Returns a view. */
  List<byte[]> operations() {
    return Collections.unmodifiableList(operations);
  }

  /** Forces a record boundary at this offset, which is the end of the operations added so far. */
  void endRecordAt(long endOffset) {
    if (!operations.isEmpty() && !recordEnds.contains(endOffset)) {
      recordEnds.add(endOffset);
    }
  }

  /**
   * Removes the first operations and returns them as a record of at most this size. Never splits a
   * transaction. Always takes at least one write: another node may have offered a write that is
   * larger than this node's limit.
   */
  LogRecord takeRecord(
      int maxRecordBytes, long epoch, long baseOffset, int previousCrc, long nowMillis) {
    int takenCount = 0;
    long bytes = LogRecord.HEADER_BYTES;
    long maxCount = recordEnds.isEmpty() ? operations.size() : recordEnds.getFirst() - baseOffset;
    for (int i = 0; i < maxCount; i++) {
      bytes += operations.get(i).length;
      if (takenCount > 0 && bytes > maxRecordBytes) {
        break;
      }
      takenCount = Operation.isJoined(operations.get(i)) ? takenCount : i + 1;
    }
    if (takenCount == maxCount && !recordEnds.isEmpty()) {
      recordEnds.remove(0);
    }
    List<byte[]> taken = operations.subList(0, takenCount);
    for (byte[] operation : taken) {
      rangeDeletes -= Operation.isRangeDelete(operation) ? 1 : 0;
      memoryBytes -= Operation.memoryBytes(operation);
    }
    LogRecord record =
        LogRecord.of(LogRecord.Type.DATA, epoch, baseOffset, previousCrc, nowMillis, taken);
    taken.clear();
    lastIndexByKey = null;
    return record;
  }
}
