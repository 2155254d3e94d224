package io.cairn.replication.core.transaction;

import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * One shard's part of a transaction over several shards. While the part is prepared, nobody else
 * changes the keys that it depends on, or touches the keys that it writes.
 *
 * <p>In the log it is three lists, of keys, ranges and operations. Each begins with its length
 * (i32), and so does each item; a range is two keys. All numbers are big-endian.
 *
 * @param reads the keys that the transaction depends on
 * @param unchanged the key ranges that it depends on
 * @param writes puts and deletes, encoded by {@link Operation}; range deletes come first
 */
public record TransactionPart(List<Key> reads, KeySelection unchanged, List<byte[]> writes) {

  byte[] toByteArray() {
    int bytes = 3 * Integer.BYTES;
    for (Key read : reads) {
      bytes += Integer.BYTES + read.length();
    }
    for (KeySelection.Range range : unchanged.ranges()) {
      bytes += 2 * Integer.BYTES + range.start().length() + range.end().length();
    }
    for (byte[] write : writes) {
      bytes += Integer.BYTES + write.length;
    }
    ByteBuffer buffer = ByteBuffer.allocate(bytes);
    buffer.putInt(reads.size());
    reads.forEach(read -> put(buffer, read));
    buffer.putInt(unchanged.ranges().size());
    for (KeySelection.Range range : unchanged.ranges()) {
      put(buffer, range.start());
      put(buffer, range.end());
    }
    buffer.putInt(writes.size());
    writes.forEach(write -> put(buffer, Key.of(write)));
    return buffer.array();
  }

  private static void put(ByteBuffer buffer, Key item) {
    buffer.putInt(item.length()).put(item.array(), item.position(), item.length());
  }

  /**
   * @throws CorruptRecordException if the bytes do not encode a part
   */
  static TransactionPart of(Key bytes) {
    ByteBuffer buffer = ByteBuffer.wrap(bytes.toByteArray());
    List<Key> reads = new ArrayList<>();
    for (int left = nextLength(buffer); left > 0; left--) {
      reads.add(next(buffer));
    }
    List<KeySelection.Range> ranges = new ArrayList<>();
    for (int left = nextLength(buffer); left > 0; left--) {
      ranges.add(new KeySelection.Range(next(buffer), next(buffer)));
    }
    List<byte[]> writes = new ArrayList<>();
    for (int left = nextLength(buffer); left > 0; left--) {
      writes.add(next(buffer).array());
      OperationCursor.checkShape(writes.getLast());
    }
    return new TransactionPart(reads, KeySelection.of(ranges), writes);
  }

  private static Key next(ByteBuffer buffer) {
    byte[] item = new byte[nextLength(buffer)];
    buffer.get(item);
    return Key.of(item);
  }

  private static int nextLength(ByteBuffer buffer) {
    int length = buffer.remaining() < Integer.BYTES ? -1 : buffer.getInt();
    if (length < 0 || length > buffer.remaining()) {
      throw new CorruptRecordException("a prepared transaction has an impossible length");
    }
    return length;
  }

  /** True if this part reads and writes only keys of this selection. */
  boolean isWithin(KeySelection keys) {
    return reads.stream().allMatch(keys::contains)
        && keys.containsAll(unchanged)
        && keys.containsAll(cleared())
        && writes.stream()
            .filter(Operation::changesOneKey)
            .allMatch(write -> keys.contains(Operation.key(write)));
  }

  /** True if it writes one of the keys. */
  boolean writesAnyOf(KeySelection keys) {
    return writes.stream().anyMatch(keys::isChangedBy);
  }

  /** Returns the ranges that it deletes. */
  KeySelection cleared() {
    return KeySelection.of(
        writes.stream().filter(Operation::isRangeDelete).map(Operation::range).toList());
  }

  /** Returns about how much memory this part takes. */
  long memoryBytes() {
    long bytes = 0;
    for (byte[] write : writes) {
      bytes += Operation.memoryBytes(write);
    }
    for (Key read : reads) {
      bytes += Operation.expireBytes(read);
    }
    return bytes;
  }
}
