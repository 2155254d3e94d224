package io.cairn.storage.hint;

import static io.cairn.storage.hint.NoHintException.require;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads parts of one table file after the other, with reusable buffers. Not thread-safe. */
final class TableReader {
  /** Holds a partition of an index, which has about 4 KiB. */
  private static final int BUFFER_BYTES = 8 << 10;

  /** The cursor for lookups. */
  final BlockEntries entries = new BlockEntries();

  private final byte[] buffer = new byte[BUFFER_BYTES];

  // Set from begin to end. An automatic arena could fail for lack of direct memory.
  private @Nullable Arena arena;
  private MemorySegment struct = MemorySegment.NULL;
  private MemorySegment nativeBuffer = MemorySegment.NULL;

  private @Nullable Table table;

  /** The file of the table, from its first use until the next {@link #select}. */
  private @Nullable OpenFile file;

  /** Begins the work of one thread, which must call {@link #end}. */
  @SuppressWarnings("MustBeClosedChecker") // by end()
  void begin() {
    arena = Arena.ofConfined();
    MemorySegment both = arena.allocate(NativeCalls.STRUCT_BYTES + BUFFER_BYTES, Long.BYTES);
    struct = both.asSlice(0, NativeCalls.STRUCT_BYTES);
    nativeBuffer = both.asSlice(NativeCalls.STRUCT_BYTES);
  }

  void end() {
    releaseFile();
    table = null;
    Objects.requireNonNull(arena).close();
  }

  /** Makes the following calls use the file of a table. */
  void select(Table next) {
    releaseFile();
    table = next;
  }

  private void releaseFile() {
    if (file != null) {
      file.release();
      file = null;
    }
  }

  private int file() {
    if (file == null) {
      Table selected = Objects.requireNonNull(table);
      OpenFile kept = selected.retainFileOrNull();
      file = kept == null ? open(selected) : kept;
    }
    return file.descriptor;
  }

  private OpenFile open(Table selected) {
    byte[] path = selected.nativePath;
    MemorySegment.copy(path, 0, nativeBuffer, JAVA_BYTE, 0, path.length);
    OpenFile opened = new OpenFile(NativeCalls.open(nativeBuffer));
    require(opened.descriptor >= 0, "it cannot be opened");
    NativeCalls.readsRandomly(opened.descriptor);
    selected.offer(opened);
    return opened;
  }

  void willNeed(Extent extent) {
    NativeCalls.willNeed(file(), extent.offset(), extent.length());
  }

  /** Returns the number of sectors that the calling thread has asked the disks for. */
  long sectorsRead() {
    return NativeCalls.sectorsRead(struct);
  }

  /** Reads bytes into a new array. May wait for the disk. */
  byte[] readAll(Extent extent) {
    try (Arena temporary = Arena.ofConfined()) {
      MemorySegment bytes = temporary.allocate(BlockEntries.length(extent.length()));
      readInto(bytes, extent);
      return bytes.toArray(JAVA_BYTE);
    }
  }

  /** Reads bytes into native memory. May wait for the disk. */
  void readInto(MemorySegment target, Extent extent) {
    require(
        NativeCalls.read(file(), extent.offset(), target, extent.length(), true, struct),
        "it cannot be read");
  }

  /** Returns a new cursor over a block. May wait for the disk. */
  BlockEntries entries(Extent block) {
    byte[] bytes = readAll(block);
    return new BlockEntries().ofBlock(bytes, bytes.length);
  }

  /**
   * Reads bytes into the start of an array that is valid until the next call.
   *
   * @param waits false to return null unless they are in the file cache, and start reading them
   */
  byte @Nullable [] readOrNull(Extent extent, boolean waits) {
    int length = BlockEntries.length(extent.length());
    if (length <= BUFFER_BYTES
        && NativeCalls.read(file(), extent.offset(), nativeBuffer, length, false, struct)) {
      return copy(nativeBuffer, 0, length);
    }
    willNeed(extent);
    return waits ? readAll(extent) : null;
  }

  /** Copies bytes into the start of an array that is valid until the next call. */
  byte[] copy(MemorySegment source, long offset, int length) {
    byte[] target = length <= BUFFER_BYTES ? buffer : new byte[length];
    MemorySegment.copy(source, JAVA_BYTE, offset, target, 0, length);
    return target;
  }
}
