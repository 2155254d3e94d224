package io.cairn.cli.rows;

/** Thrown for a line that is not a valid row. The message says why, as the end of a sentence. */
public final class BadRowException extends Exception {

  private static final long serialVersionUID = 1L;

  public BadRowException(String message) {
    super(message);
  }
}
