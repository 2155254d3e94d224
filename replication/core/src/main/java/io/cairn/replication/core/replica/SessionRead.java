package io.cairn.replication.core.replica;

import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A read that any replica may answer, provided that the replica has everything that the client has
 * seen before. The read returns only what is committed. So a client's reads never go back in time,
 * whichever nodes answer.
 *
 * <p>The client sends a <i>bound</i> for the keys that it reads: the shard, epoch and high
 * watermark of the newest answer that it has had. That offset proves that everything below it is
 * committed, even if the replica does not know that yet. So a follower need not wait for its
 * leader's high watermark.
 *
 * <p>A read may also limit how old its data is. Without synchronized clocks, a follower cannot
 * compute that age from the leader's times. So it sends its own clock's time with each
 * acknowledgement. The leader echoes that time once it is sure that it still led then. The high
 * watermark in that message covers everything that was committed by the echoed time.
 *
 * <p>A read begins here, then looks into the pending tail and the store, and then asks {@link
 * #mayAnswer}. If that says no, the leader can still answer it like a STRONG read.
 *
 * @param committedEndOffset everything below it is committed
 * @param isFresh false if the data may be older than the read allows, or than what the client saw
 *     in another shard
 */
public record SessionRead(long committedEndOffset, boolean isFresh) {

  /** The staleness limit of a read that accepts data of any age. */
  public static final long ANY_AGE = 0;

  /**
   * Begins a read. Returns null if the replica lacks something that the client has seen; the caller
   * must then ask the leader.
   *
   * <p>The client may have seen the keys in another shard, before a split or merge. Such a bound
   * does not prove that this log is committed up to its offset. But a key's versions, which are log
   * offsets, keep growing when it moves to another shard. So a replica that has the keys, and is
   * known to have committed up to that offset, has all that was seen. Otherwise the read is not
   * {@code isFresh}.
   *
   * @param seen the client's bounds for the keys that it reads from this shard
   */
  public static @Nullable SessionRead beginOrNull(
      ReplicaStatus status,
      int shard,
      List<Bound> seen,
      long maxStalenessNanos,
      LongSupplier clock) {
    Bound own = new Bound(shard, 0, 0);
    long elsewhere = 0;
    for (Bound bound : seen) {
      if (bound.shard() == shard) {
        own = own.latest(bound);
      } else {
        elsewhere = Math.max(elsewhere, bound.offset());
      }
    }
    SessionRead read = beginOrNull(status, own.epoch(), own.offset(), maxStalenessNanos, clock);
    return read == null || read.committedEndOffset >= elsewhere
        ? read
        : new SessionRead(read.committedEndOffset, false);
  }

  /**
   * Begins a read for a client that has seen these keys only in this shard.
   *
   * @param seenEpoch the newest epoch that the client has heard of
   * @param seenOffset the largest {@link ReplicaStatus#highWatermark} that it has heard of
   * @param maxStalenessNanos how old the data may be, or {@link #ANY_AGE}
   * @param clock the clock of the ticks, in nanoseconds
   */
  public static @Nullable SessionRead beginOrNull(
      ReplicaStatus status,
      long seenEpoch,
      long seenOffset,
      long maxStalenessNanos,
      LongSupplier clock) {
    boolean fresh =
        maxStalenessNanos == ANY_AGE || status.isFresh(maxStalenessNanos, clock.getAsLong());
    // A log with a record of seenEpoch or later has all that earlier epochs committed. Read the
    // epoch before the log end, because the replica may be truncating its log and appending to it
    // meanwhile. Its end falls before its epoch rises, so this order never pairs the new epoch with
    // the end from before the truncation.
    if (status.logEpoch() < seenEpoch) {
      return null;
    }
    if (status.logEndOffset() >= seenOffset) {
      return new SessionRead(Math.max(seenOffset, status.highWatermark()), fresh);
    }
    // A leader has everything, unless an operator has forced its election and so discarded writes
    // that the client saw.
    boolean leads = status.role() == Role.LEADER || status.role() == Role.OPENING_EPOCH;
    return leads ? new SessionRead(status.highWatermark(), fresh) : null;
  }

  /**
   * True if the read may answer with what it saw.
   *
   * @param offset the newest offset that the read saw in the pending tail, or {@link
   *     ReadBarrier#NOTHING_PENDING}
   */
  public boolean mayAnswer(long offset) {
    return isFresh && offset < committedEndOffset;
  }

  /**
   * True if the store alone, without the pending tail, has everything that a scan must see: all
   * that the client has seen, or with a staleness limit, all that is known to be committed.
   *
   * <p>No transaction over several shards may be open here either, or have ended in a record that
   * the store lacks. It could be the client's own, whose writes in this shard may lie after the
   * offset that the client has seen.
   */
  public boolean isInStore(
      ReplicaStatus status,
      OpenTransactions transactions,
      List<Bound> seen,
      long maxStalenessNanos) {
    long needed =
        maxStalenessNanos == ANY_AGE
            ? seen.stream().mapToLong(Bound::offset).max().orElse(0)
            : committedEndOffset;
    long applied = status.appliedOffset();
    return isFresh && applied >= needed && transactions.haveEndedBelow(applied);
  }
}
