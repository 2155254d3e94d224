package io.cairn.cli.rows;

/**
 * The byte order marks that remain in a text where files were joined, or that are part of a key.
 */
final class ByteOrderMarks {
  static final String MARK = "\uFEFF";
  static final int UTF_8_BYTES = 3;

  private ByteOrderMarks() {}

  static String strip(String line) {
    return line.startsWith(MARK) ? line.replaceFirst(MARK + "+", "") : line;
  }

  static boolean isAtStartOf(byte[] utf8) {
    return utf8.length >= UTF_8_BYTES
        && utf8[0] == (byte) 0xef
        && utf8[1] == (byte) 0xbb
        && utf8[2] == (byte) 0xbf;
  }
}
