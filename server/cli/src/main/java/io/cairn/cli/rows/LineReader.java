package io.cairn.cli.rows;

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
  private byte[] line = new byte[1024];
  private int length;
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
    length = 0;
    boolean tooLong = false;
    boolean begun = false;
    while (true) {
      if (position == limit && !fill()) {
        if (!begun) {
          return null;
        }
        break;
      }
      if (!begun) {
        begun = true;
        number++;
      }
      int end = position;
      while (end < limit && buffer[end] != lineEnd) {
        end++;
      }
      if (!tooLong && length + (end - position) > maxLineBytes) {
        tooLong = true;
      }
      if (!tooLong) {
        append(end);
      }
      boolean lineEnds = end < limit;
      position = lineEnds ? end + 1 : end;
      if (lineEnds) {
        break;
      }
    }
    if (tooLong) {
      throw new BadRowException("longer than " + maxLineBytes + " bytes");
    }
    return Arrays.copyOf(line, length > 0 && line[length - 1] == '\r' ? length - 1 : length);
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

  private void append(int end) {
    int count = end - position;
    if (length + count > line.length) {
      line = Arrays.copyOf(line, Math.max(length + count, Math.min(maxLineBytes, 2 * line.length)));
    }
    System.arraycopy(buffer, position, line, length, count);
    length += count;
  }

  /** The number of the line read last, from 1. */
  public long number() {
    return number;
  }
}
