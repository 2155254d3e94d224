package io.cairn.replication.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A file of the {@link SharedJournal}: groups of entries, one after the other. It is filled with
 * zeros in advance and reused from its beginning, so that a force finds no new metadata to write.
 *
 * <pre>
 *   group, at a multiple of 4096:
 *      0 i64 generation     the same in all groups since the file was last reused
 *      8 i32 number         0 for the first group of the generation, then 1, ...
 *     12 i32 length         bytes of all entries
 *     16 i32 CRC32C         of the 16 bytes before and of all entries
 *     20 entries
 *   entry:
 *      0 i64 salt           of the segment
 *      8 i64 position       of the bytes in the segment's file
 *     16 i32 length
 *     20 bytes
 * </pre>
 */
final class JournalFile implements AutoCloseable {
  static final String PREFIX = "journal-";
  static final int GROUP_HEADER_BYTES = 20;
  static final int ENTRY_HEADER_BYTES = 20;
  private static final int CRC_POSITION = 16;
  private static final int MOST_FILLED_BYTES = 4 << 20;

  /** Receives the entries of a journal. */
  interface Visitor {
    /**
     * @param entry its bytes; only valid during the call
     */
    void onEntry(long salt, long position, ByteBuffer entry) throws IOException;
  }

  private final Disk disk;
  private final Path path;
  private final FileChannel channel;
  private final int fillBytes;
  private final CRC32C crc = new CRC32C();
  private long generation;
  private int groups;
  private long end;
  private long filledEnd;

  /**
   * @param bytes the approximate size that the file will reach
   */
  JournalFile(Path path, long bytes, Disk disk) throws IOException {
    fillBytes = (int) Math.min(MOST_FILLED_BYTES, bytes);
    this.disk = disk;
    this.path = path;
    channel = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  /**
   * Starts over at position 0, with a higher generation than any before. This invalidates the
   * file's old contents.
   */
  void begin(long newGeneration) {
    generation = newGeneration;
    groups = 0;
    end = 0;
  }

  /** The end of the last group. */
  long end() {
    return end;
  }

  /**
   * Writes a group.
   *
   * @param group room for the group's header, then its entries; the buffer is little-endian
   */
  void write(ByteBuffer group) throws IOException {
    int length = group.limit();
    group.putLong(0, generation).putInt(8, groups).putInt(12, length - GROUP_HEADER_BYTES);
    group.putInt(CRC_POSITION, crcOf(crc, group, length));
    group.position(0);
    long groupEnd = end + length;
    while (filledEnd < groupEnd) {
      disk.write(channel, path, ByteBuffer.allocate(fillBytes), filledEnd);
      filledEnd += fillBytes;
    }
    disk.write(channel, path, group, end);
    end = (groupEnd + Disk.PAGE_BYTES - 1) / Disk.PAGE_BYTES * Disk.PAGE_BYTES;
    groups++;
  }

  void force() throws IOException {
    disk.force(channel, path, false);
  }

  private static int crcOf(CRC32C crc, ByteBuffer group, int length) {
    crc.reset();
    crc.update(group.duplicate().position(0).limit(CRC_POSITION));
    crc.update(group.duplicate().position(GROUP_HEADER_BYTES).limit(length));
    return (int) crc.getValue();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  /** Visits the entries of all files in the directory of a journal, in the order of writing. */
  static void visit(Path directory, Visitor visitor) throws IOException {
    record Found(Path path, long generation) {}
    List<Found> files = new ArrayList<>();
    for (Path path : filesIn(directory)) {
      try (FileChannel channel = FileChannel.open(path)) {
        ByteBuffer first = groupOrNull(channel, 0);
        if (first != null) {
          files.add(new Found(path, first.getLong(0)));
        }
      }
    }
    files.sort(Comparator.comparing(Found::generation));
    for (Found file : files) {
      visitFile(file.path, file.generation, visitor);
    }
  }

  static List<Path> filesIn(Path directory) throws IOException {
    return Files.isDirectory(directory)
        ? Directories.list(directory).stream()
            .filter(path -> path.getFileName().toString().startsWith(PREFIX))
            .toList()
        : List.of();
  }

  private static void visitFile(Path path, long generation, Visitor visitor) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      long at = 0;
      for (int number = 0; ; number++) {
        ByteBuffer group = groupOrNull(channel, at);
        if (group == null || group.getLong(0) != generation || group.getInt(8) != number) {
          return; // the rest is older, or was never acknowledged
        }
        int groupEnd = group.limit();
        for (int next = GROUP_HEADER_BYTES; next < groupEnd; ) {
          int length = group.getInt(next + 16);
          int entryEnd = next + ENTRY_HEADER_BYTES + length;
          visitor.onEntry(
              group.getLong(next),
              group.getLong(next + 8),
              group.duplicate().position(next + ENTRY_HEADER_BYTES).limit(entryEnd));
          next = entryEnd;
        }
        at = (at + groupEnd + Disk.PAGE_BYTES - 1) / Disk.PAGE_BYTES * Disk.PAGE_BYTES;
      }
    }
  }

  /** Returns the intact group at this position, or null. */
  private static @Nullable ByteBuffer groupOrNull(FileChannel channel, long at) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(GROUP_HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    if (!readFully(channel, header, at)) {
      return null;
    }
    int length = header.getInt(12);
    if (length <= 0 || length > channel.size() - at - GROUP_HEADER_BYTES) {
      return null;
    }
    ByteBuffer group =
        ByteBuffer.allocate(GROUP_HEADER_BYTES + length).order(ByteOrder.LITTLE_ENDIAN);
    boolean isIntact =
        readFully(channel, group, at)
            && crcOf(new CRC32C(), group, group.limit()) == group.getInt(CRC_POSITION);
    return isIntact ? group : null;
  }

  private static boolean readFully(FileChannel channel, ByteBuffer target, long at)
      throws IOException {
    while (target.hasRemaining()) {
      if (channel.read(target, at + target.position()) < 0) {
        return false;
      }
    }
    target.flip();
    return true;
  }
}
