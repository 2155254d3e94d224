package io.cairn.cli.rows;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines that end with LF or CR LF, or with CR if the text has no LF. The longest allowed line
 * limits the memory it uses. Only one thread may use it.
 */
public final class LineReader {

  private static final int BUFFER_CHARS = 64 * 1024;

  private final RowInput in;
  private final char lineEnd;
  private final int maxLineBytes;
  private final char[] buffer = new char[BUFFER_CHARS];
  private int position;
  private int limit;
  private final StringBuilder line = new StringBuilder();
  private long number;

  /** True if the rest of a line that was too long is still unread. */
  private boolean isWithinLine;

  /**
   * @param maxLineBytes lines with more characters are skipped: {@link #nextOrNull} throws for them
   */
  public LineReader(RowInput in, int maxLineBytes) {
    String start = in.start();
    int carriageReturn = start.indexOf('\r');
    // A carriage return at the end may have its line feed in the next read.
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
  public @Nullable String nextOrNull() throws IOException, BadRowException {
    while (isWithinLine && hasMore()) {
      position = endOfLine();
      isWithinLine = !passLineEnd();
    }
    if (!hasMore()) {
      return null;
    }
    number++;
    line.setLength(0);
    do {
      int end = endOfLine();
      if (end - position > maxLineBytes - line.length()) {
        isWithinLine = true;
        throw new BadRowException(RowLimit.exceeded(maxLineBytes));
      }
      line.append(buffer, position, end - position);
      position = end;
    } while (!passLineEnd() && hasMore());
    boolean endsWithReturn = !line.isEmpty() && line.charAt(line.length() - 1) == '\r';
    return line.substring(0, line.length() - (endsWithReturn ? 1 : 0));
  }

  /** Returns the position of the next line end, or else the end of the buffered text. */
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
