package io.cairn.cli.rows;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines that end with LF or CR LF, or with CR if the text has no LF. The longest allowed line
 * limits the memory it uses. For one thread.
 */
public final class LineReader {

  private static final int BUFFER_BYTES = 64 * 1024;

  private final TextInput in;
  private final char lineEnd;
  private final int maxLineBytes;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int limit;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private long number;

  /**
   * @param maxLineBytes longer lines are skipped: {@link #nextOrNull} throws for them
   */
  public LineReader(TextInput in, int maxLineBytes) {
    String start = in.start();
    int carriageReturn = start.indexOf('\r');
    // A carriage return at the end may have its line feed in the next bytes.
    boolean isOldMac =
        carriageReturn >= 0 && carriageReturn < start.length() - 1 && start.indexOf('\n') < 0;
    this.lineEnd = isOldMac ? '\r' : '\n';
    this.in = in;
    this.maxLineBytes = maxLineBytes;
  }

  /**
   * Returns the next line without its ending, or null at the end. After a {@link BadRowException}
   * the next call continues with the next line.
   *
   * @throws BadRowException when the line is longer than the limit; it has been read to its end
   */
  public byte @Nullable [] nextOrNull() throws IOException, BadRowException {
    if (position == limit && !fill()) {
      return null;
    }
    number++;
    line.reset();
    long length = 0;
    boolean hasEnded;
    do {
      int end = position;
      while (end < limit && buffer[end] != lineEnd) {
        end++;
      }
      length += end - position;
      if (length <= maxLineBytes) {
        line.write(buffer, position, end - position);
      }
      hasEnded = end < limit;
      position = hasEnded ? end + 1 : end;
    } while (!hasEnded && fill());
    if (length > maxLineBytes) {
      throw new BadRowException("longer than " + maxLineBytes + " bytes");
    }
    byte[] bytes = line.toByteArray();
    return length > 0 && bytes[bytes.length - 1] == '\r'
        ? Arrays.copyOf(bytes, bytes.length - 1)
        : bytes;
  }

  private boolean fill() throws IOException {
    int count = in.read(buffer);
    if (count < 0) {
      return false;
    }
    position = 0;
    limit = count;
    return true;
  }

  /** The number of the line read last, from 1. */
  public long number() {
    return number;
  }
}
