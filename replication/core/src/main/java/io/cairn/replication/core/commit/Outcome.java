package io.cairn.replication.core.commit;

/** The outcome of a transaction over several shards, as its {@link Coordinator} knows it. */
public enum Outcome {
  COMMITTED,
  ABORTED,
  /** Not decided yet, or the node that was asked does not know: ask again. */
  UNDECIDED
}
