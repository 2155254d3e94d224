package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The follower role of a replica, for one epoch. It first <i>joins</i>: it sends the leader a Join
 * with its epoch history, learns from the answer where their logs diverge, and truncates its own
 * log there. Then it appends and acknowledges what the leader sends. It joins again whenever the
 * leader falls silent, or after it had to drop records.
 *
 * <p>A failover can truncate (<i>cut</i>) writes that the previous leader had already acknowledged
 * as EVENTUAL. So the follower keeps such writes in {@code context.cutOff()}, and <i>offers</i>
 * them to the new leader, which may write them again ({@link IncomingOffer}). Checks invariants I6
 * and I7 of docs/internals/replica-protocol.md.
 *
 * <p>If the leader's log contradicts this one in a way that no ordinary failover explains, the
 * replica has <i>diverged</i>. It then keeps its log as it is, and joins no leader.
 */
final class Follower {
  private final ReplicaContext context;
  private final ReplicaStatus status;
  private final LogState log;

  /** The leader; null if there is none, or if this replica does not know it. */
  private @Nullable ProcessId leader;

  /** The newest version of the cluster metadata that this replica knows. */
  private long metadataVersion;

  /**
   * The newest epoch whose leader may have lacked committed records, for example because an
   * operator forced its election ({@link ShardMetadata#doubtfulEpoch}). 0 if there is none, or if
   * the cluster's feature level is too old to offer such records again.
   */
  private long doubtfulEpoch;

  /** The number of the newest Join. The numbering never restarts. */
  private long joinNumber;

  /**
   * Answers to the Joins up to this number are ignored, because the log or the leader has changed
   * since they were sent, or an answer was already used. The answer to any later Join counts, not
   * only that to the newest, because a round trip may take longer than the wait before a Join is
   * repeated.
   */
  private long outdatedJoinNumber;

  /**
   * True once the log is known to be a prefix of the leader's. That holds for the rest of the
   * epoch, so records are accepted even while a repeated Join waits for its answer.
   */
  private boolean joined;

  /** True once a record of the leader has continued the log, which confirms the Join's answer. */
  private boolean hasAppended;

  /** True if the leader has not been heard since the newest Join. */
  private boolean awaitsJoinAnswer;

  /**
   * The number of the leader's newest heartbeat round. Each acknowledgement echoes it, which shows
   * the leader that this replica still followed it after that round began.
   */
  private long round;

  private long leaderHighWatermark;

  /** The ticks since the last message from the leader, or since the last Join. */
  private int silentTicks;

  /** The additional ticks for which the leader may be silent, because the shard is idle. */
  private int restTicks;

  /** The time of the last tick; 0 before the first. */
  private long tickNanos;

  // The leader's pending report about how fresh this replica's data is: all writes that were
  // committed until freshNanos, a time on this node's clock, lie below freshOffset. Once the high
  // watermark reaches that offset, reads with a staleness limit can rely on that time. freshNanos
  // is 0 if no report is pending.
  private long freshNanos;
  private long freshOffset;

  /**
   * The ticks since the last message from the leader. Unlike {@code silentTicks}, a new Join does
   * not reset it.
   */
  private int unheardTicks;

  /** True if records were dropped because the store is far behind or the disk is full. */
  private boolean hasDroppedRecords;

  /** How long to wait for an answer to a Join. Grows, in case the connection is slow. */
  private int answerTicks = 1;

  /**
   * @param joinNumber the number of the last Join that this replica has sent
   */
  Follower(ReplicaContext context, long joinNumber) {
    this.context = context;
    this.status = context.status();
    this.log = context.log();
    this.joinNumber = joinNumber;
    outdatedJoinNumber = joinNumber;
  }

  long joinNumber() {
    return joinNumber;
  }

  /**
   * The cluster has agreed who leads this epoch.
   *
   * @param newLeader null for nobody
   * @param newMetadataVersion the version of the cluster metadata that says so
   */
  void onLeader(
      @Nullable ProcessId newLeader,
      long newDoubtfulEpoch,
      long newMetadataVersion,
      Consumer<Effect> effects) {
    doubtfulEpoch = newDoubtfulEpoch;
    metadataVersion = newMetadataVersion;
    if (newLeader == null || !newLeader.equals(leader)) {
      leader = newLeader;
      joined = false;
      outdatedJoinNumber = joinNumber;
      answerTicks = 1;
      joinAgain(effects);
    }
  }

  void onConnected(ProcessId peer, Consumer<Effect> effects) {
    if (peer.equals(leader)) {
      answerTicks = 1;
      joinAgain(effects);
    }
  }

  /**
   * Without a connection to its leader, the follower soon counts as isolated, even if the shard is
   * idle.
   */
  void onDisconnected(ProcessId peer) {
    if (peer.equals(leader)) {
      restTicks = 0;
    }
  }

  void onTick(long nowNanos, Consumer<Effect> effects) {
    tickNanos = nowNanos;
    silentTicks++;
    unheardTicks++;
    int silenceTicks = context.options().replication().silenceTicks() + restTicks;
    status.isolated = unheardTicks > 2 * silenceTicks;
    boolean silent = silentTicks >= (awaitsJoinAnswer ? answerTicks : silenceTicks);
    if (leader != null
        && (silent || (hasDroppedRecords && !isFarBehind() && !isDiskFull() && !isNodeFull()))) {
      answerTicks = awaitsJoinAnswer ? Math.min(2 * answerTicks, silenceTicks) : 1;
      joinAgain(effects);
    }
    if (joined) {
      maybeOffer(effects);
    }
  }

  /**
   * Offers the cut-off writes to the leader. Call it only after joining: only then is this log the
   * same as the leader's up to where it was cut.
   */
  private void maybeOffer(Consumer<Effect> effects) {
    PeerMessage.Offer offer = context.cutOff().nextOfferOrNull(status.epoch());
    if (offer != null) {
      send(offer, effects);
    }
  }

  void onOfferAnswer(ProcessId from, PeerMessage.OfferAnswer answer, Consumer<Effect> effects) {
    if (from.equals(leader) && joined) {
      context.cutOff().onAnswer(answer, effects);
      maybeOffer(effects);
    }
  }

  /** True if the records that are not yet in the store exceed their memory limit. */
  private boolean isFarBehind() {
    return log.unappliedBytes() > context.options().maxUnappliedBytes();
  }

  /** True if the node's memory budget has no room for more records of this shard. */
  private boolean isNodeFull() {
    boolean waitsForStore = status.appliedOffset() < status.highWatermark();
    return !context.account().mayFollow(log.pendingTail.heapBytes(), waitsForStore);
  }

  /**
   * True if the log has no space. The follower then drops records, which would only wait in memory.
   */
  private boolean isDiskFull() {
    return log.space() == LogSpace.EXHAUSTED;
  }

  private void joinAgain(Consumer<Effect> effects) {
    awaitsJoinAnswer = true;
    restTicks = 0;
    hasDroppedRecords = false;
    silentTicks = 0;
    if (leader != null && status.divergenceOrNull() == null) {
      send(
          new PeerMessage.Join(
              status.epoch(),
              ++joinNumber,
              log.epochHistory(),
              status.logEndOffset(),
              status.highWatermark(),
              metadataVersion,
              context.clock().toTell()),
          effects);
    }
  }

  private void send(PeerMessage message, Consumer<Effect> effects) {
    effects.accept(
        new Effect.Send(Invariant.checkPresent(leader, "a follower knows whom it asks"), message));
  }

  void onJoinAnswer(ProcessId from, PeerMessage.JoinAnswer answer, Consumer<Effect> effects) {
    if (!from.equals(leader) || answer.number() <= outdatedJoinNumber) {
      return;
    }
    outdatedJoinNumber = joinNumber;
    onLeaderHeard();
    if (answer.snapshotNeeded()) {
      rebuild("the leader has already deleted the records that come next", effects);
      return;
    }

    if (answer.commonEndOffset() < status.highWatermark()) {
      diverge(Divergence.COMMITTED_RECORDS);
      return;
    }
    cut(answer.commonEndOffset(), effects);
    joined = true;
    round = 0;
    acknowledge(effects);
  }

  /**
   * Truncates the log. Normally the truncated records were never committed, or the leader would
   * have them. That argument fails if the shard has had a {@linkplain #doubtfulEpoch doubtful
   * leader} since the last record of this log. This replica's high watermark does not settle the
   * question either, because it is only a lower bound of what was committed, above all after a
   * power cut. The records are then treated as possibly acknowledged.
   */
  private void cut(long endOffset, Consumer<Effect> effects) {
    if (doubtfulEpoch > log.lastEpoch()) {
      context.cutOff().addDoubtful(endOffset, log.uncommitted(), effects);
      log.cut(endOffset, effects);
    } else {
      context.cutOff().add(endOffset, log.cut(endOffset, effects));
    }
  }

  private void onLeaderHeard() {
    awaitsJoinAnswer = false;
    silentTicks = 0;
    unheardTicks = 0;
  }

  private void diverge(Divergence evidence) {
    status.divergence = evidence;
    joined = false;
    outdatedJoinNumber = joinNumber;
  }

  private void rebuild(String reason, Consumer<Effect> effects) {
    status.role(Role.REBUILDING);
    effects.accept(new Effect.Rebuild(reason, log.uncommitted()));
  }

  void onAppend(ProcessId from, PeerMessage.Append append, Consumer<Effect> effects) {
    if (!from.equals(leader)) {
      return; // the sender is not known to lead yet
    }
    context.clock().onHeard(append.clockMillis()); // valid even before this replica has joined
    if (!joined) {
      return;
    }
    onLeaderHeard();
    restTicks = append.restTicks();
    boolean answer = append.records().isEmpty() || append.round() > round;
    round = Math.max(round, append.round());
    List<LogRecord> records = append.records();
    for (int i = 0; i < records.size(); i++) {
      if (!hasAppended && contradictsLog(records.get(i))) {
        diverge(Divergence.REUSED_EPOCH);
        return;
      }
      answer |= !maybeAppend(records.get(i), effects);
    }
    // Keep a pending report instead of replacing it. Under load, the high watermark might never
    // catch up with the newest report.
    if (freshNanos == 0) {
      freshNanos = append.freshNanos();
      freshOffset = append.highWatermark();
    }
    raiseHighWatermark(append.highWatermark(), effects);
    if (answer) {
      acknowledge(effects);
    }
  }

  /** True if the record reaches beyond the log end, but does not continue this log. */
  private boolean contradictsLog(LogRecord record) {
    long end = status.logEndOffset();
    return record.baseOffset() == end
        ? record.previousCrc() != log.lastRecordCrc()
        : record.baseOffset() < end && end < record.endOffset();
  }

  /**
   * Returns false if the record was not appended: the log has it already, or lacks one before it,
   * or there is no memory or disk space for it.
   */
  private boolean maybeAppend(LogRecord record, Consumer<Effect> effects) {
    if (record.endOffset() <= status.logEndOffset()
        || record.baseOffset() > status.logEndOffset()) {
      return false;
    }
    Invariant.check(
        record.baseOffset() == status.logEndOffset(),
        "I6: logs have their records between the same offsets; base offset, log end",
        record.baseOffset(),
        status.logEndOffset());
    Invariant.check(
        record.epoch() <= status.epoch(),
        "I7: a record is not newer than its leader; its epoch, the leader's",
        record.epoch(),
        status.epoch());
    boolean isStart = record.type() == LogRecord.Type.EPOCH_START; // small, and reads need it
    if (isFarBehind() || ((isDiskFull() || isNodeFull()) && !isStart)) {
      hasDroppedRecords = true; // it joins again once it has space, and gets the record then
      return false;
    }
    log.appendReceived(record, effects);
    hasAppended = true;
    outdatedJoinNumber = joinNumber;
    return true;
  }

  /**
   * Raises the high watermark towards the leader's. It stays at or below the durable end, so that
   * the store is never ahead of its own log.
   */
  private void raiseHighWatermark(long leaders, Consumer<Effect> effects) {
    leaderHighWatermark = Math.max(leaderHighWatermark, leaders);
    long highWatermark = Math.min(leaderHighWatermark, status.durableEndOffset());
    if (highWatermark > status.highWatermark()) {
      log.raiseHighWatermark(highWatermark, effects);
    }
    if (freshNanos != 0 && status.highWatermark() >= freshOffset) {
      status.freshSince(freshNanos);
      freshNanos = 0;
    }
  }

  /** Called when appended records, or a truncation of the log, have become durable. */
  void onLogDurable(Consumer<Effect> effects) {
    if (joined) {
      raiseHighWatermark(leaderHighWatermark, effects);
      acknowledge(effects);
    }
  }

  /**
   * Acknowledges only durable records (invariant I1). Each acknowledgement also promises that this
   * replica, if it leads next, confirms no write while this leader's read lease may be valid
   * ({@link LeasePromises}).
   */
  private void acknowledge(Consumer<Effect> effects) {
    context.promises().give(Invariant.checkPresent(leader, "a follower knows whom it asks"));
    send(
        new PeerMessage.Ack(
            status.epoch(),
            status.durableEndOffset(),
            status.logEndOffset(),
            round,
            tickNanos,
            (int) (joinNumber >>> PeerMessage.Join.NUMBER_BITS)),
        effects);
  }
}
