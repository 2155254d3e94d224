package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardKeys;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The role of a replica, and the progress of its log and store. Any thread may read it; only the
 * thread that calls {@link Replica#step} writes, except in {@link #onKeys}.
 *
 * <p>{@code appliedOffset <= highWatermark <= durableEndOffset <= logEndOffset}. All ends are
 * exclusive.
 */
public final class ReplicaStatus {

  /** The states of a replica. */
  public enum Role {
    RECOVERING,
    /** Appends the leader's records, or waits to hear who leads. */
    FOLLOWER,
    /**
     * Leads, but the first record of its epoch is not applied yet. It accepts writes and reads like
     * a LEADER.
     */
    OPENING_EPOCH,
    LEADER,
    /** The replica has stopped, and a snapshot will replace its log and store. */
    REBUILDING,
    /** The replica has stopped, because other nodes hold the shard. */
    WITHDRAWN,
    /** The replica has stopped, because it is damaged and other nodes can serve the shard. */
    DAMAGED,
    /**
     * The replica has stopped, because the log or the store has failed. A violated invariant does
     * not cause this role: it throws an error, and the code that catches the error must stop the
     * node.
     */
    HALTED;

    /**
     * The allowed transitions, with their causes.
     *
     * <pre>
     * RECOVERING    → FOLLOWER       the log is recovered, and the first metadata has arrived
     * FOLLOWER      → OPENING_EPOCH  the metadata names this node as the leader of a new epoch
     * FOLLOWER      → REBUILDING     the leader has trimmed the records that this replica needs
     * FOLLOWER      → WITHDRAWN      other nodes hold the shard, or it was merged into another
     * OPENING_EPOCH → LEADER         the first record of the epoch is applied
     * OPENING_EPOCH → FOLLOWER       as for a LEADER
     * LEADER        → FOLLOWER       the metadata or a message has a newer epoch, the metadata no
     *                                longer names this leader, or the replica is damaged
     * not stopped   → DAMAGED        the node has found damage in the log or the store
     * any other     → HALTED         the log or the store has failed
     * </pre>
     */
    boolean mayBecome(Role next) {
      if (next == DAMAGED) {
        return !isOver();
      }
      return switch (this) {
        case RECOVERING -> next == FOLLOWER || next == HALTED;
        case FOLLOWER ->
            next == OPENING_EPOCH || next == REBUILDING || next == WITHDRAWN || next == HALTED;
        case OPENING_EPOCH -> next == LEADER || next == FOLLOWER || next == HALTED;
        case LEADER -> next == FOLLOWER || next == HALTED;
        case REBUILDING, WITHDRAWN, DAMAGED -> next == HALTED;
        case HALTED -> false;
      };
    }

    /** True if the replica has stopped for good. */
    public boolean isOver() {
      return this == REBUILDING || this == WITHDRAWN || this == DAMAGED || this == HALTED;
    }
  }

  /**
   * Another replica, as the leader sees it.
   *
   * @param connected true if it has joined in this epoch
   * @param ackedOffset everything below is on that replica's disk
   * @param lagTicks for how long it has lacked something of the leader's log; 0 if it has all
   */
  public record Follower(
      int nodeId, boolean inSync, boolean connected, long ackedOffset, long lagTicks) {}

  /**
   * Committed operations that a leader lacks, because a disk has reverted to an older state.
   *
   * @param nodeId a replica that has them
   * @param endOffset that replica's high watermark
   */
  public record Missing(int nodeId, long endOffset) {}

  /**
   * The time of the leader's last tick. Keys that expire by then are <i>due</i> for deletion. The
   * leader's store can list them once it has everything below {@code endOffset}, because no later
   * write expires so early.
   *
   * @param epoch the epoch in which this replica leads
   * @param millis on the {@link ShardClock}
   */
  public record Due(long epoch, long millis, long endOffset) {}

  public static final Due NOTHING_OVERDUE = new Due(0, 0, 0);

  private static final long NO_LEASE = Long.MIN_VALUE;
  private static final long NEVER_FRESH = Long.MIN_VALUE;

  // The replica assigns the fields that are not private. Other threads call the accessors.
  private volatile Role role = Role.RECOVERING;
  private volatile long epoch;
  volatile int leader = NodeMetadata.NONE;
  volatile boolean leadsAlone;

  /**
   * The number of heartbeat rounds begun, and the newest that all electable replicas have answered.
   */
  private final AtomicLong round = new AtomicLong();

  private volatile long confirmedRound;
  private volatile long leaseEndNanos = NO_LEASE;

  /** The replica has all writes that were committed before this time; see {@link #isFresh}. */
  private volatile long freshSinceNanos = NEVER_FRESH;

  volatile boolean holdsShard;
  volatile boolean lacksInSync;
  volatile boolean isLogFull;
  volatile boolean isolated;
  volatile List<Integer> isr = List.of();
  volatile List<Follower> followers = List.of();
  volatile @Nullable Missing missing;
  volatile @Nullable Divergence divergence;
  volatile @Nullable Due due;
  volatile Due overdue = NOTHING_OVERDUE;
  volatile long logEpoch;
  volatile long logEndOffset;
  volatile long durableEndOffset;
  volatile long highWatermark;
  volatile long appliedOffset;
  volatile long flushedOffset;

  /** The epoch of the last record in the store. */
  volatile long appliedEpoch;

  /** The highest {@link ShardKeys#mergedEpoch} that was passed to {@link #onKeys}. */
  private final AtomicLong mergedEpoch = new AtomicLong();

  private WriteDelay.Listener delays = (write, delay) -> {};

  ReplicaStatus() {}

  /** Sets the listener for writes that have to wait. Call it before the replica's first step. */
  public void observeDelays(WriteDelay.Listener listener) {
    delays = listener;
  }

  WriteDelay.Listener delays() {
    return delays;
  }

  public Role role() {
    return role;
  }

  /** Returns the newest epoch that the replica knows. */
  public long epoch() {
    return epoch;
  }

  /** Returns the node that leads the shard as far as known, or {@link NodeMetadata#NONE}. */
  public int leader() {
    return leader;
  }

  /** Returns the nodes of the agreed in-sync replicas, as far as known. */
  public List<Integer> isr() {
    return isr;
  }

  /** Returns the other replicas as they were at the last tick. Only a leader knows them. */
  public List<Follower> followers() {
    return followers;
  }

  /**
   * Returns a report of committed operations that another replica has and this leader's log lacks;
   * null if there are none.
   */
  public @Nullable Missing missingOrNull() {
    return missing;
  }

  public @Nullable Divergence divergenceOrNull() {
    return divergence;
  }

  /**
   * Returns the time up to which keys are due to expire; null if this replica does not lead.
   * Changes with each tick.
   */
  public @Nullable Due dueOrNull() {
    return due;
  }

  /** Returns the epoch of the last record in the log. */
  public long logEpoch() {
    return logEpoch;
  }

  public long logEndOffset() {
    return logEndOffset;
  }

  public long durableEndOffset() {
    return durableEndOffset;
  }

  /**
   * Returns the offset below which everything is committed. It never falls while the process lives,
   * so clients get it as their {@link Proposal#seenOffset}.
   */
  public long highWatermark() {
    return highWatermark;
  }

  public long appliedOffset() {
    return appliedOffset;
  }

  public long flushedOffset() {
    return flushedOffset;
  }

  /**
   * True if this replica leads and nobody else can be elected, because nobody else is in sync or
   * about to be. Then it may answer a STRONG read without asking the others. It is enough if this
   * was true at some moment after the read came.
   */
  public boolean leadsAlone() {
    return leadsAlone;
  }

  /** Returns the number of heartbeat rounds that this replica has begun, in all of its epochs. */
  public long round() {
    return round.get();
  }

  /**
   * True if all replicas that could be elected have acknowledged a later round than this one. So
   * nobody else led when {@link #round} returned it, provided that the epoch has not changed.
   */
  public boolean hasLedAfter(long earlierRound) {
    return confirmedRound > earlierRound;
  }

  /**
   * True if this replica's read lease is valid, so it may answer a STRONG read alone: no newer
   * leader can have confirmed a write. Call it only after the read has looked up its keys.
   *
   * @param clock the clock of the ticks, in nanoseconds; not read if there is no lease
   */
  public boolean hasLease(LongSupplier clock) {
    long end = leaseEndNanos;
    return end != NO_LEASE && clock.getAsLong() - end < 0;
  }

  /**
   * True if the replica's data is fresh enough: it has every write that was committed more than
   * {@code maxStalenessNanos} ago. Call it before the read looks up its keys.
   *
   * @param maxStalenessNanos how old the data may be
   * @param nowNanos now, on the clock of the ticks
   */
  public boolean isFresh(long maxStalenessNanos, long nowNanos) {
    long since = freshSinceNanos;
    return leadsAlone || (since != NEVER_FRESH && nowNanos - since <= maxStalenessNanos);
  }

  long freshSinceNanos(long nowNanos) {
    return leadsAlone ? nowNanos : freshSinceNanos;
  }

  /**
   * Returns the time up to which reads must not show keys; see {@link ExpiryHorizon}. It holds for
   * data that includes all operations below its end offset, so ask before reading.
   */
  public Due overdue() {
    Due known = overdue;
    return known.epoch == epoch ? known : NOTHING_OVERDUE;
  }

  /** True if this replica leads and fewer replicas are in sync than a STRONG write needs. */
  public boolean lacksInSync() {
    return lacksInSync;
  }

  /** False while no key can be deleted, for lack of in-sync replicas or of disk space. */
  public boolean isWritable() {
    return !lacksInSync && !isLogFull;
  }

  /** True if the cluster has agreed that this node holds the shard. False for a learner. */
  public boolean holdsShard() {
    return holdsShard;
  }

  /**
   * Returns why this replica cannot answer a read, or null. Only the leader answers STRONG reads,
   * and any replica of the shard answers EVENTUAL ones. {@link ReadRule} decides when a STRONG read
   * may answer.
   */
  public WriteResult.@Nullable Refusal readRefusalOrNull(Consistency level) {
    boolean strong = level == Consistency.STRONG;
    return switch (role) {
      case RECOVERING, REBUILDING, HALTED -> WriteResult.Refusal.NOT_SERVING;
      case WITHDRAWN, DAMAGED -> WriteResult.Refusal.NOT_LEADER;
      case FOLLOWER ->
          strong || !holdsShard ? WriteResult.Refusal.NOT_LEADER : mergeRefusalOrNull();
      case OPENING_EPOCH, LEADER -> mergeRefusalOrNull();
    };
  }

  /**
   * Refuses reads until the store has the keys of a shard that was merged into this one, because
   * those keys are never in the pending tail.
   */
  private WriteResult.@Nullable Refusal mergeRefusalOrNull() {
    return appliedEpoch < mergedEpoch.get() ? WriteResult.Refusal.NOT_SERVING : null;
  }

  /**
   * Notes the epoch of the shard's latest merge. The node calls this before it passes on a request
   * for these keys, which may be before the replica gets the metadata. May be called from any
   * thread.
   */
  public void onKeys(ShardKeys keys) {
    mergedEpoch.accumulateAndGet(keys.mergedEpoch(), Math::max);
  }

  /**
   * True if the replica has not heard from the other replicas for a while, so that it may not know
   * what is committed.
   */
  public boolean isIsolated() {
    return isolated;
  }

  /**
   * Returns why this replica cannot serve a change feed, or null. Any in-sync replica can, because
   * a feed has only what is committed.
   *
   * @param nodeId the node of this replica
   */
  public WriteResult.@Nullable Refusal feedRefusalOrNull(int nodeId) {
    WriteResult.Refusal refusal = readRefusalOrNull(Consistency.EVENTUAL);
    return refusal == null && (isolated || !isr.contains(nodeId))
        ? WriteResult.Refusal.NOT_SERVING
        : refusal;
  }

  void role(Role value) {
    Invariant.check(role.mayBecome(value), "illegal role change; from, to", role, value);
    role = value;
  }

  void epoch(long value) {
    Invariant.check(value >= epoch, "I7: the epoch never falls; new, old", value, epoch);
    epoch = value;
  }

  void onRoundBegun() {
    round.incrementAndGet();
  }

  /** Notes that all rounds are acknowledged, except for the newest {@code open} rounds. */
  void onRoundsAcked(long open) {
    long acked = round.get() - open;
    if (acked > confirmedRound) {
      confirmedRound = acked;
    }
  }

  void leaseUntil(long endNanos) {
    leaseEndNanos = endNanos;
  }

  void noLease() {
    leaseEndNanos = NO_LEASE;
  }

  /** Notes that all writes committed before this moment are below the high watermark. */
  void freshSince(long nanos) {
    if (freshSinceNanos == NEVER_FRESH || nanos - freshSinceNanos > 0) {
      freshSinceNanos = nanos;
    }
  }

  /** Clears the report of missing operations if it came from the given node. */
  void notMissing(int nodeId) {
    Missing known = missing;
    if (known != null && known.nodeId() == nodeId) {
      missing = null;
    }
  }
}
