package io.cairn.replication.core.replica;

/** The reasons for which a leader makes a write wait that it does not refuse. */
public enum WriteDelay {
  /** The shard has paused its writes. */
  PAUSE,
  /** A transaction over several shards has locked a key. */
  LOCK,
  /** The store is far behind, so a STRONG write is confirmed only once it is applied. */
  STORE
}
