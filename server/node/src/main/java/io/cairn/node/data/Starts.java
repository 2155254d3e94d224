package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * The process starts on a data directory, each with a random number (its incarnation). They
 * distinguish the directory from an older copy of itself, which lacks the later starts.
 *
 * @param current number of this process's start, which no other start has
 * @param earlier numbers of all starts before it
 */
record Starts(long current, Set<Long> earlier) {
  private static final String FILE = "starts";
  private static final int LINE_BYTES = 17;

  Starts {
    earlier = Set.copyOf(earlier);
  }

  /** Records this process's start. Its number is on disk before any other node learns of it. */
  static Starts next(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    boolean isNew = !Files.exists(file);
    Set<Long> earlier = isNew ? new HashSet<>() : read(file);
    LongStream.rangeClosed(1, countedStarts(directory)).forEach(earlier::add);
    long current = new SecureRandom().nextLong() >>> 1 | 1;
    append(file, current);
    if (isNew) {
      DurableFiles.forceDirectory(directory);
    }
    return new Starts(current, earlier);
  }

  private static Set<Long> read(Path file) throws IOException {
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    Set<Long> starts = new HashSet<>();
    // Ignores a last line that a power cut has torn, because no other node knows that start.
    for (int end = LINE_BYTES; end <= text.length(); end += LINE_BYTES) {
      try {
        starts.add(HexFormat.fromHexDigitsToLong(text, end - LINE_BYTES, end - 1));
      } catch (IllegalArgumentException malformed) {
        throw new NodeStartException(
            file
                + " cannot be read: line "
                + end / LINE_BYTES
                + " is not a number of 16 hex digits. "
                + Advice.KEEP,
            malformed);
      }
    }
    return starts;
  }

  /**
   * Returns the number of starts under release 149962e, which counted them from 1. The metadata may
   * name any of them while its log is replayed, and the last one until this node has registered.
   */
  private static int countedStarts(Path directory) throws IOException {
    Path file = directory.resolve("incarnation");
    try {
      return Files.exists(file) ? Integer.parseInt(Files.readString(file).trim()) : 0;
    } catch (NumberFormatException malformed) {
      throw new NodeStartException(
          file + " cannot be read: it holds no number. " + Advice.KEEP, malformed);
    }
  }

  private static void append(Path file, long start) throws IOException {
    try (FileChannel channel =
        DurableFiles.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      byte[] line = (HexFormat.of().toHexDigits(start) + "\n").getBytes(StandardCharsets.US_ASCII);
      ByteBuffer bytes = ByteBuffer.wrap(line);
      long position = channel.size() / LINE_BYTES * LINE_BYTES;
      while (bytes.hasRemaining()) {
        channel.write(bytes, position + bytes.position());
      }
      channel.force(true);
    }
  }
}
