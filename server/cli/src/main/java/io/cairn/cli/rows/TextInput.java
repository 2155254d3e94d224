package io.cairn.cli.rows;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.apache.commons.io.input.ReaderInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A file's text as UTF-8, without a byte order mark. Its start is read ahead, so a file of the
 * wrong kind is refused before any of it is used. Does not close the file. For one thread.
 */
public final class TextInput extends InputStream {

  static final String NOT_UTF_8 =
      "name its encoding, such as --encoding windows-1252, or convert it with iconv";

  private static final int START_BYTES = 64 * 1024;

  private final InputStream rest;
  private final Charset encoding;
  private final TextInput file;
  private final byte[] start = new byte[START_BYTES];
  private int position;
  private int length;
  private boolean ended;
  private long bytesRead;
  private long maxRowBytes;
  private long allowedBytes = Long.MAX_VALUE;

  /**
   * @param file the bytes that {@code rest} converts from {@code encoding}; null if it is the file
   */
  private TextInput(InputStream rest, Charset encoding, @Nullable TextInput file)
      throws IOException {
    this.rest = rest;
    this.encoding = encoding;
    this.file = file == null ? this : file;
    // Only one line, because a pipe may deliver the next one much later.
    while (start().indexOf('\n') < 0 && readAhead()) {}
  }

  /**
   * @param encoding of a file without a byte order mark; null for UTF-8
   * @throws WrongFileException if the file is not text in that encoding
   */
  public static TextInput open(InputStream in, @Nullable Charset encoding) throws IOException {
    TextInput file = new TextInput(in, UTF_8, null);
    Charset found = encodingOf(file.start(), encoding);
    TextInput text = file;
    if (!found.equals(UTF_8)) {
      InputStreamReader reader = new InputStreamReader(file, found.newDecoder());
      text =
          new TextInput(
              ReaderInputStream.builder().setReader(reader).setCharset(UTF_8).get(), found, file);
    }
    text.check();
    return text;
  }

  private static Charset encodingOf(String start, @Nullable Charset given)
      throws WrongFileException {
    if (start.startsWith("\037\213")) {
      throw new WrongFileException(
          "is compressed with gzip; unpack it first, for example with zcat.");
    }
    if (start.startsWith("PK\3\4") || start.startsWith("\320\317\021\340")) {
      throw new WrongFileException(
          "is a zip archive or a spreadsheet; unpack it, or save it as CSV.");
    }
    if (start.startsWith("\377\376\0\0") || start.startsWith("\0\0\376\377")) {
      return Charset.forName("UTF-32");
    }
    if (start.startsWith("\377\376") || start.startsWith("\376\377")) {
      return StandardCharsets.UTF_16;
    }
    if (start.startsWith("\357\273\277")) {
      return UTF_8;
    }
    if (given == null && start.length() > 1 && (start.charAt(0) == 0) != (start.charAt(1) == 0)) {
      throw new WrongFileException(
          "looks like UTF-16 text; give --encoding UTF-16"
              + (start.charAt(0) == 0 ? "BE." : "LE."));
    }
    return given == null ? UTF_8 : given;
  }

  private void check() throws WrongFileException {
    if (start().indexOf(0) >= 0) {
      throw new WrongFileException("is binary data, or text that needs --encoding UTF-16LE.");
    }
    ByteBuffer bytes = ByteBuffer.wrap(start, 0, length);
    if (UTF_8.newDecoder().decode(bytes, CharBuffer.allocate(length), ended).isError()) {
      long line = start().substring(0, bytes.position()).chars().filter(c -> c == '\n').count() + 1;
      throw new WrongFileException("is not UTF-8 in line " + line + "; " + NOT_UTF_8 + ".");
    }
    position = Text.startsWithByteOrderMark(start) ? Text.BYTE_ORDER_MARK_BYTES : 0;
  }

  /** Returns what was read ahead and is not used yet, with one character for each byte. */
  String start() {
    return new String(start, position, length - position, ISO_8859_1);
  }

  /** Returns a second input that has only what was read ahead. */
  TextInput copyOfStart() throws IOException {
    byte[] bytes = Arrays.copyOfRange(start, position, length);
    return new TextInput(new ByteArrayInputStream(bytes), UTF_8, null);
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
    return !ended;
  }

  /** Lets reading fail after about this many more bytes, for parsers without a limit. */
  void allow(long bytes) {
    maxRowBytes = bytes;
    allowedBytes = bytes + START_BYTES;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int wanted) throws IOException {
    if (position == length) {
      return readRest(buffer, offset, wanted);
    }
    int count = Math.min(wanted, length - position);
    System.arraycopy(start, position, buffer, offset, count);
    position += count;
    return count;
  }

  private int readRest(byte[] buffer, int offset, int wanted) throws IOException {
    if (allowedBytes < 0) {
      throw new WrongFileException(
          "has a row that is "
              + RowLimit.exceeded(maxRowBytes)
              + "; a closing quote may be missing.");
    }
    try {
      int count = ended ? -1 : rest.read(buffer, offset, wanted);
      ended = count < 0;
      bytesRead += Math.max(0, count);
      allowedBytes -= Math.max(0, count);
      return count;
    } catch (CharacterCodingException e) {
      throw new WrongFileException("has bytes that are not text in the encoding " + encoding + ".");
    }
  }

  /** Returns how many bytes of the file have been read. */
  public long bytesRead() {
    return file.bytesRead;
  }
}
