package io.cairn.cli.rows;

/**
 * Thrown for a line that is not a valid row. The message is a sentence fragment that says why, such
 * as "not well-formed UTF-8".
 */
public final class BadRowException extends Exception {

  private static final long serialVersionUID = 1L;

  public BadRowException(String message) {
    super(message);
  }
}
