package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One replica of a shard as a state machine. It turns inputs into effects, and the same inputs
 * always give the same effects.
 *
 * <p>A process creates the replica at startup and feeds it the records of its log ({@link
 * Input.Recovered}). Then it follows or leads, as the cluster agrees ({@link
 * Input.MetadataChanged}). A shard with a single replica follows the same rules. They are in
 * docs/internals/replica-protocol.md and docs/internals/cluster-protocol.md.
 *
 * <p>One thread at a time calls {@link #step} and carries out the effects in their order. Any
 * thread may read {@link #status} and {@link #pendingTail}.
 *
 * <p>Only this class changes the role. {@link Leader} and {@link Follower} do the work of a role.
 * Together they check the invariants I1 to I9.
 */
public final class Replica {

  /** The ticks between two attempts to free the memory that a burst has left. */
  private static final int SHRINK_TICKS = 100;

  private final ProcessId self;
  private final int shard;
  private final ReplicaOptions options;
  private final NodeBudget.Account account;
  private final ReplicaStatus status = new ReplicaStatus();
  private final ShardClock clock;
  private final ExpiryHorizon expiryHorizon;
  private final LogState log;
  private final ReplicaContext context;
  private final TruncatedWrites truncatedWrites;
  private final LeasePromises promises = new LeasePromises();
  private final Recovery recovery;

  // The role decides whether leader or follower is set. Neither is set during recovery or after the
  // replica has stopped.
  private @Nullable Leader leader;
  private @Nullable Follower follower;

  private long metadataVersion;

  /** The newest epoch in which this replica has led. It never leads twice in one epoch. */
  private long lastLedEpoch;

  /**
   * The counter of {@link PeerMessage.Join}s, which each {@link Follower} takes over from the last.
   */
  private long joinNumber;

  private long ticks;

  /** The operations below this offset were reported to the {@link #account} as recent work. */
  private long countedEndOffset;

  /** Creates a replica that shares no memory with others. */
  public Replica(ProcessId self, int shard, ReplicaOptions options, RecoveredState start) {
    this(self, shard, options, start, new NodeBudget(NodeBudget.Limits.of(options)).open());
  }

  /**
   * @param self the process of this replica
   * @param shard the number of its shard
   */
  public Replica(
      ProcessId self,
      int shard,
      ReplicaOptions options,
      RecoveredState start,
      NodeBudget.Account account) {
    this.account = account;
    this.self = self;
    this.shard = shard;
    this.options = options;
    clock = new ShardClock(start.clock());
    expiryHorizon = new ExpiryHorizon(self.nodeId(), status, clock);
    log = new LogState(options, start, status, clock);
    log.fitWindow(options, account);
    countedEndOffset = start.logEndOffset();
    joinNumber = (long) start.reopened() << PeerMessage.Join.NUMBER_BITS;
    truncatedWrites = new TruncatedWrites(options, clock, joinNumber);
    context =
        new ReplicaContext(
            self, shard, options, account, status, log, clock, truncatedWrites, promises);
    recovery = new Recovery(start);
    status.epoch(start.lastEpoch());
  }

  public ReplicaStatus status() {
    return status;
  }

  public PendingTail pendingTail() {
    return log.pendingTail;
  }

  /**
   * Returns the input for the replica of a shard that is split from this one. Only for the thread
   * that calls {@link #step}.
   */
  public Input.Inherited inheritance() {
    return new Input.Inherited(log.retryWindow.copy(), clock.copy());
  }

  public ShardClock clock() {
    return clock;
  }

  public OpenTransactions transactions() {
    return log.transactions;
  }

  /**
   * True if somebody waits until the records of {@link Effect.Apply} are in the store, or memory is
   * short. Otherwise unapplied records may pile up, to half of what the {@link NodeBudget} allows.
   * Beyond that STRONG writes wait for the store.
   */
  public boolean waitsForStore() {
    return (leader != null && leader.waitsForStore())
        || account.isTight(log.pendingTail.heapBytes());
  }

  /** True if writes wait for a locked key, or for the end of a pause. */
  public boolean hasBlockedWrites() {
    return leader != null && leader.hasBlockedWrites();
  }

  /**
   * Returns the offset to recover from. {@link Input.Recovered} begins with the record that holds
   * it. If it is the log end, there is nothing to recover.
   */
  public long recoverFromOffset() {
    return recovery.fromOffset(log.retryWindow.capacity());
  }

  /**
   * Takes one input and gives its effects, in the order in which they must be carried out. Effects
   * that give work to others come first, then the answers to requests that have waited. A proposal
   * that can be answered at once is answered before the accepted ones are appended.
   *
   * @throws Invariant.Violation if an invariant does not hold; the replica must not be used again
   */
  public void step(Input input, Consumer<Effect> effects) {
    if (status.role().isOver()) {
      onInputWhenOver(input, effects);
    } else {
      onInput(input, effects);
    }
    account.use(leader == null ? log.pendingTail.heapBytes() : leader.heapBytes());
    account.useForCutOff(truncatedWrites.heapBytes());
  }

  /** A type switch tests its cases in order, so the most frequent inputs come first. */
  private void onInput(Input input, Consumer<Effect> effects) {
    switch (input) {
      case Input.Propose propose -> onPropose(propose, effects);
      case Input.Read(List<ReadBarrier> barriers) -> onRead(barriers, effects);
      case Input.LogDurable durable -> onLogDurable(durable, effects);
      case Input.Applied(long appliedOffset) -> onApplied(appliedOffset, effects);
      case Input.Received(ProcessId from, PeerMessage message, long nowNanos) -> {
        clock.onInput(nowNanos);
        onReceived(from, message, effects);
        maybeGrowRetryWindow(0);
      }
      case Input.Tick(long nowNanos) -> onTick(nowNanos, effects);
      case Input.Flushed(long flushedOffset) -> {
        log.onFlushed(flushedOffset);
        maybeTrim(effects);
      }
      case Input.Recovered(LogRecord record) -> onRecovered(record, effects);
      case Input.MetadataChanged changed -> onMetadata(changed, effects);
      case Input.LogRead read -> {
        if (leader != null) {
          leader.onLogRead(read, effects);
        }
      }
      case Input.KeysRead keys -> {
        if (leader != null) {
          leader.onKeysRead(keys, effects);
        }
      }
      case Input.PeerConnected(ProcessId peer) -> {
        if (follower != null) {
          follower.onConnected(peer, effects);
        }
      }
      case Input.PeerDisconnected(ProcessId peer) -> {
        if (leader != null) {
          leader.onConnectionLost(peer, effects);
        } else if (follower != null) {
          follower.onDisconnected(peer);
        }
      }
      case Input.Committed(long endOffset) -> {
        if (endOffset > status.highWatermark()) {
          log.raiseHighWatermark(endOffset, effects);
        }
      }
      case Input.Inherited inherited -> {
        Invariant.check(
            status.role() == Role.RECOVERING, "a replica inherits before it takes part");
        log.maybeTake(inherited.window());
        clock.continueFrom(inherited.clock());
      }
      case Input.LogSpaceChanged(LogSpace space) -> {
        log.onSpace(space);
        status.isLogFull = space == LogSpace.EXHAUSTED;
      }
      case Input.Moving(long epoch) -> {
        if (leader != null && status.epoch() == epoch) {
          leader.onMoving(effects);
        }
      }
      case Input.Withdraw _ -> withdraw(Role.WITHDRAWN, effects);
      case Input.Damaged _ -> onDamaged(effects);
      case Input.DiskFailed(String reason) -> onDiskFailed(reason, effects);
    }
  }

  /**
   * Handles an input after the replica has stopped. Refuses reads and writes, and ignores
   * everything else.
   */
  private void onInputWhenOver(Input input, Consumer<Effect> effects) {
    switch (input) {
      case Input.Propose propose -> refuse(propose, effects);
      case Input.Read(List<ReadBarrier> barriers) -> refuse(barriers, effects);
      case Input.MetadataChanged changed when status.role() == Role.DAMAGED -> {
        ShardMetadata agreed = changed.metadata().shards().get(shard); // for clients that ask here
        status.leader =
            agreed == null || agreed.leader() == self.nodeId()
                ? NodeMetadata.NONE
                : agreed.leader();
      }
      default -> {}
    }
  }

  private void refuse(List<ReadBarrier> barriers, Consumer<Effect> effects) {
    barriers.forEach(barrier -> effects.accept(new Effect.FailRead(barrier, refusal())));
  }

  private void refuse(Input.Propose propose, Consumer<Effect> effects) {
    for (Proposal proposal : propose.proposals()) {
      effects.accept(new Effect.CompleteWrite(proposal, new WriteResult.Refused(refusal())));
    }
  }

  // Recovery

  private void onRecovered(LogRecord record, Consumer<Effect> effects) {
    Invariant.check(status.role() == Role.RECOVERING, "a record recovered after recovery ended");
    if (!recovery.begun()) {
      log.recoverFrom(record.baseOffset());
    }
    recovery.take(record);
    log.recovered(record, recovery.isNewToStore(record), recovery.isCommitted(record), effects);
  }

  // Roles

  private void onMetadata(Input.MetadataChanged changed, Consumer<Effect> effects) {
    ClusterMetadata metadata = changed.metadata();
    ShardMetadata agreed = metadata.shards().get(shard);
    if ((agreed == null && !metadata.isMerged(shard))
        || !metadata.isRegistered(self)
        || metadata.version() < metadataVersion) {
      return; // out of date, or another process has taken this one's place
    }
    metadataVersion = metadata.version();
    if (status.role() == Role.RECOVERING) {
      recovery.checkWhole();
      // A log from before this process has no newer epoch than the metadata of its registration.
      if (agreed != null && joinNumber == 0 && agreed.epoch() < log.lastEpoch()) {
        status.divergence = Divergence.FORGOTTEN_EPOCH;
      }
      clock.begin(changed.earliestMillis(), changed.nowNanos());
      becomeFollower(status.epoch(), effects);
    }
    if (agreed == null) {
      onMerged(effects);
      return;
    }
    status.onKeys(agreed.keys());
    if (agreed.epoch() > status.epoch()) {
      becomeFollower(agreed.epoch(), effects);
    }
    if (agreed.epoch() < status.epoch()) {
      return; // a message has already named a newer epoch
    }
    truncatedWrites.onKeys(metadata.keysOf(agreed), effects);
    status.leader = agreed.leader();
    status.holdsShard = agreed.replicas().contains(self.nodeId()) && hasInitialData(agreed);
    status.isr = metadata.nodesInSync(agreed);
    if (leader != null) {
      if (agreed.leader() == self.nodeId()) {
        leader.onMetadata(metadata, agreed, effects);
      } else {
        becomeFollower(agreed.epoch(), effects);
      }
    } else if (agreed.leader() == self.nodeId() && agreed.epoch() > lastLedEpoch) {
      clock.maybeGuessAgain(changed.earliestMillis(), changed.nowNanos());
      clock.lead(changed.nowNanos(), agreed.isr().size() == 1);
      lead(metadata, agreed, changed.nowMillis(), effects);
    }
    if (follower != null) {
      long doubtfulEpoch =
          metadata.level() < FeatureLevel.DOUBTFUL_WRITES ? 0 : agreed.doubtfulEpoch();
      follower.onLeader(leaderOrNull(metadata, agreed), doubtfulEpoch, metadata.version(), effects);
    }
  }

  /**
   * Called when this shard has been merged into another. The node will send {@link Input.Withdraw}
   * later.
   */
  private void onMerged(Consumer<Effect> effects) {
    if (leader != null) {
      becomeFollower(status.epoch(), effects);
    }
    status.leader = NodeMetadata.NONE;
    status.holdsShard = false;
  }

  /**
   * False if the shard was split from another one and its data has not reached this replica yet.
   */
  private boolean hasInitialData(ShardMetadata agreed) {
    ShardKeys.Origin origin = agreed.keys().origin();
    return origin == null || origin.isReachedBy(status.logEpoch(), status.logEndOffset());
  }

  private @Nullable ProcessId leaderOrNull(ClusterMetadata metadata, ShardMetadata agreed) {
    if (!agreed.hasLeader() || !agreed.involves(self.nodeId())) {
      return null;
    }
    NodeMetadata node = metadata.nodes().get(agreed.leader());
    return node == null || agreed.leader() == self.nodeId() ? null : node.process();
  }

  private void lead(
      ClusterMetadata metadata, ShardMetadata agreed, long nowMillis, Consumer<Effect> effects) {
    Invariant.check(
        agreed.epoch() > log.lastEpoch(),
        "I3: a new leader's epoch is newer than every one before; epoch, last epoch",
        agreed.epoch(),
        log.lastEpoch());
    Invariant.check(
        agreed.isr().contains(self.member()), "a leader is in its ISR", self, agreed.isr());
    joinNumber = follower == null ? joinNumber : follower.joinNumber();
    follower = null;
    lastLedEpoch = agreed.epoch();
    leader = new Leader(context, metadata, agreed);
    leader.open(nowMillis, effects);
  }

  /**
   * Becomes a follower in this epoch, and steps down first if this replica leads. The only other
   * way to stop leading is a disk failure.
   */
  private void becomeFollower(long epoch, Consumer<Effect> effects) {
    if (leader != null) {
      leader.end(
          WriteResult.UnknownReason.LEADERSHIP_LOST, WriteResult.Refusal.NOT_LEADER, effects);
      leader = null;
    }
    joinNumber = follower == null ? joinNumber : follower.joinNumber();
    status.epoch(epoch);
    status.leader = NodeMetadata.NONE;
    if (status.role() != Role.FOLLOWER) {
      status.role(Role.FOLLOWER);
    }
    follower = new Follower(context, joinNumber);
  }

  // Messages

  private void onReceived(ProcessId from, PeerMessage message, Consumer<Effect> effects) {
    if (status.role() == Role.RECOVERING) {
      return; // it takes part once it has the metadata
    }
    if (message.epoch() < status.epoch()) {
      if (!(message instanceof PeerMessage.StaleEpoch)) {
        effects.accept(new Effect.Send(from, new PeerMessage.StaleEpoch(status.epoch())));
      }
      return;
    }
    if (message.epoch() > status.epoch()) {
      becomeFollower(message.epoch(), effects);
    }
    boolean isAppend = message instanceof PeerMessage.Append;
    Invariant.check(
        leader == null || !isAppend, "I3: an epoch has one leader; another is", from, self);
    // A message for a role that this replica does not have is dropped.
    switch (message) {
      case PeerMessage.ToLeader toLeader -> {
        if (leader != null) {
          deliver(from, toLeader, leader, effects);
        }
      }
      case PeerMessage.ToFollower toFollower -> {
        if (follower != null) {
          deliver(from, toFollower, follower, effects);
        }
      }
      case PeerMessage.StaleEpoch _ -> {} // it only carries the epoch
    }
  }

  private static void deliver(
      ProcessId from, PeerMessage.ToLeader message, Leader leader, Consumer<Effect> effects) {
    switch (message) {
      case PeerMessage.Ack ack -> leader.onAck(from, ack, effects);
      case PeerMessage.Join join -> leader.onJoin(from, join, effects);
      case PeerMessage.Offer offer -> leader.onOffer(from, offer, effects);
      case PeerMessage.Slice slice -> leader.onSlice(from, slice);
      case PeerMessage.SliceAck ack -> leader.onSliceAck(ack, effects);
    }
  }

  private static void deliver(
      ProcessId from, PeerMessage.ToFollower message, Follower follower, Consumer<Effect> effects) {
    switch (message) {
      case PeerMessage.Append append -> follower.onAppend(from, append, effects);
      case PeerMessage.JoinAnswer answer -> follower.onJoinAnswer(from, answer, effects);
      case PeerMessage.OfferAnswer answer -> follower.onOfferAnswer(from, answer, effects);
    }
  }

  private void onTick(long nowNanos, Consumer<Effect> effects) {
    fitMemory();
    promises.onTick(nowNanos);
    clock.onTick(nowNanos);
    if (leader != null) {
      leader.onTick(nowNanos, log.space(), effects);
    } else if (follower != null) {
      follower.onTick(nowNanos, effects);
    }
    expiryHorizon.onTick(nowNanos, log.retryWindow.endOffset(), status.isWritable());
    maybeTrim(effects);
  }

  /** Lets a quiet shard's retry window grow with a burst, which would overrun it within a tick. */
  private void maybeGrowRetryWindow(int operations) {
    long endOffset = log.retryWindow.endOffset() + operations;
    if (endOffset - countedEndOffset > log.retryWindow.capacity() / 4) {
      resizeRetryWindow(endOffset);
    }
  }

  private void resizeRetryWindow(long endOffset) {
    account.onTick(endOffset - countedEndOffset);
    countedEndOffset = endOffset;
    log.fitWindow(options, account);
  }

  private void fitMemory() {
    resizeRetryWindow(log.retryWindow.endOffset());
    if (++ticks % SHRINK_TICKS == 0) {
      log.shrink(account.windowLogBytes(options.retryWindowBytes()));
      if (leader != null) {
        leader.shrink();
      }
    }
  }

  // Writes and reads

  private void onPropose(Input.Propose propose, Consumer<Effect> effects) {
    clock.onInput(propose.nowNanos());
    if (leader != null) {
      maybeGrowRetryWindow(propose.proposals().size());
      leader.onPropose(propose, log.space(), effects);
    } else {
      refuse(propose, effects);
    }
  }

  private void onRead(List<ReadBarrier> barriers, Consumer<Effect> effects) {
    if (leader != null) {
      leader.onRead(barriers, effects);
    } else {
      refuse(barriers, effects);
    }
  }

  private WriteResult.Refusal refusal() {
    return switch (status.role()) {
      case RECOVERING, REBUILDING, HALTED -> WriteResult.Refusal.NOT_SERVING;
      default -> WriteResult.Refusal.NOT_LEADER;
    };
  }

  // What log and store report

  private void onLogDurable(Input.LogDurable durable, Consumer<Effect> effects) {
    if (log.onDurable(durable)) {
      if (leader != null) {
        leader.onLogDurable(effects);
      } else if (follower != null) {
        follower.onLogDurable(effects);
      }
    }
  }

  private void onApplied(long appliedOffset, Consumer<Effect> effects) {
    if (log.onApplied(appliedOffset) && leader != null) {
      leader.onApplied(effects);
    }
  }

  private void maybeTrim(Consumer<Effect> effects) {
    log.maybeTrim(leader == null ? Long.MAX_VALUE : leader.neededOffset(), effects);
  }

  // The end

  /**
   * Stops the replica, and reports the uncommitted records that may be lost. Under load a follower
   * always has records that it does not know to be committed. Those from its current leader are not
   * lost, because that leader has every record that it confirmed on disk.
   */
  private void withdraw(Role role, Consumer<Effect> effects) {
    boolean anotherLeads = status.leader() != NodeMetadata.NONE && status.leader() != self.nodeId();
    List<LogRecord> lost =
        log.uncommitted().stream()
            .filter(record -> !anotherLeads || record.epoch() < status.epoch())
            .toList();
    follower = null;
    status.role(role);
    effects.accept(new Effect.Withdrawn(lost));
  }

  private void onDamaged(Consumer<Effect> effects) {
    if (leader != null) {
      becomeFollower(status.epoch(), effects);
    }
    withdraw(Role.DAMAGED, effects);
  }

  private void onDiskFailed(String reason, Consumer<Effect> effects) {
    if (leader != null) {
      leader.end(WriteResult.UnknownReason.STOPPED, WriteResult.Refusal.NOT_SERVING, effects);
      leader = null;
    }
    follower = null;
    status.role(Role.HALTED);
    effects.accept(new Effect.Halt(reason));
  }
}
