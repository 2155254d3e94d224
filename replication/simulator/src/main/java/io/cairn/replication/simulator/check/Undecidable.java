package io.cairn.replication.simulator.check;

/**
 * Ends a run: an operator has forced leaders in such an order that the checks can no longer
 * determine the correct state.
 */
public final class Undecidable extends RuntimeException {
  private static final long serialVersionUID = 1L;
}
