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
 * Finds the part of an index or a filter that covers a key, and reads it. The list of the parts is
 * in native memory. So are their bytes if {@link HintMemory} has room; otherwise they are read from
 * the file. Thread-safe.
 */
final class Directory {

  /** A part, which covers the keys after those of the part before it, up to {@code lastKey}. */
  record Part(byte[] lastKey, Extent extent) {}

  // The positions in the record of a part. All keys follow the records.
  private static final int OFFSET = 0;
  private static final int LENGTH = 8;
  private static final int KEY_OFFSET = 16;
  private static final int KEY_LENGTH = 20;
  private static final int RECORD_BYTES = 24;

  private final int count;
  private final MemorySegment records;

  /** Reaches from the first part to the end of the last. */
  private final Extent span;

  /** A copy of the {@link #span}. Set before the directory is shared. */
  private @Nullable MemorySegment copy;

  Directory(List<Part> parts, Allocation memory) {
    count = parts.size();
    long first = parts.getFirst().extent.offset();
    span = new Extent(first, parts.getLast().extent.end() - first);
    int keyOffset = count * RECORD_BYTES;
    long keyBytes = parts.stream().mapToLong(part -> part.lastKey.length).sum();
    records = memory.allocate(keyOffset + keyBytes, Need.REQUIRED);
    long record = 0;
    for (Part part : parts) {
      records.set(JAVA_LONG, record + OFFSET, part.extent.offset());
      records.set(JAVA_LONG, record + LENGTH, part.extent.length());
      records.set(JAVA_INT, record + KEY_OFFSET, keyOffset);
      records.set(JAVA_INT, record + KEY_LENGTH, part.lastKey.length);
      MemorySegment.copy(part.lastKey, 0, records, JAVA_BYTE, keyOffset, part.lastKey.length);
      keyOffset += part.lastKey.length;
      record += RECORD_BYTES;
    }
  }

  /** Returns the partitions that the top level of a partitioned index or filter lists. */
  static List<Part> partitions(BlockEntries topLevel, int suffixBytes) {
    List<Part> parts = new ArrayList<>();
    long keyBytes = 0;
    while (topLevel.nextOfIndex()) {
      parts.add(new Part(topLevel.key(suffixBytes), topLevel.block()));
      keyBytes = BlockEntries.length(keyBytes + RECORD_BYTES + parts.getLast().lastKey.length);
    }
    return parts;
  }

  /** Copies the parts from the file, if there is room. */
  void keepIfRoom(TableReader reader, Allocation memory, Need need) {
    boolean isSmall = span.length() > 0 && span.length() <= BlockEntries.MAX_BLOCK_BYTES;
    MemorySegment room = isSmall ? memory.allocateOrNull(span.length(), need) : null;
    if (room != null) {
      reader.readInto(room, span);
      copy = room;
    }
  }

  /** Keeps the bytes of the parts, which the file does not have in this form. */
  void keep(byte[] bytes, Allocation memory, Need need) {
    copy = memory.allocate(span.length(), need);
    MemorySegment.copy(bytes, 0, copy, JAVA_BYTE, 0, (int) span.length());
  }

  /** Returns the first part whose last key is not before the key, or else the last part. */
  Extent partOf(byte[] key, TableReader reader) {
    int low = 0;
    for (int high = count - 1; low < high; ) {
      int middle = (low + high) >>> 1;
      long record = (long) middle * RECORD_BYTES;
      int length = records.get(JAVA_INT, record + KEY_LENGTH);
      byte[] last = reader.copy(records, records.get(JAVA_INT, record + KEY_OFFSET), length);
      if (Arrays.compareUnsigned(last, 0, length, key, 0, key.length) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    long record = (long) low * RECORD_BYTES;
    return new Extent(
        records.get(JAVA_LONG, record + OFFSET), records.get(JAVA_LONG, record + LENGTH));
  }

  /** Reads bytes of a part, as {@link TableReader#readOrNull} does. */
  byte @Nullable [] readOrNull(Extent bytes, TableReader reader, boolean waits) {
    return copy == null
        ? reader.readOrNull(bytes, waits)
        : reader.copy(copy, bytes.offset() - span.offset(), BlockEntries.length(bytes.length()));
  }
}
