package io.cairn.replication.core.commit;

/** The outcome of a transaction over several shards, as the deciding shard knows it. */
public enum Outcome {
  COMMITTED,
  ABORTED,
  /** Not decided, or not known where it was asked: ask again. */
  UNDECIDED
}
