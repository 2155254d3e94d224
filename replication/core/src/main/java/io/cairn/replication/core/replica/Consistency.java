package io.cairn.replication.core.replica;

/** Decides when a write is confirmed, and what a read may miss. */
public enum Consistency {
  /**
   * An acknowledged write is committed: it is on the disk of every in-sync replica. A read is
   * linearizable.
   */
  STRONG,
  /**
   * An acknowledged write is on the leader's disk. A read returns what the node has in its log and
   * store.
   */
  EVENTUAL
}
