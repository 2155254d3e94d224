package io.cairn.cli.rows;

import io.cairn.node.config.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A reader of the decoded text from which rows are parsed. It buffers the <i>start</i> of the text,
 * up to 64 Ki characters, so that callers can inspect it to detect the format, and refuse a file of
 * the wrong kind before any of it is used. Does not close the file. Only one thread may use it.
 */
public final class RowInput extends Reader {

  private static final int START_CHARS = 64 * 1024;

  /** Half a surrogate pair, with which no decoded text ends. */
  private static final char UNREAD = '\uD800';

  private final Reader rest;
  private final Charset encoding;

  /** The text that was read ahead. The part from {@link #position} to {@link #length} is unread. */
  private final char[] start = new char[START_CHARS];

  private int position;
  private int length;
  private boolean ended;

  /** True once all text before some bad bytes has been read from the file. */
  private boolean isAtBadBytes;

  /** The line feeds read from the file so far, for the line number in error messages. */
  private long lineFeeds;

  private long maxRowBytes;
  private long allowedChars = Long.MAX_VALUE;

  private RowInput(Reader rest, Charset encoding) throws IOException {
    this.rest = rest;
    this.encoding = encoding;
    // Only one line, because a pipe may deliver the next one much later.
    while (lineFeeds == 0 && readAhead()) {}
  }

  /**
   * @param encoding of a file without a byte order mark; null for UTF-8
   * @throws WrongFileException if the file is not text in that encoding, also from later reads
   */
  public static RowInput open(InputStream file, @Nullable Charset encoding) throws IOException {
    InputStreamReader text =
        TextFiles.reader(
            file, encoding == null ? StandardCharsets.UTF_8 : encoding, CodingErrorAction.REPORT);
    RowInput input = new RowInput(text, Charset.forName(text.getEncoding()));
    int zero = input.start().indexOf(0); // as in binary data, and in UTF-16 that is read as UTF-8
    if (zero >= 0) {
      throw input.notText((lineFeeds(input.start, 0, zero) + 1) + ", which has a NUL byte");
    }
    return input;
  }

  /** Returns what was read ahead and is not used yet. */
  String start() {
    return new String(start, position, length - position);
  }

  /** Returns a second input that has only what was read ahead. */
  RowInput copyOfStart() throws IOException {
    return new RowInput(new StringReader(start()), encoding);
  }

  /** True if what was read ahead does not end in the middle of a line. */
  boolean startEndsWithLine() {
    return ended || (length > 0 && start[length - 1] == '\n');
  }

  /** Reads ahead as far as it can, even if it has to wait for a pipe. */
  void readWholeStart() throws IOException {
    while (readAhead()) {}
  }

  private boolean readAhead() throws IOException {
    if (ended || length == start.length) {
      return false;
    }
    length += Math.max(0, readRest(start, length, start.length - length));
    refuseBadBytes(); // before any row is used: the whole file may have another encoding
    return !ended;
  }

  /**
   * Makes reading fail after about this many more characters. A parser without a limit of its own
   * calls this before each row, so that an unclosed quote cannot fill the heap.
   */
  void allow(long rowBytes) {
    maxRowBytes = rowBytes;
    allowedChars = rowBytes + START_CHARS;
  }

  @Override
  public int read(char[] buffer, int offset, int wanted) throws IOException {
    if (position == length) {
      return readRest(buffer, offset, wanted);
    }
    int count = Math.min(wanted, length - position);
    System.arraycopy(start, position, buffer, offset, count);
    position += count;
    return count;
  }

  private int readRest(char[] buffer, int offset, int wanted) throws IOException {
    if (allowedChars < 0) {
      throw new WrongFileException(
          "has a row that is "
              + RowLimit.exceeded(maxRowBytes)
              + "; a closing quote may be missing.");
    }
    refuseBadBytes();
    int count = ended ? -1 : decode(buffer, offset, wanted);
    ended = count < 0;
    lineFeeds += lineFeeds(buffer, offset, count);
    allowedChars -= Math.max(0, count);
    if (count == 0) {
      refuseBadBytes();
    }
    return count;
  }

  /** Reads from the file, up to the first bytes that are not text. */
  private int decode(char[] buffer, int offset, int wanted) throws IOException {
    // A read that fails leaves the text before the bad bytes in the buffer, but does not tell its
    // length.
    Arrays.fill(buffer, offset, offset + wanted, UNREAD);
    try {
      return rest.read(buffer, offset, wanted);
    } catch (CharacterCodingException _) {
      isAtBadBytes = true;
      int count = wanted;
      while (count > 0 && buffer[offset + count - 1] == UNREAD) {
        count--;
      }
      return count;
    }
  }

  private void refuseBadBytes() throws WrongFileException {
    if (isAtBadBytes) {
      throw notText(Long.toString(lineFeeds + 1));
    }
  }

  private static int lineFeeds(char[] text, int offset, int count) {
    int found = 0;
    for (int i = offset; i < offset + count; i++) {
      found += text[i] == '\n' ? 1 : 0;
    }
    return found;
  }

  private WrongFileException notText(String line) {
    return new WrongFileException(
        ("is not %s text in line %s; name its encoding, such as --encoding windows-1252 or"
                + " --encoding UTF-16LE. If it is binary, unpack gzip or zip, or save a spreadsheet"
                + " as CSV.")
            .formatted(encoding, line));
  }

  @Override
  public void close() {}
}
