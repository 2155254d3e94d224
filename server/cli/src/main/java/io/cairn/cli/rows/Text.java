package io.cairn.cli.rows;

import com.google.common.base.Ascii;
import com.google.common.base.Utf8;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.OffsetDateTime;
import org.jspecify.annotations.Nullable;

/** Converts bytes to text and back, without loss. */
public final class Text {

  static final int BYTE_ORDER_MARK_BYTES = 3;
  static final String BYTE_ORDER_MARK = "\uFEFF";

  private static final int EXCERPT_CHARS = 200;

  private Text() {}

  /** Returns the bytes as text, or null if they are not well-formed UTF-8. */
  public static @Nullable String decodeOrNull(byte[] bytes) {
    return Utf8.isWellFormed(bytes) ? new String(bytes, StandardCharsets.UTF_8) : null;
  }

  /**
   * Returns the text as UTF-8, or null if it contains half a surrogate pair, which UTF-8 cannot
   * encode.
   */
  public static byte @Nullable [] encodeOrNull(String text) {
    try {
      var _ = Utf8.encodedLength(text);
      return text.getBytes(StandardCharsets.UTF_8);
    } catch (IllegalArgumentException unpaired) {
      return null;
    }
  }

  /** Returns as much of a user's text as a message should repeat. */
  public static String excerpt(String text) {
    return Ascii.truncate(text, EXCERPT_CHARS, "...");
  }

  /**
   * Reads a time with its zone, as Cairn and other tools print it.
   *
   * @throws java.time.DateTimeException if the text is no such time
   */
  public static Instant parseTime(String text) {
    String iso =
        text.trim()
            .replaceFirst(" ", "T")
            .replaceFirst(" ?UTC$", "Z")
            .replaceFirst(" ?([+-]\\d\\d):?(\\d\\d)$", "$1:$2");
    return OffsetDateTime.parse(iso).toInstant();
  }

  static String decode(byte[] line) throws BadRowException {
    String text = decodeOrNull(line);
    if (text == null) {
      throw new BadRowException("not well-formed UTF-8; " + TextInput.NOT_UTF_8);
    }
    return text;
  }

  /** Removes the byte order marks with which a line begins where files were joined. */
  static String withoutMarks(String line) {
    return line.startsWith(BYTE_ORDER_MARK) ? line.replaceFirst(BYTE_ORDER_MARK + "+", "") : line;
  }

  /** True if the bytes begin with U+FEFF as UTF-8. */
  static boolean startsWithByteOrderMark(byte[] bytes) {
    return bytes.length >= BYTE_ORDER_MARK_BYTES
        && bytes[0] == (byte) 0xef
        && bytes[1] == (byte) 0xbb
        && bytes[2] == (byte) 0xbf;
  }
}
