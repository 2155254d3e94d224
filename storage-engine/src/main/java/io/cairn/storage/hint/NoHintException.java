package io.cairn.storage.hint;

/** A table file is gone, unreadable or of an unknown format, or there is no memory for it. */
final class NoHintException extends RuntimeException {
  private static final long serialVersionUID = 1;

  NoHintException(String message) {
    super(message, null, false, false);
  }

  static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new NoHintException(otherwise);
    }
  }
}
