package io.cairn.api;

import java.util.HexFormat;

/**
 * Escapes the characters that a terminal or a viewer of logs would obey instead of showing them.
 * JSON keeps its meaning: inside its strings, only its own kind of escape is used.
 *
 * <p>Internal: for Cairn's own modules only.
 */
public final class Printable {

  private Printable() {}

  /** True for control characters, line separators and the marks that reorder text. */
  public static boolean isControl(int c) {
    return Character.isISOControl(c)
        || c == 0x061c
        || c == 0x200e
        || c == 0x200f
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069);
  }

  /** Returns the text on one line. */
  public static String line(String text) {
    return escape(text, false);
  }

  /** Returns the text with its line feeds and tabs, but no other control character. */
  public static String lines(String text) {
    return escape(text.replace(System.lineSeparator(), "\n"), true); // %n on Windows
  }

  private static String escape(String text, boolean keepsLayout) {
    StringBuilder out = null;
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isControl(c) && !(keepsLayout && (c == '\n' || c == '\t'))) {
        out = out == null ? new StringBuilder() : out;
        String digits = HexFormat.of().toHexDigits(c);
        out.append(text, copied, i).append(c < ' ' ? "\\x" + digits.substring(2) : "\\u" + digits);
        copied = i + 1;
      }
    }
    return out == null ? text : out.append(text, copied, text.length()).toString();
  }
}
