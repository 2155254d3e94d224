package io.cairn.replication.simulator.check;

/**
 * Ends a run: an operator has forced leaders in such an order that the checks can no longer
 * determine the correct state, or has left a shard with nothing but an old copy for a long time.
 */
public final class Undecidable extends RuntimeException {
  private static final long serialVersionUID = 1L;
}
