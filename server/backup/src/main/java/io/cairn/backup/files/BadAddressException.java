package io.cairn.backup.files;

/**
 * Thrown for an address that names neither a directory nor a bucket. The message is a sentence for
 * the operator.
 */
public final class BadAddressException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  BadAddressException(String sentence) {
    super(sentence);
  }
}
