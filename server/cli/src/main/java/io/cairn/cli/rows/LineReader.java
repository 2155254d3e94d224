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

  /** True if the rest of a line that was too long is still unread. */
  private boolean isWithinLine;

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
   * @throws BadRowException when the line is longer than the limit, as soon as that is known
   */
  public byte @Nullable [] nextOrNull() throws IOException, BadRowException {
    while (isWithinLine && hasMore()) {
      position = endOfLine();
      isWithinLine = !passLineEnd();
    }
    if (!hasMore()) {
      return null;
    }
    number++;
    line.reset();
    do {
      int end = endOfLine();
      if (end - position > maxLineBytes - line.size()) {
        isWithinLine = true;
        throw new BadRowException(RowLimit.exceeded(maxLineBytes));
      }
      line.write(buffer, position, end - position);
      position = end;
    } while (!passLineEnd() && hasMore());
    byte[] bytes = line.toByteArray();
    return bytes.length > 0 && bytes[bytes.length - 1] == '\r'
        ? Arrays.copyOf(bytes, bytes.length - 1)
        : bytes;
  }

  /** Returns the position of the next line end, or else the end of the buffered bytes. */
  private int endOfLine() {
    int end = position;
    while (end < limit && buffer[end] != lineEnd) {
      end++;
    }
    return end;
  }

  private boolean passLineEnd() {
    boolean isThere = position < limit;
    position += isThere ? 1 : 0;
    return isThere;
  }

  private boolean hasMore() throws IOException {
    if (position < limit) {
      return true;
    }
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
