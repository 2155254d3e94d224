package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.KeySelection;
import org.jspecify.annotations.Nullable;

/**
 * A read that must wait before it may answer. Each barrier waits until it is certain that no other
 * replica led when it came, so the read is linearizable. The leader normally learns that from a
 * heartbeat <i>round</i>: a numbered message that begins after the read came, and that all in-sync
 * replicas acknowledge.
 *
 * <p>The kinds PAUSE and RESUME are not reads of keys. They are the two steps of a <i>cut</i>,
 * which finds the log ends of several shards at one instant, for a backup or a snapshot read. Each
 * parameter below names the kinds that use it.
 *
 * @param kind what else the barrier waits for
 * @param epoch COMMITTED: the {@link ReplicaStatus#epoch} from before the read looked up its keys.
 *     In a newer epoch, what the read saw may have been truncated from the log, and another
 *     operation may have its offset.
 * @param round COMMITTED: the {@link ReplicaStatus#round} from when the read came, so that any
 *     later round serves it. {@link #NOW} if it comes with this barrier.
 * @param offset COMMITTED: the newest offset that the read saw in the pending tail, or {@link
 *     #NOTHING_PENDING}. Not used for APPLIED. PAUSE and RESUME: the number of the cut, which is
 *     new for each cut in a process.
 * @param keys APPLIED: the keys to be read. The barrier also waits for transactions that are
 *     already prepared when it arrives and may write one of these keys. Null to wait for no
 *     transaction.
 * @param context identifies the request for the caller; the replica never looks at it
 */
public record ReadBarrier(
    Kind kind, long epoch, long round, long offset, @Nullable KeySelection keys, Object context)
    implements ReplicaEvent {

  /** The read saw only what was in the store. */
  public static final long NOTHING_PENDING = -1;

  /** Stands for the round that is the newest when the replica takes the barrier. */
  public static final long NOW = Long.MAX_VALUE;

  /** The kinds of barriers. */
  public enum Kind {
    /** For a read that has already looked up its keys. Waits until what it saw is committed. */
    COMMITTED,
    /**
     * For a read that has not looked up its keys yet. Waits until the store has all that was in the
     * log when the barrier came, and all that was accepted before the last tick.
     */
    APPLIED,
    /**
     * The first step of a cut. Holds new writes back, and waits only until no transaction is
     * prepared. Its answer is {@link Effect.Paused}.
     */
    PAUSE,
    /**
     * The second step of a cut. Lets the writes continue. It is refused if the log has grown since
     * the answer to PAUSE; otherwise it becomes a COMMITTED barrier for the whole log.
     */
    RESUME
  }

  public static ReadBarrier pause(long cut, Object context) {
    return new ReadBarrier(Kind.PAUSE, 0, NOW, cut, null, context);
  }

  public static ReadBarrier resume(long cut, Object context) {
    return new ReadBarrier(Kind.RESUME, 0, NOW, cut, null, context);
  }

  public static ReadBarrier committed(long epoch, long offset, Object context) {
    return committed(epoch, NOW, offset, context);
  }

  public static ReadBarrier committed(long epoch, long round, long offset, Object context) {
    return new ReadBarrier(Kind.COMMITTED, epoch, round, offset, null, context);
  }

  /** Returns an APPLIED barrier that does not wait for prepared transactions. */
  public static ReadBarrier applied(Object context) {
    return new ReadBarrier(Kind.APPLIED, 0, NOW, NOTHING_PENDING, null, context);
  }

  /**
   * @param keys that the read will look at
   */
  public static ReadBarrier applied(KeySelection keys, Object context) {
    return new ReadBarrier(Kind.APPLIED, 0, NOW, NOTHING_PENDING, keys, context);
  }
}
