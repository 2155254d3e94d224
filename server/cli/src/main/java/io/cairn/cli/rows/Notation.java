package io.cairn.cli.rows;

import com.google.common.base.Utf8;
import com.google.common.primitives.Bytes;
import io.cairn.api.Printable;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;

/** The ways to write a key or a value as text. */
public enum Notation {
  /** Unchanged UTF-8. */
  PLAIN,
  /**
   * UTF-8 on one line: {@code \t \n \r \\}, and {@code \xNN} for each byte of a control character
   * or of something that is not well-formed UTF-8.
   */
  ESCAPED,
  HEX,
  BASE64;

  private static final int DELETE = 0x7f;

  /** Returns the bytes as text; {@link #read} gives exactly the same bytes back. */
  public byte[] write(byte[] bytes) {
    return switch (this) {
      case PLAIN -> bytes;
      case ESCAPED -> escape(bytes);
      case HEX -> HexFormat.of().formatHex(bytes).getBytes(StandardCharsets.US_ASCII);
      case BASE64 -> Base64.getEncoder().encode(bytes);
    };
  }

  /** Returns what {@link #write} gives, as a string. */
  public String text(byte[] bytes) {
    return new String(write(bytes), StandardCharsets.UTF_8);
  }

  /**
   * Returns the bytes that a text stands for.
   *
   * @throws BadRowException when the text is not in this notation
   */
  public byte[] read(byte[] text) throws BadRowException {
    try {
      return switch (this) {
        case PLAIN -> text;
        case ESCAPED -> unescape(text);
        case HEX -> HexFormat.of().parseHex(new String(text, StandardCharsets.ISO_8859_1));
        case BASE64 -> Base64.getDecoder().decode(text);
      };
    } catch (IllegalArgumentException e) {
      throw new BadRowException(this == HEX ? "not hex digits" : "not base64");
    }
  }

  private static byte[] escape(byte[] bytes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length + 8);
    boolean text = Utf8.isWellFormed(bytes);
    // Escaped, because a reader would skip a byte order mark at the beginning of a file.
    int escapedEnd = ByteOrderMarks.isAtStartOf(bytes) ? ByteOrderMarks.UTF_8_BYTES : 0;
    for (int i = 0; i < bytes.length; i++) {
      byte b = bytes[i];
      if (text && b < 0 && i >= escapedEnd) {
        escapedEnd = i + controlBytes(bytes, i);
      }
      switch (b) {
        case '\t' -> escape('t', out);
        case '\n' -> escape('n', out);
        case '\r' -> escape('r', out);
        case '\\' -> escape('\\', out);
        default -> {
          boolean control = (b >= 0 && b < ' ') || b == DELETE;
          if (control || (b < 0 && !text) || i < escapedEnd) {
            escape('x', out);
            out.write(HexFormat.of().toHighHexDigit(b));
            out.write(HexFormat.of().toLowHexDigit(b));
          } else {
            out.write(b);
          }
        }
      }
    }
    return out.toByteArray();
  }

  /** Returns the length of a control character of several bytes that begins here; else 0. */
  private static int controlBytes(byte[] text, int at) {
    int first = text[at] & 0xff;
    if (first >= 0xc0 && first < 0xe0) {
      return Printable.isControl((first & 0x1f) << 6 | (text[at + 1] & 0x3f)) ? 2 : 0;
    }
    if (first >= 0xe0 && first < 0xf0) {
      int c = (first & 0x0f) << 12 | (text[at + 1] & 0x3f) << 6 | (text[at + 2] & 0x3f);
      return Printable.isControl(c) ? 3 : 0;
    }
    return 0;
  }

  private static void escape(char letter, ByteArrayOutputStream out) {
    out.write('\\');
    out.write(letter);
  }

  private static byte[] unescape(byte[] text) throws BadRowException {
    if (!Bytes.contains(text, (byte) '\\')) {
      return text;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length);
    int at = 0;
    while (at < text.length) {
      byte b = text[at++];
      if (b != '\\') {
        out.write(b);
        continue;
      }
      byte letter = at < text.length ? text[at++] : 0;
      switch (letter) {
        case 't' -> out.write('\t');
        case 'n' -> out.write('\n');
        case 'r' -> out.write('\r');
        case '\\' -> out.write('\\');
        case 'x' -> {
          int high = at < text.length ? Character.digit(text[at++], 16) : -1;
          int low = at < text.length ? Character.digit(text[at++], 16) : -1;
          if (high < 0 || low < 0) {
            throw new BadRowException("\\x is not followed by two hex digits");
          }
          out.write(high << 4 | low);
        }
        default ->
            throw new BadRowException(
                "a backslash begins none of \\t \\n \\r \\\\ \\xNN; a backslash itself is written \\\\");
      }
    }
    return out.toByteArray();
  }
}
