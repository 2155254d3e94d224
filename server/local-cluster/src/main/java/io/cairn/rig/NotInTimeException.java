package io.cairn.rig;

/** Thrown if nodes do not reach an expected state in time. */
public final class NotInTimeException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public NotInTimeException(String message) {
    super(message);
  }
}
