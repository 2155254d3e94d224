package io.cairn.backup;

/**
 * Thrown if the current run cannot continue, so that the backup needs a new one. The message says
 * why.
 */
final class RunEndedException extends Exception {
  private static final long serialVersionUID = 1;

  RunEndedException(String sentence) {
    super(sentence);
  }
}
