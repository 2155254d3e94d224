package io.cairn.replication.journal;

import io.cairn.files.DurableFiles;
import io.cairn.replication.core.log.ReplicaLog.LogCorruptedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment's file at any position through a sliding buffer, for {@link SegmentCursor}. The
 * buffer may be stale if the file has changed; {@link #forget} discards it.
 *
 * <p>For reading a damaged log, a window can show unreadable pages as zeros, and can overlay the
 * file with {@link Patch}es: the copies of entries that the shared journal has.
 */
final class FileWindow implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;
  private static final byte[] ZEROS = new byte[BUFFER_BYTES];

  private final Path file;

  /** Null if the file is missing. See {@link #openRemains}. */
  private @Nullable FileChannel channel;

  /**
   * True while the channel is closed by {@link #release}, and must be reopened for the next read.
   */
  private boolean isReleased;

  private ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).order(ByteOrder.LITTLE_ENDIAN);

  /** The file position of the buffer's first byte. */
  private long bufferStart;

  private int validBytes;

  /** The file position at which reading stops. Later bytes may still change. */
  private long limit = Long.MAX_VALUE;

  /** Bytes that replace those of the file at a position. */
  record Patch(long position, byte[] bytes) {}

  private final List<Patch> patches;

  private final boolean zeroesBadPages;
  private long badEnd;

  private FileWindow(
      Path file, @Nullable FileChannel channel, List<Patch> patches, boolean zeroesBadPages) {
    this.file = file;
    this.zeroesBadPages = zeroesBadPages;
    this.channel = channel;
    this.patches = patches;
  }

  /** Opens a window that throws {@link LogCorruptedException} if a read fails. */
  static FileWindow open(Path file) throws IOException {
    return new FileWindow(file, DurableFiles.open(file, StandardOpenOption.READ), List.of(), false);
  }

  /** Opens a window that shows unreadable pages as zeros. See {@link #badEnd}. */
  static FileWindow openPastBadPages(Path file) throws IOException {
    return openPastBadPages(file, List.of());
  }

  static FileWindow openPastBadPages(Path file, List<Patch> patches) throws IOException {
    return new FileWindow(file, DurableFiles.open(file, StandardOpenOption.READ), patches, true);
  }

  /** Like {@link #openPastBadPages}, but takes a missing file for an empty one. */
  static FileWindow openRemains(Path file, List<Patch> patches) throws IOException {
    return Files.notExists(file)
        ? new FileWindow(file, null, patches, true)
        : openPastBadPages(file, patches);
  }

  /** The end of the last page that could not be read so far; 0 if there is none. */
  long badEnd() {
    return badEnd;
  }

  long fileBytes() throws IOException {
    FileChannel open = channelOrNull();
    return open == null ? 0 : open.size();
  }

  /** Closes the file, and keeps the buffer. A read beyond the buffer opens the file again. */
  void release() throws IOException {
    if (channel != null && !isReleased) {
      isReleased = true;
      channel.close();
    }
  }

  private @Nullable FileChannel channelOrNull() throws IOException {
    if (isReleased) {
      channel = DurableFiles.open(file, StandardOpenOption.READ);
      isReleased = false;
    }
    return channel;
  }

  void forget() {
    validBytes = 0;
  }

  /**
   * Sets the file position at which reading stops. Later positions read as zeros until the limit is
   * raised.
   */
  void limit(long newLimit) {
    limit = newLimit;
  }

  /** Returns the number at this position. Positions after the end of the file read as zeros. */
  int intAt(long position) throws IOException {
    int index = index(position, Integer.BYTES);
    return buffer.getInt(index);
  }

  long longAt(long position) throws IOException {
    int index = index(position, Long.BYTES);
    return buffer.getLong(index);
  }

  /** Returns the number of consecutive zero bytes from this position, up to the buffer's end. */
  int zerosAt(long position) throws IOException {
    int index = index(position, 1);
    int length = Math.min(validBytes - index, ZEROS.length);
    int first = Arrays.mismatch(buffer.array(), index, index + length, ZEROS, 0, length);
    return first < 0 ? length : first;
  }

  byte[] copy(long position, int length) throws IOException {
    int index = index(position, length);
    byte[] bytes = new byte[length];
    buffer.get(index, bytes);
    return bytes;
  }

  /** Returns the position's index in the buffer. May replace the buffer. */
  private int index(long position, int length) throws IOException {
    if (position < bufferStart || position + length > bufferStart + validBytes) {
      fill(position, length);
    }
    return (int) (position - bufferStart);
  }

  private void fill(long position, int length) throws IOException {
    if (length > buffer.capacity()) {
      buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    }
    bufferStart = position;
    validBytes = 0;
    buffer.clear();
    buffer.limit(Math.clamp(limit - bufferStart, 0, buffer.capacity()));
    boolean limited = buffer.limit() < buffer.capacity();
    try {
      read();
    } catch (LogCorruptedException unreadable) {
      if (!zeroesBadPages) {
        throw unreadable;
      }
      readByPages();
    }
    Arrays.fill(buffer.array(), buffer.position(), buffer.capacity(), (byte) 0);
    validBytes = limited ? buffer.limit() : buffer.capacity();
    patches.forEach(this::apply);
    buffer.clear();
  }

  private void read() throws IOException {
    FileChannel open = channelOrNull();
    try {
      while (open != null
          && buffer.hasRemaining()
          && open.read(buffer, bufferStart + buffer.position()) >= 0) {}
    } catch (ClosedChannelException interrupted) {
      throw interrupted;
    } catch (IOException failed) {
      throw new LogCorruptedException(
          file
              + " cannot be read after position "
              + (bufferStart + buffer.position())
              + ": "
              + failed.getMessage(),
          failed);
    }
  }

  private void readByPages() throws IOException {
    int end = buffer.limit();
    for (int at = buffer.position(); at < end; at = buffer.limit()) {
      buffer.limit(
          Math.min(end, at + Disk.PAGE_BYTES - (int) ((bufferStart + at) % Disk.PAGE_BYTES)));
      try {
        read();
      } catch (LogCorruptedException unreadable) {
        badEnd = Math.max(badEnd, bufferStart + buffer.limit());
      }
      buffer.put(ZEROS, 0, buffer.remaining());
    }
  }

  private void apply(Patch patch) {
    long from = Math.max(bufferStart, patch.position);
    long to = Math.min(bufferStart + validBytes, patch.position + patch.bytes.length);
    if (from < to) {
      int length = (int) (to - from);
      System.arraycopy(
          patch.bytes,
          (int) (from - patch.position),
          buffer.array(),
          (int) (from - bufferStart),
          length);
    }
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
