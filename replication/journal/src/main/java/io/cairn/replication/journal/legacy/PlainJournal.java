package io.cairn.replication.journal.legacy;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the journal of release 0.2: two plain files with groups of entries, which were reused from
 * their beginning.
 *
 * <pre>
 *   group, at a multiple of 4096:
 *      0 i64 generation     the same in all groups since the file was last reused
 *      8 i32 number         0 for the first group of the generation, then 1, ...
 *     12 i32 length         bytes of all entries
 *     16 i32 CRC32C         of the 16 bytes before and of all entries
 *     20 entries        as in today's journal
 * </pre>
 */
public final class PlainJournal {
  private static final String PREFIX = "journal-";
  private static final int GROUP_HEADER_BYTES = 20;
  private static final int PAGE_BYTES = 4096;
  private static final int CRC_POSITION = 16;

  /** Receives the groups of a journal. */
  @FunctionalInterface
  public interface Visitor {
    /** Gets the entries of one group, between the buffer's position and its limit. */
    void onEntries(ByteBuffer entries) throws IOException;
  }

  private PlainJournal() {}

  private static int crcOf(CRC32C crc, ByteBuffer group, int length) {
    crc.reset();
    crc.update(group.duplicate().position(0).limit(CRC_POSITION));
    crc.update(group.duplicate().position(GROUP_HEADER_BYTES).limit(length));
    return (int) crc.getValue();
  }

  /** Visits the entries of all files in the directory of a journal, in the order of writing. */
  public static void visit(Path directory, Visitor visitor) throws IOException {
    record Found(Path path, long generation) {}
    List<Found> files = new ArrayList<>();
    for (Path path : filesIn(directory)) {
      try (FileChannel channel = DurableFiles.open(path)) {
        ByteBuffer first = groupOrNull(channel, 0);
        if (first != null) {
          files.add(new Found(path, first.getLong(0)));
        }
      }
    }
    files.sort(Comparator.comparingLong(Found::generation));
    for (Found file : files) {
      visitFile(file.path, file.generation, visitor);
    }
  }

  public static List<Path> filesIn(Path directory) throws IOException {
    return Files.isDirectory(directory)
        ? DurableFiles.list(directory).stream()
            .filter(path -> path.getFileName().toString().startsWith(PREFIX))
            .toList()
        : List.of();
  }

  private static void visitFile(Path path, long generation, Visitor visitor) throws IOException {
    try (FileChannel channel = DurableFiles.open(path)) {
      long at = 0;
      for (int number = 0; ; number++) {
        ByteBuffer group = groupOrNull(channel, at);
        if (group == null || group.getLong(0) != generation || group.getInt(8) != number) {
          return; // the rest is older, or was never acknowledged
        }
        int groupEnd = group.limit();
        visitor.onEntries(group.position(GROUP_HEADER_BYTES));
        at = (at + groupEnd + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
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
