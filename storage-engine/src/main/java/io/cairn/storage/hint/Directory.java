package io.cairn.storage.hint;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.cairn.storage.hint.HintMemory.Allocation;
import io.cairn.storage.hint.HintMemory.Need;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the <i>part</i> of a table file's index or Bloom filter that covers a key, and reads it. A
 * part is a range of bytes in the file: one of RocksDB's partitions, a slice of an unpartitioned
 * index, or a whole unpartitioned filter. Thread-safe.
 *
 * <p>The list of the parts is in native memory. So are their bytes if {@link HintMemory} has room;
 * otherwise they are read from the file. The list has three sections, each in the order of the
 * parts:
 *
 * <ul>
 *   <li>The <i>head</i> of each part's last key: the eight bytes after the prefix that all keys of
 *       the table share, as a number. A binary search compares these, and so touches little memory.
 *   <li>A <i>record</i> for each part, with its place in the file, and the place of its last key in
 *       the third section.
 *   <li>The last keys themselves, which the search needs only if two heads are equal.
 * </ul>
 */
final class Directory {

  /** A part, which covers the keys after those of the part before it, up to {@code lastKey}. */
  record Part(byte[] lastKey, Extent extent) {}

  // The positions of the fields in the record of a part.
  private static final int OFFSET = 0;
  private static final int LENGTH = 8;
  private static final int KEY_OFFSET = 16;
  private static final int KEY_LENGTH = 20;
  private static final int RECORD_BYTES = 24;

  private final int count;
  private final KeyHeads heads;

  /** All three sections of the list. */
  private final MemorySegment records;

  /** Reaches from the first part to the end of the last. */
  private final Extent span;

  /** A copy of the {@link #span}. Set before the directory is shared. */
  private @Nullable MemorySegment copy;

  Directory(List<Part> parts, KeyHeads heads, Allocation memory) {
    this.heads = heads;
    count = parts.size();
    long first = parts.getFirst().extent.offset();
    span = new Extent(first, parts.getLast().extent.end() - first);
    int keyOffset = (int) record(count);
    long keyBytes = parts.stream().mapToLong(part -> part.lastKey.length).sum();
    records = memory.allocate(keyOffset + keyBytes, Need.REQUIRED);
    for (int i = 0; i < count; i++) {
      Part part = parts.get(i);
      long record = record(i);
      records.setAtIndex(JAVA_LONG, i, heads.of(part.lastKey));
      records.set(JAVA_LONG, record + OFFSET, part.extent.offset());
      records.set(JAVA_LONG, record + LENGTH, part.extent.length());
      records.set(JAVA_INT, record + KEY_OFFSET, keyOffset);
      records.set(JAVA_INT, record + KEY_LENGTH, part.lastKey.length);
      MemorySegment.copy(part.lastKey, 0, records, JAVA_BYTE, keyOffset, part.lastKey.length);
      keyOffset += part.lastKey.length;
    }
  }

  /** Returns the position of a part's record in {@link #records}. */
  private long record(int part) {
    return (long) count * Long.BYTES + (long) part * RECORD_BYTES;
  }

  /**
   * Returns the partitions that the top level of a partitioned index or filter lists. Throws if the
   * list is implausibly large, as in a damaged file.
   *
   * @param suffixBytes the bytes of a sequence number after each key, which are cut off
   */
  static List<Part> partitions(BlockEntries topLevel, int suffixBytes) {
    List<Part> parts = new ArrayList<>();
    long keyBytes = 0;
    while (topLevel.nextOfIndex()) {
      parts.add(new Part(topLevel.key(suffixBytes), topLevel.block()));
      keyBytes = BlockEntries.length(keyBytes + RECORD_BYTES + parts.getLast().lastKey.length);
    }
    return parts;
  }

  /**
   * Copies the parts from the file into native memory, if there is room.
   *
   * @param need how much the copy is needed, which decides how full it may make the memory
   */
  void keepIfRoom(TableReader reader, Allocation memory, Need need) {
    boolean isSmall = span.length() > 0 && span.length() <= BlockEntries.MAX_BLOCK_BYTES;
    MemorySegment room = isSmall ? memory.allocateOrNull(span.length(), need) : null;
    if (room != null) {
      reader.readInto(room, span);
      copy = room;
    }
  }

  /**
   * Keeps the given bytes as those of the parts, and throws if there is no room. This is for a
   * compressed index, whose parts cannot be read from the file.
   */
  void keep(byte[] bytes, Allocation memory, Need need) {
    copy = memory.allocate(span.length(), need);
    MemorySegment.copy(bytes, 0, copy, JAVA_BYTE, 0, (int) span.length());
  }

  /** Returns the first part whose last key is not before the key, or else the last part. */
  Extent partOf(byte[] key, TableReader reader) {
    if (count == 1) {
      return span;
    }
    long head = heads.of(key);
    int low = 0;
    for (int high = count - 1; low < high; ) {
      int middle = (low + high) >>> 1;
      long lastHead = records.getAtIndex(JAVA_LONG, middle);
      if (lastHead == head ? endsBefore(middle, key, reader) : lastHead < head) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    long record = record(low);
    return new Extent(
        records.get(JAVA_LONG, record + OFFSET), records.get(JAVA_LONG, record + LENGTH));
  }

  private boolean endsBefore(int part, byte[] key, TableReader reader) {
    int length = records.get(JAVA_INT, record(part) + KEY_LENGTH);
    byte[] last = reader.copy(records, records.get(JAVA_INT, record(part) + KEY_OFFSET), length);
    return Arrays.compareUnsigned(last, 0, length, key, 0, key.length) < 0;
  }

  /**
   * Reads bytes of a part into the start of an array that is valid until the reader's next call.
   *
   * @param waits false to return null instead of waiting for the disk
   */
  byte @Nullable [] readOrNull(Extent bytes, TableReader reader, boolean waits) {
    return copy == null
        ? reader.readOrNull(bytes, waits)
        : reader.copy(copy, bytes.offset() - span.offset(), BlockEntries.length(bytes.length()));
  }
}
