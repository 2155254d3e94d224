package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.RetryWindow;
import io.cairn.replication.core.metadata.ReadLease;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a leader answer STRONG reads only if no other node was leader when they arrived. The leader
 * knows that in one of three ways:
 *
 * <ul>
 *   <li>It is the only in-sync replica, so nobody else can be elected.
 *   <li>All others that could be elected have acknowledged a heartbeat round that began after the
 *       read came. Reads that wait share a round.
 *   <li>It has a read lease, which such a round gave it in advance.
 * </ul>
 *
 * <p>A heartbeat round is a numbered message to all followers, which they acknowledge only while
 * they follow this leader. A read lease is the time after the start of such a round for which they
 * have promised to confirm no write as its successor.
 *
 * <p>In the first and the last case most reads do not come here at all ({@link ReadRule}). Nor does
 * a read whose lookup on the disk took so long that a whole round began and was acknowledged
 * meanwhile.
 *
 * <p>{@link Leader} passes each read as a {@link ReadBarrier}, which stays in {@link
 * WaitingRequests} until it may answer. This class also maintains the read lease, and measures how
 * fresh the data is for reads with a staleness limit ({@link SessionRead}).
 */
final class LeaderReads {

  /** A heartbeat round that a tick has begun, with the time of that tick. */
  private record TimedRound(long number, long startNanos) {}

  /** A read that waits until these transactions have ended in this shard. */
  private record Locked(Set<TransactionId> writers, ReadBarrier barrier) {}

  private final ReplicaStatus status;
  private final OpenTransactions transactions;
  private final List<Locked> locked = new ArrayList<>();
  private final RetryWindow retryWindow;
  private final int maxWaitingReads;

  /** True while all reads are refused; see {@link #seal}. */
  private boolean sealed;

  private final InSyncReplicas isr;
  private final Followers followers;
  private final WaitingRequests waiting;

  /**
   * The heartbeat rounds whose start time may become the start of a read lease, oldest first. Among
   * those that are acknowledged, only the newest is kept.
   */
  private final Deque<TimedRound> rounds = new ArrayDeque<>();

  /** The duration of a read lease; 0 if leases are switched off. */
  private long leaseNanos;

  /**
   * The heartbeat round that is being used to measure freshness; null for none. Once it is
   * acknowledged, the high watermark is known to cover every write that was committed before the
   * round began.
   */
  private @Nullable TimedRound freshnessRound;

  LeaderReads(
      ReplicaContext context, InSyncReplicas isr, Followers followers, WaitingRequests waiting) {
    status = context.status();
    retryWindow = context.log().retryWindow;
    transactions = context.log().transactions;
    maxWaitingReads = context.options().maxWaitingReads();
    this.isr = isr;
    this.followers = followers;
    this.waiting = waiting;
  }

  /**
   * Begins a heartbeat round if reads wait for one and none is under way. Call it after {@link
   * #add}, once for all reads that came together.
   */
  void maybeBeginRound(Consumer<Effect> effects) {
    if (waiting.hasUnconfirmedReads() && ackedRound() >= followers.round()) {
      followers.beginRound(effects);
    }
  }

  /**
   * Stops or resumes answering reads. They must stop when another shard may get the keys at any
   * moment.
   */
  void seal(boolean wanted) {
    if (sealed != wanted) {
      sealed = wanted;
      rounds.clear();
      freshnessRound = null;
      status.noLease();
      onMaximalIsr();
    }
  }

  /**
   * Completes a read, refuses it, or lets it wait: first for the transactions that lock its keys,
   * then for a heartbeat round, and then until its offset is committed or applied.
   *
   * <p>A COMMITTED barrier is for a read that has already looked up its keys, and waits until the
   * newest offset that it saw is committed. An APPLIED barrier is for a read that will look only at
   * the store, and waits until the store has everything up to now.
   */
  void add(ReadBarrier barrier, Consumer<Effect> effects) {
    if (sealed) {
      effects.accept(new Effect.FailRead(barrier, WriteResult.Refusal.NOT_SERVING));
      return;
    }
    Set<TransactionId> writers =
        barrier.keys() == null ? Set.of() : transactions.writersOf(barrier.keys());
    if (!writers.isEmpty()) {
      if (waiting.reads() + locked.size() < maxWaitingReads) {
        locked.add(new Locked(writers, barrier));
      } else {
        effects.accept(new Effect.FailRead(barrier, WriteResult.Refusal.OVERLOADED));
      }
      return;
    }
    boolean applied = barrier.kind() == ReadBarrier.Kind.APPLIED;
    if (!applied && barrier.epoch() != status.epoch()) {
      effects.accept(new Effect.FailRead(barrier, WriteResult.Refusal.NOT_LEADER));
      return;
    }
    long offset = applied ? snapshotEndOffset() - 1 : barrier.offset();
    // The operation that decided a condition may not be in a record yet.
    Invariant.check(
        offset < retryWindow.endOffset(),
        "a read saw what was never accepted; offset, end of what is",
        offset,
        retryWindow.endOffset());
    boolean alone = isAlone();
    if (alone && offset < (applied ? status.appliedOffset() : status.highWatermark())) {
      effects.accept(new Effect.CompleteRead(barrier));
    } else if (waiting.reads() + locked.size() >= maxWaitingReads) {
      effects.accept(new Effect.FailRead(barrier, WriteResult.Refusal.OVERLOADED));
    } else if (alone && !waiting.hasUnconfirmedReads()) {
      waiting.completeOrAddRead(offset, barrier, effects);
    } else {
      awaitRound(offset, barrier, effects);
    }
  }

  /**
   * Waits for the first round that began after the read came. That round may be under way, or over.
   * The barrier counts rounds over all epochs, like the status, but {@link Followers} numbers them
   * within this epoch. So the round is found by counting back from the newest one.
   */
  private void awaitRound(long offset, ReadBarrier barrier, Consumer<Effect> effects) {
    long begunSince = Math.max(0, status.round() - barrier.round());
    long needed = Math.max(1, followers.round() + 1 - begunSince);
    if (begunSince > 0 && ackedRound() >= needed) {
      waiting.completeOrAddRead(offset, barrier, effects);
    } else {
      waiting.addUnconfirmedRead(needed, offset, barrier);
    }
  }

  /**
   * Returns the offset up to which the store must be applied before a read of it may answer. That
   * is the log end, or more if a stalled log has not yet taken all writes that were accepted before
   * the last tick. Such a write may have renewed a key that the read would otherwise take for
   * expired, so the read waits for it too.
   */
  private long snapshotEndOffset() {
    ReplicaStatus.Due tick = status.dueOrNull();
    return Math.max(status.logEndOffset(), tick == null ? 0 : tick.endOffset());
  }

  /**
   * Resumes the reads whose transactions have released their keys. Later transactions on those keys
   * do not matter, because they came after the reads.
   */
  void onReleased(Consumer<Effect> effects) {
    List<ReadBarrier> free = new ArrayList<>();
    for (Locked read : List.copyOf(locked)) {
      if (read.writers.stream().noneMatch(transactions::isLocking)) {
        locked.remove(read);
        free.add(ReadBarrier.applied(read.barrier.context()));
      }
    }
    if (!free.isEmpty()) {
      free.forEach(barrier -> add(barrier, effects));
      maybeBeginRound(effects);
    }
  }

  void end(WriteResult.Refusal refusal, Consumer<Effect> effects) {
    locked.forEach(read -> effects.accept(new Effect.FailRead(read.barrier, refusal)));
    locked.clear();
  }

  private boolean isAlone() {
    return isr.maximal().size() == 1;
  }

  private long ackedRound() {
    return followers.ackedRound(isr.maximal());
  }

  /**
   * Confirms the reads whose heartbeat round is acknowledged. Begins the next round for the reads
   * that arrived meanwhile.
   */
  void maybeConfirm(Consumer<Effect> effects) {
    long acked = ackedRound();
    if (!sealed) {
      status.onRoundsAcked(followers.round() - acked);
    }
    if (waiting.hasUnconfirmedReads()) {
      waiting.confirmReads(acked, effects);
      if (acked >= followers.round() && waiting.hasUnconfirmedReads()) {
        followers.beginRound(effects);
        waiting.confirmReads(ackedRound(), effects);
      }
    }
  }

  // The read lease and the freshness, which let readers answer without a heartbeat round

  void onLease(ReadLease lease) {
    leaseNanos = lease.nanos();
  }

  /** Called when the role or the {@linkplain InSyncReplicas#maximal maximal ISR} has changed. */
  void onMaximalIsr() {
    status.leadsAlone = status.role() == Role.LEADER && isAlone() && !sealed;
    maybeExtendLease();
  }

  /**
   * Records the start time of a heartbeat round, from which the read lease and the age of the data
   * are measured. With a lease, each tick begins a round while the shard is in use.
   *
   * @param roundBegins true if this tick has begun a round
   */
  void onTick(long nowNanos, boolean roundBegins) {
    if (sealed) {
      return;
    }
    if (roundBegins && freshnessRound == null) {
      freshnessRound = new TimedRound(followers.round(), nowNanos);
      followers.all().forEach(FollowerProgress::noteHeard);
    }
    while (!rounds.isEmpty() && nowNanos - rounds.getFirst().startNanos() > leaseNanos) {
      rounds.removeFirst();
    }
    if (leaseNanos > 0 && roundBegins) {
      rounds.addLast(new TimedRound(followers.round(), nowNanos));
    }
    onAck();
  }

  void onAck() {
    maybeExtendLease();
    maybeRecordFreshness();
  }

  /**
   * Records how fresh the data is, once {@link #freshnessRound} is confirmed. No other node led
   * before that round, so everything committed before it is below the high watermark. In a new
   * epoch this holds only once the epoch's first record is committed.
   */
  private void maybeRecordFreshness() {
    TimedRound asked = freshnessRound;
    if (asked != null && status.role() == Role.LEADER && ackedRound() >= asked.number()) {
      freshnessRound = null;
      status.freshSince(asked.startNanos());
      followers.all().forEach(FollowerProgress::onNotedConfirmed);
    }
  }

  /**
   * Extends the read lease from the start of the newest acknowledged heartbeat round. Shortens or
   * ends the lease if the {@linkplain InSyncReplicas#maximal maximal ISR} has a new member that has
   * not acknowledged that round.
   */
  void maybeExtendLease() {
    if (status.role() != Role.LEADER || rounds.isEmpty()) {
      return;
    }
    long acked = ackedRound();
    TimedRound newest = null;
    while (!rounds.isEmpty() && rounds.getFirst().number() <= acked) {
      newest = rounds.removeFirst();
    }
    if (newest == null) {
      status.noLease();
    } else {
      rounds.addFirst(newest);
      status.leaseUntil(newest.startNanos() + leaseNanos);
    }
  }
}
