package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.OffsetQueue;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * The writes and reads that a leader has accepted and not answered yet. Each waits for an offset:
 *
 * <ul>
 *   <li>An EVENTUAL write is answered when its offset is below the leader's durable end.
 *   <li>A STRONG write is answered when its offset is below the high watermark. While the store
 *       lags far behind, the write must also be applied, which slows its client down.
 *   <li>A COMMITTED read, which has already looked up its keys, is answered when the newest offset
 *       that it saw is below the high watermark.
 *   <li>An APPLIED read, which will look only at the store, is answered when everything is applied
 *       that was in the log when the read came.
 * </ul>
 *
 * <p>Before that, a read may have to wait for a heartbeat round, by which the leader checks that it
 * still leads ({@link LeaderReads}). Until then the read is <i>unconfirmed</i>.
 *
 * <p>Most requests come in the order of their offsets, and then waiting allocates nothing. A retry
 * is out of that order, because it has the offset of the first attempt, and a COMMITTED read may be
 * out of order too. Both wait in priority queues.
 */
final class WaitingRequests {

  /**
   * A request that arrived out of offset order. Requests with equal offsets keep the order of their
   * arrival.
   */
  private record Late<T>(long offset, long arrival, T item) {
    static final Comparator<Late<?>> ORDER =
        Comparator.<Late<?>>comparingLong(Late::offset).thenComparingLong(Late::arrival);
  }

  private final OffsetQueue<Proposal> eventualWrites = new OffsetQueue<>();
  private final OffsetQueue<Proposal> strongWrites = new OffsetQueue<>();
  private final PriorityQueue<Late<Proposal>> eventualRetries = new PriorityQueue<>(Late.ORDER);
  private final PriorityQueue<Late<Proposal>> strongRetries = new PriorityQueue<>(Late.ORDER);

  /**
   * A read whose heartbeat round is not confirmed yet. Such reads are queued in the order of their
   * rounds.
   */
  private record Unconfirmed(long round, long offset, ReadBarrier barrier) {}

  private final ArrayDeque<Unconfirmed> unconfirmedReads = new ArrayDeque<>();
  private final PriorityQueue<Late<ReadBarrier>> committedReads = new PriorityQueue<>(Late.ORDER);
  private final OffsetQueue<ReadBarrier> appliedReads = new OffsetQueue<>();
  private final ReplicaStatus status;

  /** Counts the {@link Late} requests, to give each its place among equal offsets. */
  private long arrivals;

  private long retryBytes;

  /** While this is true, STRONG writes are answered with {@link WriteResult.BelowLevel}. */
  private boolean isIsrTooSmall;

  WaitingRequests(ReplicaStatus status) {
    this.status = status;
  }

  /**
   * @param isTooSmall true if a committed write has fewer copies than a STRONG write needs
   */
  void onIsr(boolean isTooSmall) {
    isIsrTooSmall = isTooSmall;
  }

  void addWrite(long offset, Proposal proposal) {
    boolean strong = proposal.consistency() == Consistency.STRONG;
    (strong ? strongWrites : eventualWrites).add(offset, proposal);
  }

  void addRetry(long offset, Proposal proposal) {
    boolean strong = proposal.consistency() == Consistency.STRONG;
    (strong ? strongRetries : eventualRetries).add(new Late<>(offset, arrivals++, proposal));
    retryBytes += proposal.memoryBytes();
  }

  void addUnconfirmedRead(long round, long offset, ReadBarrier barrier) {
    unconfirmedReads.add(new Unconfirmed(round, offset, barrier));
  }

  boolean hasWrites() {
    return eventualWrites.size() + strongWrites.size() > 0
        || !eventualRetries.isEmpty()
        || !strongRetries.isEmpty();
  }

  boolean hasUnconfirmedReads() {
    return !unconfirmedReads.isEmpty();
  }

  /**
   * Confirms the reads that wait for this heartbeat round or an earlier one: no other node was
   * leader when they arrived.
   */
  void confirmReads(long round, Consumer<Effect> effects) {
    while (hasUnconfirmedReads() && unconfirmedReads.element().round <= round) {
      Unconfirmed first = unconfirmedReads.remove();
      completeOrAddRead(first.offset, first.barrier, effects);
    }
  }

  /**
   * Completes a read, or queues it until its offset is committed or applied. If the read needs a
   * heartbeat round, that round must already be confirmed.
   */
  void completeOrAddRead(long offset, ReadBarrier barrier, Consumer<Effect> effects) {
    boolean applied = barrier.kind() == ReadBarrier.Kind.APPLIED;
    if (offset < (applied ? status.appliedOffset() : status.highWatermark())) {
      effects.accept(new Effect.CompleteRead(barrier));
    } else if (applied) {
      appliedReads.add(offset, barrier);
    } else {
      committedReads.add(new Late<>(offset, arrivals++, barrier));
    }
  }

  int reads() {
    return unconfirmedReads.size() + committedReads.size() + appliedReads.size();
  }

  /** Returns the memory that waiting retries use. First attempts are counted with their records. */
  long retryBytes() {
    return retryBytes;
  }

  void completeEventualWrites(long durableEndOffset, Consumer<Effect> effects) {
    complete(eventualWrites, eventualRetries, durableEndOffset, effects);
  }

  void completeStrongWrites(long confirmableEndOffset, Consumer<Effect> effects) {
    complete(strongWrites, strongRetries, confirmableEndOffset, effects);
  }

  private void complete(
      OffsetQueue<Proposal> writes,
      PriorityQueue<Late<Proposal>> retries,
      long end,
      Consumer<Effect> effects) {
    while (writes.hasBelow(end)) {
      long offset = writes.firstOffset();
      confirm(writes.removeFirst(), offset, false, effects);
    }
    while (!retries.isEmpty() && retries.element().offset < end) {
      Late<Proposal> first = retries.remove();
      retryBytes -= first.item.memoryBytes();
      confirm(first.item, first.offset, true, effects);
    }
  }

  /** Confirms a write. Every confirmation goes through this method. */
  void confirm(Proposal proposal, long offset, boolean duplicate, Consumer<Effect> effects) {
    Invariant.check(
        offset < status.durableEndOffset(),
        "I1: confirmed before it was on disk; offset, durable end",
        offset,
        status.durableEndOffset());
    Invariant.check(
        proposal.consistency() == Consistency.EVENTUAL || offset < status.highWatermark(),
        "I1: a STRONG write confirmed before it was committed; offset, high watermark",
        offset,
        status.highWatermark());
    boolean belowLevel = proposal.consistency() == Consistency.STRONG && isIsrTooSmall;
    effects.accept(
        new Effect.CompleteWrite(
            proposal,
            belowLevel
                ? new WriteResult.BelowLevel(offset, duplicate)
                : new WriteResult.Confirmed(offset, duplicate)));
  }

  void completeCommittedReads(long highWatermark, Consumer<Effect> effects) {
    while (!committedReads.isEmpty() && committedReads.element().offset < highWatermark) {
      effects.accept(new Effect.CompleteRead(committedReads.remove().item));
    }
  }

  /** True if a read, or a STRONG write that is committed already, waits for the store. */
  boolean waitForStore() {
    return appliedReads.size() > 0 || strongWrites.hasBelow(status.highWatermark());
  }

  /** Frees the memory that an earlier burst has left. */
  void shrink() {
    eventualWrites.shrink();
    strongWrites.shrink();
    appliedReads.shrink();
  }

  void completeAppliedReads(long appliedOffset, Consumer<Effect> effects) {
    while (appliedReads.hasBelow(appliedOffset)) {
      effects.accept(new Effect.CompleteRead(appliedReads.removeFirst()));
    }
  }

  /**
   * Answers all requests, because the replica no longer leads. A write in the log may still be
   * committed by the next leader, so its outcome is unknown. Accepted writes that are not in a
   * record yet are refused, because they are in no log.
   */
  void stop(
      WriteResult.UnknownReason unknown, WriteResult.Refusal refusal, Consumer<Effect> effects) {
    LongFunction<WriteResult> resultAt =
        offset ->
            offset < status.logEndOffset()
                ? new WriteResult.Unknown(unknown)
                : new WriteResult.Refused(refusal);
    stopWrites(eventualWrites, eventualRetries, resultAt, effects);
    stopWrites(strongWrites, strongRetries, resultAt, effects);
    retryBytes = 0;
    while (!unconfirmedReads.isEmpty()) {
      effects.accept(new Effect.FailRead(unconfirmedReads.remove().barrier, refusal));
    }
    while (!committedReads.isEmpty()) {
      effects.accept(new Effect.FailRead(committedReads.remove().item, refusal));
    }
    while (appliedReads.size() > 0) {
      effects.accept(new Effect.FailRead(appliedReads.removeFirst(), refusal));
    }
  }

  private static void stopWrites(
      OffsetQueue<Proposal> writes,
      PriorityQueue<Late<Proposal>> retries,
      LongFunction<WriteResult> resultAt,
      Consumer<Effect> effects) {
    while (writes.size() > 0) {
      WriteResult result = resultAt.apply(writes.firstOffset());
      effects.accept(new Effect.CompleteWrite(writes.removeFirst(), result));
    }
    while (!retries.isEmpty()) {
      Late<Proposal> retry = retries.remove();
      effects.accept(new Effect.CompleteWrite(retry.item, resultAt.apply(retry.offset)));
    }
  }
}
