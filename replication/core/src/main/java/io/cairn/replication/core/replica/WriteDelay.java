package io.cairn.replication.core.replica;

/** The reasons why a leader may delay a write without refusing it. */
public enum WriteDelay {
  /** The shard has paused its writes. */
  PAUSE,
  /** A transaction over several shards has locked a key. */
  LOCK,
  /** The store is far behind, so a STRONG write is confirmed only once it is applied. */
  STORE;

  /** Observes the writes that wait. It cannot influence the replica. */
  public interface Listener {
    void onDelayed(Proposal write, WriteDelay delay);

    /** Called when a write no longer waits for a lock or a pause. */
    default void onResumed(Proposal write) {}
  }
}
