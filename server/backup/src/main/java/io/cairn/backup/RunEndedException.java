package io.cairn.backup;

/** Only a new run can continue the backup. The message is a sentence that says why. */
final class RunEndedException extends Exception {
  private static final long serialVersionUID = 1;

  RunEndedException(String sentence) {
    super(sentence);
  }
}
