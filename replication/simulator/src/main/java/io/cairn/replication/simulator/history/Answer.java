package io.cairn.replication.simulator.history;

import org.jspecify.annotations.Nullable;

/**
 * The answer that a client got.
 *
 * @param value the value that a read returned; null for absent
 * @param succeeded false for a CAS that found another value than it expected
 * @param source the node, epoch and offset of the answer; null if the test does not need it
 */
public record Answer(
    Outcome outcome, @Nullable String value, boolean succeeded, @Nullable Source source) {

  /** The outcome of an operation, as far as the client knows. */
  public enum Outcome {
    OK,
    /** It was not applied and never will be. */
    FAILED,
    /**
     * It may take effect at any time after its invocation, or never. Also used for a STRONG write
     * that was applied, but did not reach that consistency level.
     */
    UNKNOWN
  }

  /**
   * The source of an answer.
   *
   * @param epoch the epoch that the node knew
   * @param offset the offset of the write, or of the write that a read saw. Meaningless if the key
   *     was absent.
   */
  public record Source(int node, long epoch, long offset) {}

  /** A write, delete or clear was confirmed. */
  public static Answer done() {
    return new Answer(Outcome.OK, null, true, null);
  }

  public static Answer value(@Nullable String value) {
    return new Answer(Outcome.OK, value, true, null);
  }

  /** A CAS with a known result. */
  public static Answer cas(boolean succeeded) {
    return new Answer(Outcome.OK, null, succeeded, null);
  }

  public static Answer failed() {
    return new Answer(Outcome.FAILED, null, false, null);
  }

  public static Answer unknown() {
    return new Answer(Outcome.UNKNOWN, null, false, null);
  }

  public Answer from(int node, long epoch, long offset) {
    return new Answer(outcome, value, succeeded, new Source(node, epoch, offset));
  }

  boolean isOk() {
    return outcome == Outcome.OK;
  }
}
