package io.cairn.cli.rows;

import com.google.common.base.Ascii;

/**
 * Thrown for a line that is not a valid row. The message is a sentence fragment that says why, such
 * as "not well-formed UTF-8".
 */
public final class BadRowException extends Exception {

  private static final long serialVersionUID = 1L;
  private static final int EXCERPT_CHARS = 200;

  public BadRowException(String message) {
    super(message);
  }

  /** Returns as much of a user's text as a message should repeat. */
  public static String excerpt(String text) {
    return Ascii.truncate(text, EXCERPT_CHARS, "...");
  }
}
