package io.cairn.storage.hint;

import io.cairn.storage.hint.Directory.Part;
import io.cairn.storage.hint.HintMemory.Allocation;
import io.cairn.storage.hint.HintMemory.Need;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The index of a table file, which names the data block of a key. A lookup reads one part of it: a
 * partition if the index has partitions, and otherwise a slice of a few dozen entries. Thread-safe.
 */
final class BlockIndex {
  private static final int SLICE_BYTES = 384;

  private final Directory parts;
  private final boolean isPartitioned;
  private final int suffixBytes;

  BlockIndex(TableLayout layout, TableReader reader, Allocation memory) {
    isPartitioned = layout.isIndexPartitioned();
    suffixBytes = layout.suffixBytes();
    byte[] block = reader.readAll(layout.index());
    BlockEntries entries = new BlockEntries().ofBlock(block, block.length);
    parts =
        new Directory(
            isPartitioned
                ? Directory.partitions(entries, suffixBytes)
                : slices(entries, layout.index().offset(), suffixBytes),
            layout.heads(),
            memory);
    if (!isPartitioned && BlockEntries.isCompressed(block, block.length)) {
      parts.keep(entries.bytes(), memory, Need.OFTEN);
    } else {
      parts.keepIfRoom(reader, memory, Need.SOMETIMES);
    }
  }

  private static List<Part> slices(BlockEntries entries, long indexOffset, int suffixBytes) {
    List<Part> slices = new ArrayList<>();
    int start = 0;
    while (entries.nextOfIndex()) {
      int length = entries.position() - start;
      if (entries.isAtEnd() || (length >= SLICE_BYTES && entries.isBeforeRestart())) {
        slices.add(new Part(entries.key(suffixBytes), new Extent(indexOffset + start, length)));
        start += length;
      }
    }
    return slices;
  }

  /**
   * Returns the data block that would have the key.
   *
   * @param waits false to return null instead of waiting for the disk
   */
  @Nullable Extent blockOrNull(byte[] key, TableReader reader, boolean waits) {
    Extent part = parts.partOf(key, reader);
    byte[] bytes = parts.readOrNull(part, reader, waits);
    if (bytes == null) {
      return null;
    }
    int length = (int) part.length();
    BlockEntries entries =
        isPartitioned
            ? reader.entries.ofBlock(bytes, length)
            : reader.entries.ofEntries(bytes, 0, length);
    while (entries.nextOfIndex()) {
      if (!entries.isBefore(key, suffixBytes)) {
        break;
      }
    }
    return entries.block();
  }
}
