package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The other replicas, as the leader of an epoch sees them. Sends them the log, and knows what they
 * have acknowledged. A follower gets records only after it has <i>joined</i>, that is, has asked
 * the leader up to where their logs match.
 *
 * <p>Each message has the number of a heartbeat <b>round</b>. A follower that acknowledges a round
 * confirms that it still followed this leader after the round had begun. Checks invariant I6 of
 * docs/internals/replica-protocol.md.
 *
 * <p>A shard that has been idle for a while is <i>at rest</i>, and its rounds are seconds apart.
 * Each of them tells the followers how long the leader may be silent.
 */
final class Followers {
  /**
   * The log stops keeping records for a follower whose backlog has grown by more than this many
   * times {@link #maxInFlightBytes}; see {@link #neededOffset}.
   */
  private static final int LOST_WINDOWS = 16;

  private final int self;
  private final ReplicaOptions.Replication options;
  private final ReplicaStatus status;
  private final LogState log;
  private final NodeBudget.Account account;
  private final ShardClock clock;

  /** By node, in the order of their ids. */
  private final Map<Integer, FollowerProgress> byNode = new TreeMap<>();

  /** The number of the newest heartbeat round in this epoch. */
  private long round;

  /** The high watermark that the followers got with the newest heartbeat round. */
  private long sentHighWatermark;

  private int ticksSinceRound;

  /**
   * How long the shard has been idle. The shard is at rest once this reaches the option {@code
   * restTicks}.
   */
  private int unusedTicks;

  /** The window of unacknowledged bytes for each follower. It varies with the node's memory. */
  private long maxInFlightBytes;

  Followers(ReplicaContext context) {
    self = context.self().nodeId();
    options = context.options().replication();
    status = context.status();
    log = context.log();
    clock = context.clock();
    account = context.account();
    maxInFlightBytes = account.inFlightBytes(options.maxInFlightBytes());
  }

  /** Returns the progress of a node. Creates it if the node is new to this leader. */
  FollowerProgress progress(int nodeId) {
    return byNode.computeIfAbsent(
        nodeId, id -> new FollowerProgress(id, options, status.logEndOffset(), round));
  }

  Collection<FollowerProgress> all() {
    return byNode.values();
  }

  /**
   * Forgets the nodes that are no longer a replica or learner of the shard. Also forgets the old
   * progress of a node that left the shard and was added again.
   */
  void onMetadata(ShardMetadata shard) {
    PendingMembership pending = shard.pending();
    byNode
        .values()
        .removeIf(follower ->
            !shard.involves(follower.nodeId())
                || (pending != null
                    && pending.adding() == follower.nodeId()
                    && !follower.hasJoinedSince(pending)));
  }

  // Acknowledgements

  /** Returns the offset below which all other ISR members have acknowledged the log as durable. */
  long ackedOffset(List<IsrMember> members) {
    long offset = Long.MAX_VALUE;
    for (IsrMember member : members) {
      if (member.nodeId() != self) {
        FollowerProgress follower = byNode.get(member.nodeId());
        offset = Math.min(offset, follower == null ? 0 : follower.ackedOffset(member));
      }
    }
    return offset;
  }

  /** Returns the newest heartbeat round that all other ISR members have acknowledged. */
  long ackedRound(List<IsrMember> members) {
    long acked = round;
    for (IsrMember member : members) {
      if (member.nodeId() != self) {
        FollowerProgress follower = byNode.get(member.nodeId());
        acked = Math.min(acked, follower == null ? 0 : follower.ackedRound(member));
      }
    }
    return acked;
  }

  /**
   * Returns the lowest offset that a joined follower may still need from the log. A follower that
   * is slower than the writes does not count, or the log would grow for ever. It gets a snapshot
   * once the retention no longer covers it.
   */
  long neededOffset() {
    long needed = Long.MAX_VALUE;
    for (FollowerProgress follower : byNode.values()) {
      if (follower.isJoined() && follower.lostGroundBytes() / LOST_WINDOWS <= maxInFlightBytes) {
        needed = Math.min(needed, follower.neededOffset());
      }
    }
    return needed;
  }

  /**
   * True if the process has reopened its replica more than {@code reopened} times, and has joined
   * again. Messages from the earlier replica may still arrive, but they describe a deleted log.
   */
  boolean hasReplaced(ProcessId process, int reopened) {
    FollowerProgress follower = byNode.get(process.nodeId());
    return follower != null && follower.isProcess(process) && reopened < follower.reopened();
  }

  /**
   * Handles an acknowledgement. Returns false if it was ignored, because the sender was replaced or
   * must join again.
   */
  boolean onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {
    FollowerProgress follower = byNode.get(from.nodeId());
    if (follower == null
        || !follower.isJoined()
        || !follower.isProcess(from)
        || hasReplaced(from, ack.reopened())) {
      return false;
    }
    Invariant.check(
        ack.durableEndOffset() <= status.logEndOffset(),
        "I6: a follower has more than its leader; its durable end, log end",
        ack.durableEndOffset(),
        status.logEndOffset());
    follower.onAck(ack);
    maybeRead(follower, effects);
    return true;
  }

  /**
   * Notes a lost connection. Returns false if the peer is unknown, or another process has replaced
   * it.
   */
  boolean onConnectionLost(ProcessId peer) {
    FollowerProgress follower = byNode.get(peer.nodeId());
    if (follower == null || (follower.isJoined() && !follower.isProcess(peer))) {
      return false;
    }
    follower.onConnectionLost();
    return true;
  }

  // Sending the log

  /** Sends a new record of the log to the followers that were sent all earlier records. */
  void send(LogRecord record, Consumer<Effect> effects) {
    for (FollowerProgress follower : byNode.values()) {
      if (follower.canTake(record, maxInFlightBytes)) {
        follower.onSent(record);
        send(follower, List.of(record), effects);
      } else {
        follower.onMissed(record);
      }
    }
  }

  /** Begins to send the log to a follower that has joined. */
  void serve(FollowerProgress follower, Consumer<Effect> effects) {
    if (follower.needsProbe()) {
      sendRound(effects);
    } else {
      send(follower, List.of(), effects);
    }
    maybeRead(follower, effects);
  }

  private void maybeRead(FollowerProgress follower, Consumer<Effect> effects) {
    if (follower.needsRead(status.highWatermark(), status.logEndOffset(), maxInFlightBytes)) {
      effects.accept(
          new Effect.ReadLog(follower.process(), follower.startRead(), options.readBytes()));
    }
  }

  void onLogRead(Input.LogRead read, Consumer<Effect> effects) {
    FollowerProgress follower = byNode.get(read.to().nodeId());
    if (follower == null || !follower.endRead(read.to(), read.fromOffset())) {
      return;
    }
    // The follower may have acknowledged meanwhile that it has these records.
    boolean isNext = follower.nextOffset() == read.fromOffset();
    if (isNext && read.records().isEmpty()) {
      follower.onSnapshotNeeded();
      return;
    }
    if (isNext && log.holds(read.records())) {
      read.records().forEach(follower::onSent);
      send(follower, read.records(), effects);
    }
    maybeRead(follower, effects);
  }

  private void send(FollowerProgress follower, List<LogRecord> records, Consumer<Effect> effects) {
    effects.accept(
        new Effect.Send(
            follower.process(),
            new PeerMessage.Append(
                status.epoch(),
                records,
                status.highWatermark(),
                round,
                clock.toTell(),
                follower.freshNanos(),
                records.isEmpty() && isAtRest() ? options.restTicks() : 0)));
  }

  // Rounds and time

  long round() {
    return round;
  }

  /** Begins a heartbeat round at once, because a read waits for one. */
  void beginRound(Consumer<Effect> effects) {
    unusedTicks = 0;
    sendRound(effects);
  }

  private void sendRound(Consumer<Effect> effects) {
    round++;
    status.onRoundBegun();
    sentHighWatermark = status.highWatermark();
    ticksSinceRound = 0;
    for (FollowerProgress follower : byNode.values()) {
      if (follower.isJoined()) {
        follower.onRound(round);
        send(follower, List.of(), effects);
      }
    }
  }

  /**
   * Begins a heartbeat round if one is due; called once a tick. A round is due at once if the high
   * watermark has moved, a follower is about to return to the in-sync replicas (ISR), or a follower
   * must be <i>probed</i>, that is, asked whether the records in flight were lost. Otherwise the
   * round would carry nothing new, and comes less often. This matters because a node may have
   * hundreds of shards that wait for its disk or for a failed node.
   *
   * @param inSync the {@linkplain InSyncReplicas#maximal maximal ISR}: all replicas that are, or
   *     may soon be, in the ISR
   * @param isLeased true if read leases are on. Rounds extend the lease, so one begins each tick
   *     unless the shard is at rest.
   * @return true if a round has begun
   */
  boolean maybeBeginRound(List<IsrMember> inSync, boolean isLeased, Consumer<Effect> effects) {
    ticksSinceRound++;
    boolean needed = sentHighWatermark != status.highWatermark() || isAnyComingBack(inSync);
    boolean used = needed || sentHighWatermark != status.logEndOffset();
    unusedTicks = used ? 0 : Math.min(unusedTicks + 1, options.restTicks());
    int pause = isAtRest() ? options.restTicks() : isLeased ? 1 : options.quietRoundTicks();
    boolean begins = needed || ticksSinceRound >= pause || isAnyToBeProbed();
    if (begins) {
      sendRound(effects);
    }
    return begins;
  }

  /**
   * True if a follower outside the ISR has caught up, and has yet to show that it keeps up, which
   * it does by acknowledging rounds. A follower that has shown that no longer counts, even if it is
   * not admitted: a node that stands aside because of its bad links or slow disk may stay outside
   * for days.
   */
  private boolean isAnyComingBack(List<IsrMember> inSync) {
    for (FollowerProgress follower : byNode.values()) {
      if (follower.isJoined()
          && !follower.hasKeptUp()
          && follower.lagTicks() <= options.isrRejoinTicks()
          && !inSync.contains(follower.process().member())) {
        return true;
      }
    }
    return false;
  }

  private boolean isAnyToBeProbed() {
    for (FollowerProgress follower : byNode.values()) {
      if (follower.needsProbe()) {
        return true;
      }
    }
    return false;
  }

  private boolean isAtRest() {
    return unusedTicks >= options.restTicks();
  }

  void onTick(Consumer<Effect> effects) {
    maxInFlightBytes = account.inFlightBytes(options.maxInFlightBytes());
    boolean isolated = false;
    List<ReplicaStatus.Follower> seen = new ArrayList<>();
    for (FollowerProgress follower : byNode.values()) {
      follower.onTick(status.logEndOffset(), round);
      maybeRead(follower, effects);
      boolean inSync = status.isr().contains(follower.nodeId());
      // A failed follower soon leaves the ISR, unless this leader is cut off.
      isolated |= inSync && follower.lagTicks() > 2 * options.isrLagTicks();
      seen.add(
          new ReplicaStatus.Follower(
              follower.nodeId(),
              inSync,
              follower.isJoined(),
              follower.ackedOffset(),
              follower.lagTicks()));
    }
    status.followers = seen;
    status.isolated = isolated;
  }
}
