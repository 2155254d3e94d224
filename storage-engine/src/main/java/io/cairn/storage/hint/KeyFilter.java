package io.cairn.storage.hint;

import static io.cairn.storage.hint.NoHintException.require;

import io.cairn.storage.hint.Directory.Part;
import io.cairn.storage.hint.HintMemory.Allocation;
import io.cairn.storage.hint.HintMemory.Need;
import java.util.List;

/**
 * The Bloom filter of a table file. The filter, or each of its partitions, is a row of lines of 64
 * bytes, and all bits of a key are in one line. Thread-safe.
 */
final class KeyFilter {

  /** What a filter says about a key. */
  enum Answer {
    ABSENT,
    MAYBE_PRESENT,
    /** The line is on its way from the disk. */
    NOT_READ_YET
  }

  private static final int LINE_BYTES = 64;

  /** The lines are followed by the marker -1, the kind of filter, and the bits for each key. */
  private static final int METADATA_BYTES = 5;

  private static final int TAIL_BYTES = METADATA_BYTES + BlockEntries.TRAILER_BYTES;
  private static final int GOLDEN_RATIO = 0x9e3779b9;

  private final Directory parts;

  /** The bits for each key; 0 if each partition has a number of its own. */
  private final int probes;

  KeyFilter(Extent filter, TableLayout layout, TableReader reader, Allocation memory, Need need) {
    if (layout.isFilterPartitioned()) {
      parts =
          new Directory(
              Directory.partitions(reader.entries(filter), layout.suffixBytes()),
              layout.heads(),
              memory);
      probes = 0;
    } else {
      parts = new Directory(List.of(new Part(new byte[0], filter)), layout.heads(), memory);
      probes = probes(reader.readAll(metadata(filter)));
    }
    parts.keepIfRoom(reader, memory, need);
  }

  private static Extent metadata(Extent part) {
    return new Extent(part.end() - TAIL_BYTES, METADATA_BYTES);
  }

  private static int probes(byte[] metadata) {
    require(
        metadata[0] == -1 && metadata[1] == 0 && metadata[2] > 0 && metadata[2] < 32,
        "its filter is of an unknown kind");
    return metadata[2];
  }

  /**
   * @param hash the key's {@link NativeCalls#hash}
   * @param waits false to answer {@link Answer#NOT_READ_YET} instead of waiting for the disk
   */
  Answer ask(byte[] key, long hash, TableReader reader, boolean waits) {
    Extent part = parts.partOf(key, reader);
    int bitsOfKey = probes;
    if (bitsOfKey == 0) {
      byte[] metadata = parts.readOrNull(metadata(part), reader, waits);
      bitsOfKey = metadata == null ? 0 : probes(metadata);
    }
    long lines = (part.length() - TAIL_BYTES) / LINE_BYTES;
    long lineOffset = part.offset() + (((hash & 0xffffffffL) * lines) >>> 32) * LINE_BYTES;
    byte[] line = parts.readOrNull(new Extent(lineOffset, LINE_BYTES), reader, waits);
    if (line == null || bitsOfKey == 0) {
      return Answer.NOT_READ_YET;
    }
    int probe = (int) (hash >>> 32);
    for (int i = 0; i < bitsOfKey; i++) {
      int bit = probe >>> 23; // one of the 512 of a line
      if ((line[bit >>> 3] & (1 << (bit & 7))) == 0) {
        return Answer.ABSENT;
      }
      probe *= GOLDEN_RATIO;
    }
    return Answer.MAYBE_PRESENT;
  }
}
