package io.cairn.replication.core.replica;

/** The result of a proposal. */
public sealed interface WriteResult {

  /**
   * The write is as safe as its consistency level promises.
   *
   * @param offset the offset of its operation, which is the version of the key
   * @param duplicate true if an earlier attempt had already written it
   */
  record Confirmed(long offset, boolean duplicate) implements WriteResult {}

  /**
   * The write was not applied, and this attempt never will be. An earlier attempt that got no
   * answer may still be applied.
   */
  record Refused(Refusal reason) implements WriteResult {}

  /**
   * A STRONG write is on the disk of every in-sync replica and will stay. But by then fewer
   * replicas were in sync than the write needs.
   *
   * @param duplicate see {@link Confirmed}
   */
  record BelowLevel(long offset, boolean duplicate) implements WriteResult {}

  /** The outcome is unknown: the write may have been applied, or may still be applied. */
  record Unknown(UnknownReason reason) implements WriteResult {}

  /**
   * The write's {@link WriteGuard} has decided to write nothing. The caller must not report that
   * before it has waited for a {@link ReadBarrier#committed} with this epoch and offset, as for a
   * STRONG read: the state that the guard saw may not be committed, or another node may lead by
   * now.
   *
   * @param offset the offset of the newest operation that the decision depends on, or {@link
   *     ReadBarrier#NOTHING_PENDING}
   */
  record NotMet(long epoch, long offset) implements WriteResult {}

  /**
   * Nothing was decided, because the {@link KeyLookup} may be stale: a later write of the key may
   * already have left the pending tail. Repeat the lookup, and propose again.
   */
  record LookAgain() implements WriteResult {}

  /** The reason why a write or read was not accepted. */
  enum Refusal {
    /**
     * The replica cannot serve now, for example during recovery, a rebuild or a merge: try again
     * soon.
     */
    NOT_SERVING,
    /** Another node leads the shard. */
    NOT_LEADER,
    /** STRONG writes need more in-sync replicas than there are now. */
    NOT_ENOUGH_REPLICAS,
    /** A queue is full: try again later. */
    OVERLOADED,
    /**
     * The disk is nearly full: free some space, or delete keys while the space reserved for deletes
     * lasts.
     */
    DISK_FULL,
    /**
     * The {@code seenOffset} does not fit the log: it is beyond the log's end, or the write is a
     * first attempt and the offset is older than the retry window. Nothing was applied: ask for a
     * new offset and send again.
     */
    SEEN_OFFSET_TOO_OLD,
    /** A transaction over several shards has locked a key and is not decided yet. */
    LOCKED,
    /** Writes are paused for a split, a merge or a cut. */
    PAUSED,
    /** The shard was split, and the key belongs to the other part now. */
    MOVED
  }

  /** The reason why the outcome of a write is not known. */
  enum UnknownReason {
    /**
     * The write was retried too late: the replica no longer remembers the write ids from the time
     * of its first attempt.
     */
    OUTSIDE_RETRY_WINDOW,
    /** The write was appended, but the replica stopped before confirming it. */
    STOPPED,
    /** The write was appended, but another node leads the shard now. */
    LEADERSHIP_LOST
  }
}
