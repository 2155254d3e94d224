package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.OffsetQueue;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * The leader's view of one follower in this epoch: how much of the log the follower has, and which
 * records are on their way to it.
 *
 * <p>A connection keeps the order of messages, and loses none unless it breaks. So silence is no
 * reason to send records again: they may be crossing a slow link. The leader <b>probes</b> instead,
 * with a heartbeat round: a numbered empty message, whose number the follower echoes. Records that
 * were sent before it, and that the follower lacks when it acknowledges that round, are lost.
 *
 * <p>A follower gets records only after it has <i>joined</i>, that is, has asked the leader up to
 * where their logs match. It then gets each new record as it is appended. If it falls behind, the
 * leader reads the missing records from its log.
 *
 * <p>Holds at all times: acknowledged &lt;= next offset. The records in flight lie between the two.
 */
final class FollowerProgress {
  private static final long NOT_READING = -1;
  private static final long NO_PROBE = Long.MAX_VALUE;

  private final int nodeId;
  private final ReplicaOptions.Replication options;

  /** The follower's process that sent the latest Join; null if none has joined in this epoch. */
  private @Nullable ProcessId process;

  /**
   * How often the follower's process has reopened its replica, for example after replacing it with
   * a snapshot. Messages with a lower count describe a log that is gone.
   */
  private int reopened;

  /** False if the follower must join, or join again, before it is sent anything. */
  private boolean joined;

  /** True once it has acknowledged the answer to its Join. Until then it may drop all records. */
  private boolean acceptsRecords;

  /** The version of the cluster metadata that the follower knew when it joined. */
  private long metadataVersion;

  private boolean connectionLost;

  /**
   * Everything below this offset is on the follower's disk; 0 if it has acknowledged nothing in
   * this epoch.
   */
  private long ackedOffset;

  /** The follower has lost committed records below this offset; 0 if it has lost nothing. */
  private long lostEndOffset;

  /** The end of the follower's log, including records that are not on its disk yet. */
  private long ackedLogEndOffset;

  /** The newest heartbeat round that the follower has acknowledged. */
  private long ackedRound;

  // Three times on the follower's own clock, by which it learns how fresh its data is. heardNanos
  // is the time in its newest Ack. When a heartbeat round begins, that is saved as notedNanos. Once
  // all in-sync replicas have acknowledged the round, this replica is known to have led at that
  // time, which becomes freshNanos and is sent back to the follower. See
  // PeerMessage.Append#freshNanos.
  private long heardNanos;
  private long notedNanos;
  private long freshNanos;

  /** The first offset that was not sent yet. */
  private long nextOffset;

  /** The size in bytes of each record that was sent and not acknowledged, by its last offset. */
  private OffsetQueue<Integer> inFlight = new OffsetQueue<>();

  private long inFlightBytes;

  /**
   * How many bytes the follower's backlog has grown since it was smallest. Each new record that
   * cannot be sent at once adds to it, and each record that is sent subtracts. It keeps growing
   * only if the follower is slower than the writes.
   */
  private long lostGroundBytes;

  /**
   * The start offset of the log read that is under way for the follower, or {@link #NOT_READING}.
   */
  private long readingFromOffset = NOT_READING;

  /** How long records have been in flight without being acknowledged or probed. */
  private int ticksWithoutProgress;

  // The oldest unanswered probe: its round, or NO_PROBE, and the end of what was sent before it.
  private long probeRound = NO_PROBE;
  private long probeEndOffset;

  // Lag is measured with a target: the leader's log end and heartbeat round at an earlier tick. At
  // the first tick after the follower has acknowledged both, the leader's current values become the
  // next target. So ticksSinceTarget stays small for a follower that keeps up, even if steady
  // writes never let it reach the log end.
  private long targetOffset;
  private long targetRound;
  private int ticksSinceTarget;

  /**
   * The number of targets that the follower has reached in time, in a row. It may enter the ISR
   * once that is enough.
   */
  private int ticksKeptUp;

  FollowerProgress(int nodeId, ReplicaOptions.Replication options, long logEndOffset, long round) {
    this.nodeId = nodeId;
    this.options = options;
    targetOffset = logEndOffset;
    targetRound = round;
  }

  int nodeId() {
    return nodeId;
  }

  /** Returns the follower's process. Call it only after the follower has joined. */
  ProcessId process() {
    return Invariant.checkPresent(process, "a follower has joined");
  }

  boolean isJoined() {
    return joined;
  }

  boolean isProcess(ProcessId other) {
    return other.equals(process);
  }

  int reopened() {
    return reopened;
  }

  /** True if the process runs on the disk that the ISR names. */
  boolean isOnDiskOf(IsrMember member) {
    return process != null && process.member().equals(member);
  }

  /**
   * Returns the acknowledged offset, or 0 if the follower runs on another disk than the ISR names.
   */
  long ackedOffset(IsrMember member) {
    return isOnDiskOf(member) ? ackedOffset : 0;
  }

  long ackedOffset() {
    return ackedOffset;
  }

  /** Returns the first offset that the leader may still have to send. */
  long neededOffset() {
    return Math.min(Math.max(ackedOffset, ackedLogEndOffset), nextOffset);
  }

  long ackedRound(IsrMember member) {
    return isOnDiskOf(member) ? ackedRound : 0;
  }

  // Freshness of the follower's data

  /**
   * Saves the follower's last reported clock time when a heartbeat round begins. Once the round is
   * confirmed, this replica is known to have still been the leader at that time.
   */
  void noteHeard() {
    notedNanos = heardNanos;
  }

  void onNotedConfirmed() {
    freshNanos = notedNanos;
  }

  long freshNanos() {
    return freshNanos;
  }

  // Joining

  /**
   * @param commonEndOffset the end of the follower's log after its cut; up to here it matches the
   *     leader's
   */
  void onJoin(ProcessId from, PeerMessage.Join join, long commonEndOffset) {
    boolean isSameReplica = isProcess(from) && reopened == join.reopened();
    boolean isRepeated = joined && isSameReplica;
    metadataVersion = join.metadataVersion();
    reopened = join.reopened();
    if (!isProcess(from)) {
      // Records that the node's previous process acknowledged may not be on the new one's disk.
      ackedOffset = 0;
      ackedRound = 0;
      heardNanos = 0;
      notedNanos = 0;
      freshNanos = 0;
    }
    ackedOffset = Math.min(ackedOffset, commonEndOffset); // it may have deleted its replica since
    process = from;
    acceptsRecords &= isRepeated;
    lostGroundBytes = isRepeated ? lostGroundBytes : 0;
    joined = true;
    connectionLost = false;
    ackedLogEndOffset = commonEndOffset;
    readingFromOffset = NOT_READING;
    ticksKeptUp = 0;
    // Records that were sent to this very replica may still be on their way, so they are probed and
    // not sent again. That holds even after a lost connection, which may have been only the one
    // that brings the Acks.
    if (isSameReplica && nextOffset > commonEndOffset) {
      ticksWithoutProgress = options.resendTicks(); // the records in flight are probed at once
    } else {
      sendAgainFrom(commonEndOffset);
    }
  }

  /**
   * True if the follower already knew, when it joined, that it had been added to the shard.
   * Otherwise it may have reported a log from an earlier time as a replica, and have deleted that
   * log since.
   */
  boolean hasJoinedSince(PendingMembership added) {
    return metadataVersion >= added.sinceVersion();
  }

  /** Notes that an in-sync follower no longer has all committed records on its disk. */
  void onCommittedLost(long commonEndOffset, long highWatermark) {
    ackedOffset = Math.min(ackedOffset, commonEndOffset); // also if it cannot join without a copy
    lostEndOffset = highWatermark;
  }

  /** True until the follower has recovered the committed records that it lost. */
  boolean lacksCommitted() {
    return ackedOffset < lostEndOffset;
  }

  void onSnapshotNeeded() {
    joined = false;
  }

  void onConnectionLost() {
    joined = false;
    connectionLost = true;
  }

  boolean isConnectionLost() {
    return connectionLost;
  }

  // Sending

  private void sendAgainFrom(long offset) {
    nextOffset = offset;
    inFlight = new OffsetQueue<>();
    inFlightBytes = 0;
    ticksWithoutProgress = 0;
    probeRound = NO_PROBE;
    readingFromOffset = NOT_READING;
  }

  /** True if records have been in flight for so long that a round should ask about them. */
  boolean needsProbe() {
    return joined && ticksWithoutProgress >= options.resendTicks();
  }

  /** Notes that a new heartbeat round is sent to the follower. */
  void onRound(long round) {
    if (needsProbe()) {
      ticksWithoutProgress = 0;
      if (probeRound == NO_PROBE) {
        probeRound = round;
        probeEndOffset = nextOffset;
      }
    }
  }

  void onAck(PeerMessage.Ack ack) {
    acceptsRecords = true;
    ackedOffset = Math.max(ackedOffset, ack.durableEndOffset());
    ackedRound = Math.max(ackedRound, ack.round());
    heardNanos = ack.tickNanos();
    if (ack.logEndOffset() > ackedLogEndOffset) {
      ackedLogEndOffset = ack.logEndOffset();
      ticksWithoutProgress = 0;
    }
    while (inFlight.hasBelow(ackedLogEndOffset)) {
      inFlightBytes -= inFlight.removeFirst();
    }
    nextOffset = Math.max(nextOffset, ackedLogEndOffset);
    if (ack.round() >= probeRound) {
      probeRound = NO_PROBE;
      if (ackedLogEndOffset < probeEndOffset) {
        sendAgainFrom(ackedLogEndOffset);
      }
    }
  }

  /** True if the record is the next one to send, and may be sent now. */
  boolean canTake(LogRecord record, long maxInFlightBytes) {
    return joined
        && readingFromOffset == NOT_READING
        && nextOffset == record.baseOffset()
        && (inFlightBytes == 0 || inFlightBytes + record.lengthBytes() <= maxInFlightBytes);
  }

  /** The log has a new record, which the follower cannot take now. */
  void onMissed(LogRecord record) {
    lostGroundBytes += record.lengthBytes();
  }

  long lostGroundBytes() {
    return lostGroundBytes;
  }

  void onSent(LogRecord record) {
    lostGroundBytes = Math.max(0, lostGroundBytes - record.lengthBytes());
    inFlight.add(record.endOffset() - 1, record.lengthBytes());
    inFlightBytes += record.lengthBytes();
    nextOffset = record.endOffset();
  }

  long nextOffset() {
    return nextOffset;
  }

  /**
   * True if records have to be read from the log for the follower now. A backlog of committed
   * records waits until the follower accepts records, because the answer to its Join may be lost.
   */
  boolean needsRead(long highWatermark, long logEndOffset, long maxInFlightBytes) {
    return joined
        && readingFromOffset == NOT_READING
        && (acceptsRecords || (nextOffset >= highWatermark && probeRound == NO_PROBE))
        && nextOffset < logEndOffset
        && inFlightBytes <= maxInFlightBytes / 2;
  }

  /** Returns the offset to read from. No other read begins until this one has ended. */
  long startRead() {
    readingFromOffset = nextOffset;
    return nextOffset;
  }

  /**
   * Ends the log read for this follower. Returns false if it is not the read that was started last.
   */
  boolean endRead(ProcessId to, long fromOffset) {
    if (!joined || !isProcess(to) || fromOffset != readingFromOffset) {
      return false;
    }
    readingFromOffset = NOT_READING;
    return true;
  }

  // Keeping up

  /**
   * @param logEndOffset the leader's log end offset
   * @param round the leader's newest heartbeat round (see {@link Followers})
   */
  void onTick(long logEndOffset, long round) {
    if (joined && nextOffset > ackedLogEndOffset) {
      ticksWithoutProgress++;
    }
    ticksSinceTarget++;
    if (joined && ackedOffset >= targetOffset && ackedRound >= targetRound) {
      ticksKeptUp = Math.min(ticksKeptUp + 1, options.isrRejoinTicks());
      targetOffset = logEndOffset;
      targetRound = round;
      ticksSinceTarget = 0;
    } else if (ticksSinceTarget > Math.max(options.isrRejoinTicks(), options.isrLagTicks() / 2)) {
      ticksKeptUp = 0;
    }
  }

  int lagTicks() {
    return ticksSinceTarget;
  }

  boolean lagsTooLong() {
    return ticksSinceTarget > options.isrLagTicks();
  }

  boolean hasKeptUp() {
    return joined && ticksKeptUp >= options.isrRejoinTicks();
  }
}
