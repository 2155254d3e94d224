package io.cairn.storage.hint;

import io.cairn.storage.hint.Directory.Part;
import io.cairn.storage.hint.HintMemory.Allocation;
import io.cairn.storage.hint.HintMemory.Need;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The index of a table file, which tells the read hints in which data block a key would be. It has
 * one entry for each data block, in key order. Thread-safe.
 *
 * <p>A lookup reads only one <i>part</i> of the index, which a {@link Directory} finds. If RocksDB
 * has written the index in partitions, those are the parts. Otherwise the index is one large block,
 * and this class divides it into <i>slices</i> of a few dozen entries.
 */
final class BlockIndex {
  /** The least size of a slice, except for the last one. */
  private static final int SLICE_BYTES = 384;

  private final Directory parts;
  private final boolean isPartitioned;

  /**
   * The bytes of a sequence number that follow each key of the index: 8 or 0. Lookups ignore them.
   */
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
    // A slice of a compressed index cannot be read from the file, so the uncompressed index must
    // stay in memory. Any other index is kept only if memory is plentiful, which saves a system
    // call for each lookup.
    if (!isPartitioned && BlockEntries.isCompressed(block, block.length)) {
      parts.keep(entries.bytes(), memory, Need.OFTEN);
    } else {
      parts.keepIfRoom(reader, memory, Need.SOMETIMES);
    }
  }

  /**
   * Divides an index into slices. Each begins at a <i>restart point</i>, an entry with a whole key.
   * Reading can begin only there, because other entries store just the difference from the key
   * before.
   */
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
