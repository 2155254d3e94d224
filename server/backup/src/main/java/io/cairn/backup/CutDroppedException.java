package io.cairn.backup;

/**
 * Thrown if an attempt to take a restore point has failed. The message is a sentence for the
 * operator.
 */
public final class CutDroppedException extends Exception {
  private static final long serialVersionUID = 1;

  private final boolean isLasting;

  CutDroppedException(String sentence, boolean isLasting) {
    super(sentence);
    this.isLasting = isLasting;
  }

  /** True if another attempt cannot succeed until the operator acts. */
  public boolean isLasting() {
    return isLasting;
  }
}
