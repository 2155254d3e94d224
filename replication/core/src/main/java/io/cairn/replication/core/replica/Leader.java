package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.FormerShards;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.PendingMembership;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;

/**
 * The leader role of a replica, for one epoch. {@link Replica} creates it when the metadata names
 * this node as the leader, and passes it the inputs. This class decides what is committed, and
 * which followers may join. Checks invariant I3 of docs/internals/replica-protocol.md.
 *
 * <p>Its parts do the rest. {@link LeaderWrites} orders the writes, and {@link LeaderReads} makes
 * reads linearizable. {@link Followers} replicates the log, and {@link InSyncReplicas} proposes
 * changes of the in-sync replicas (ISR). {@link IncomingOffer} redoes writes that a failover has
 * truncated from a replica's log. {@link KeyHandoff} gives keys away in a split or merge, and
 * {@link IncomingCopy} receives the keys of a merge. {@link CutPause} pauses writes for a
 * <i>cut</i>, a consistent point across shards.
 */
final class Leader {
  private final ReplicaContext context;
  private final ReplicaStatus status;
  private final LogState log;
  private final Followers followers;
  private final InSyncReplicas isr;
  private final WaitingRequests waiting;
  private final LeaderReads reads;
  private final IncomingOffer incomingOffer;
  private final LeaderWrites writes;
  private final KeyHandoff keyHandoff;
  private final IncomingCopy incomingCopy;
  private final CutPause cut;

  /** The log end when the epoch began. */
  private final long epochStartOffset;

  /**
   * The newest cluster metadata. {@link #applyMetadata} drops its shards to save memory, because
   * each leader of a node may keep a different version.
   */
  private ClusterMetadata metadata;

  Leader(ReplicaContext context, ClusterMetadata metadata, ShardMetadata agreed) {
    this.context = context;
    this.metadata = metadata;
    status = context.status();
    log = context.log();
    epochStartOffset = status.logEndOffset();
    followers = new Followers(context);
    isr = new InSyncReplicas(context, followers, agreed, epochStartOffset, metadata.patience());
    waiting = new WaitingRequests(status);
    reads = new LeaderReads(context, isr, followers, waiting);
    MergedKeys mergedKeys = new MergedKeys(context, metadata, agreed);
    incomingOffer = new IncomingOffer(context, mergedKeys);
    writes =
        new LeaderWrites(context, metadata, agreed, followers, waiting, incomingOffer, mergedKeys);
    keyHandoff = new KeyHandoff(context);
    incomingCopy = new IncomingCopy(context, writes);
    cut = new CutPause(context, keyHandoff, metadata.keysOf(agreed).ranges().get(0));
    for (IsrMember member : agreed.isr()) {
      if (member.nodeId() != context.self().nodeId()) {
        followers.progress(member.nodeId());
      }
    }
  }

  /** Appends the first record of the epoch. All that earlier leaders have committed is below it. */
  void open(long nowMillis, Consumer<Effect> effects) {
    status.role(Role.OPENING_EPOCH);
    writes.openEpoch(nowMillis, effects);
    if (earlierLeasesHaveExpired()) {
      writes.onEarlierLeasesExpired();
    }
    applyMetadata();
    maybeProposeIsr(effects);
  }

  // What the cluster agrees on

  /**
   * @param shard in this leader's epoch
   */
  void onMetadata(ClusterMetadata newer, ShardMetadata shard, Consumer<Effect> effects) {
    Invariant.check(
        shard.leader() == context.self().nodeId(),
        "I3: an epoch has one leader; agreed leader, this node",
        shard.leader(),
        context.self().nodeId());
    metadata = newer;
    isr.onMetadata(shard);
    followers.onMetadata(shard);
    applyMetadata();
    maybeProposeIsr(effects);
    advanceCommit(effects);
    maybeReshape(false, effects);
  }

  /**
   * Pauses writes while the shard is about to be split or merged. Proposes the split or merge once
   * nothing is in flight.
   */
  private void maybeReshape(boolean isTick, Consumer<Effect> effects) {
    ShardMetadata agreed = isr.agreed();
    keyHandoff.onTick(agreed, isTick, effects);
    updatePause(effects);
    MetadataChange next = keyHandoff.nextOrNull(agreed, isAtRest());
    if (next != null) {
      updatePause(effects); // before anybody else can hear of the change
      effects.accept(new Effect.ProposeKeys(next));
    }
  }

  /**
   * Pauses or resumes writes. Once a merge is proposed it stops reads too, because the keys may get
   * new values in the other shard.
   */
  private void updatePause(Consumer<Effect> effects) {
    writes.pause(isPausing(), keyHandoff.isSealed() || cut.isSealed(), effects);
    reads.seal(keyHandoff.isSealed() && isr.agreed().keys().mergePlan() != null);
  }

  /** Pauses new writes for a moment, because the leadership is about to be moved. */
  void onMoving(Consumer<Effect> effects) {
    cut.pauseWithoutCut();
    updatePause(effects);
  }

  private boolean isPausing() {
    return keyHandoff.isPausing() || cut.isPausing();
  }

  /** True if no write, transaction or offer is in flight, so the shard can be split or merged. */
  private boolean isAtRest() {
    return status.role() == Role.LEADER
        && !cut.isPausing()
        && writes.isAtRest()
        && status.highWatermark() == status.logEndOffset()
        && log.transactions.areNone()
        && !waiting.hasWrites()
        && !incomingOffer.isUnderWay();
  }

  /** Passes the new metadata on to the parts, and keeps only what is needed later. */
  private void applyMetadata() {
    ShardMetadata shard = isr.agreed();
    int needed = metadata.minInsyncReplicas(shard.replicas().size());
    status.lacksInSync = metadata.nodesInSync(shard).size() < needed;
    waiting.onIsr(shard.isr().size() < needed);
    keyHandoff.onMetadata(metadata, shard);
    writes.onFeatureLevel(metadata.level());
    reads.onLease(metadata.readLease());
    reads.onMaximalIsr();
    metadata =
        new ClusterMetadata(
            metadata.version(),
            metadata.level(),
            metadata.settings(),
            metadata.nodes(),
            Collections.emptySortedMap(),
            metadata.forgotten(),
            FormerShards.NONE);
  }

  /**
   * Proposes a change of the in-sync replicas if one is due. Admits no replica until {@link
   * LeaderWrites#mayConfirm} is true: the newcomer could lead next, and would not wait for an
   * earlier leader's read lease to expire ({@link LeasePromises}).
   */
  private void maybeProposeIsr(Consumer<Effect> effects) {
    IsrChange.AlterIsr change = isr.nextProposalOrNull(metadata, writes.mayConfirm(), isAwaited());
    if (change != null) {
      reads.onMaximalIsr(); // before anybody else can hear of the change
      effects.accept(new Effect.ProposeIsr(change));
    }
  }

  /**
   * True if a client waits for the followers. Nobody waits for expiries, or for the epoch's first
   * record, unless it brings the keys of a merge.
   */
  private boolean isAwaited() {
    boolean bringsKeys = status.readRefusalOrNull(Consistency.STRONG) != null;
    return waiting.reads() > 0 || writes.areAwaited() || bringsKeys;
  }

  // Commit

  /**
   * Raises the high watermark as far as the {@linkplain InSyncReplicas#maximal maximal ISR} has
   * acknowledged, and answers the requests that waited for the commit.
   */
  private void advanceCommit(Consumer<Effect> effects) {
    if (!writes.mayConfirm()) {
      return;
    }
    long highWatermark = Math.min(status.durableEndOffset(), isr.ackedOffset());
    if (highWatermark > status.highWatermark()) {
      log.raiseHighWatermark(highWatermark, effects);
      waiting.completeCommittedReads(highWatermark, effects);
      waiting.completeStrongWrites(writes.confirmableEndOffset(), effects);
    }
    reads.maybeConfirm(effects);
    incomingOffer.maybeAnswer(effects);
    incomingCopy.maybeAnswer(effects);
  }

  void onLogDurable(Consumer<Effect> effects) {
    writes.maybeAppend(effects);
    advanceCommit(effects);
    completeEventualWrites(effects);
  }

  private void completeEventualWrites(Consumer<Effect> effects) {
    if (writes.mayConfirm()) {
      waiting.completeEventualWrites(status.durableEndOffset(), effects);
    }
  }

  /**
   * Begins to commit and to acknowledge writes, once no earlier leader's read lease can be valid.
   */
  private void maybeEndLeaseWait(Consumer<Effect> effects) {
    if (!writes.mayConfirm() && earlierLeasesHaveExpired()) {
      writes.onEarlierLeasesExpired();
      advanceCommit(effects);
      completeEventualWrites(effects);
    }
  }

  private boolean earlierLeasesHaveExpired() {
    return context.promises().areOver(metadata.readLease().waitNanos());
  }

  /**
   * True if a request, or the opening of the epoch, waits for committed records to reach the store.
   */
  boolean waitsForStore() {
    return status.role() == Role.OPENING_EPOCH || waiting.waitForStore();
  }

  boolean hasBlockedWrites() {
    return writes.areBlocked();
  }

  long heapBytes() {
    return writes.heapBytes();
  }

  void shrink() {
    waiting.shrink();
  }

  void onApplied(Consumer<Effect> effects) {
    if (status.role() == Role.OPENING_EPOCH && status.appliedOffset() > epochStartOffset) {
      context.clock().trustGuess();
      status.role(Role.LEADER);
      reads.onMaximalIsr();
    }
    waiting.completeStrongWrites(writes.confirmableEndOffset(), effects);
    waiting.completeAppliedReads(status.appliedOffset(), effects);
  }

  // Writes and reads

  void onPropose(Input.Propose propose, LogSpace space, Consumer<Effect> effects) {
    writes.onTime(propose, space);
    maybeRelease(effects); // requests that waited for a locked key go first
    writes.onPropose(propose, effects);
    maybeRelease(effects);
    if (cut.maybeAnswer(effects)) {
      updatePause(effects);
    }
  }

  /** Resumes the requests whose keys were locked by a transaction. */
  private void maybeRelease(Consumer<Effect> effects) {
    if (log.transactions.takeReleased()) {
      writes.onReleased(effects);
      reads.onReleased(effects);
    }
  }

  void onRead(List<ReadBarrier> barriers, Consumer<Effect> effects) {
    for (ReadBarrier barrier : barriers) {
      switch (barrier.kind()) {
        case COMMITTED, APPLIED -> reads.add(barrier, effects);
        case PAUSE -> {
          cut.onPause(barrier, effects);
          updatePause(effects);
        }
        case RESUME -> {
          ReadBarrier proof = cut.onResumeOrNull(barrier, effects);
          if (proof != null) {
            reads.add(proof, effects);
          }
          updatePause(effects);
        }
      }
    }
    reads.maybeBeginRound(effects);
  }

  // Followers

  /**
   * Handles a follower's request to join this epoch. Tells the follower up to where its log matches
   * this one, or that it needs a snapshot, and begins to replicate to it.
   */
  void onJoin(ProcessId from, PeerMessage.Join join, Consumer<Effect> effects) {
    // Acknowledgements of a replaced process must not count: its records are not on the disk of the
    // new process, which may be elected.
    if (!isr.agreed().involves(from.nodeId())
        || !metadata.isRegistered(from)
        || isAddedAfter(from, join)) {
      return; // one of the two does not know the newest metadata yet; the follower asks again
    }
    if (followers.hasReplaced(from, join.reopened())) {
      return;
    }
    long commonEnd =
        EpochHistory.commonEndOffset(
            log.epochHistory(), status.logEndOffset(), join.history(), join.logEndOffset());
    // Operations below the log start are in the store, which keeps no epochs to compare.
    boolean isMissing = join.highWatermark() > Math.max(commonEnd, log.logStartOffset());
    if (isMissing && !isForcedAfter(join)) {
      onCommittedMissing(from, join, commonEnd, effects);
      return;
    }
    status.notMissing(from.nodeId());
    context.clock().onFollowerTime(join.clockMillis());
    FollowerProgress follower = followers.progress(from.nodeId());
    if (commonEnd < status.highWatermark() && isInSync(from)) {
      follower.onCommittedLost(commonEnd, status.highWatermark());
    }
    if (commonEnd < log.logStartOffset()) {
      follower.onSnapshotNeeded();
      answerJoin(from, join, 0, true, effects);
      return;
    }
    answerJoin(from, join, commonEnd, false, effects);
    follower.onJoin(from, join, commonEnd);
    context.promises().release(from);
    maybeEndLeaseWait(effects);
    followers.serve(follower, effects);
  }

  /**
   * True if the follower does not know yet that it was added to the shard. It may have held the
   * shard before, and be about to delete its old copy.
   */
  private boolean isAddedAfter(ProcessId from, PeerMessage.Join join) {
    PendingMembership pending = isr.agreed().pending();
    return pending != null
        && pending.adding() == from.nodeId()
        && join.metadataVersion() < pending.sinceVersion();
  }

  private void answerJoin(
      ProcessId from,
      PeerMessage.Join join,
      long commonEndOffset,
      boolean snapshotNeeded,
      Consumer<Effect> effects) {
    effects.accept(
        new Effect.Send(
            from,
            new PeerMessage.JoinAnswer(
                status.epoch(), join.number(), commonEndOffset, snapshotNeeded)));
  }

  private boolean isInSync(ProcessId process) {
    return isr.agreed().isr().contains(process.member());
  }

  /**
   * True if an operator has forced a leader after the last epoch in the follower's log. The shard
   * then continues without the records that only the follower has, even if they were committed.
   */
  private boolean isForcedAfter(PeerMessage.Join join) {
    List<EpochStart> history = join.history();
    long lastEpoch = history.isEmpty() ? 0 : history.getLast().epoch();
    return isr.agreed().forcedEpoch() > lastEpoch;
  }

  /**
   * The follower has committed operations that this leader lacks. A leader has all that was
   * committed, so one of the two disks has reverted to an older state. If the follower is in sync,
   * it is believed and this leader resigns. Otherwise the shard has moved on without those
   * operations, and the answer tells the follower that it has {@linkplain Divergence diverged}.
   */
  private void onCommittedMissing(
      ProcessId from, PeerMessage.Join join, long commonEndOffset, Consumer<Effect> effects) {
    status.missing = new ReplicaStatus.Missing(from.nodeId(), join.highWatermark());
    if (isInSync(from)) {
      effects.accept(
          new Effect.Resign(
              new IsrChange.Resign(context.shard(), context.self().nodeId(), status.epoch())));
    } else if (metadata.level() >= FeatureLevel.DIVERGED_FOLLOWER) {
      answerJoin(from, join, commonEndOffset, false, effects);
    }
  }

  void onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {
    if (followers.onAck(from, ack, effects)) {
      reads.onAck();
      advanceCommit(effects);
      if (keyHandoff.isPausing()) {
        maybeReshape(false, effects); // writes are paused, so do not wait for the next tick
      }
    }
  }

  void onConnectionLost(ProcessId peer, Consumer<Effect> effects) {
    if (followers.onConnectionLost(peer)) {
      maybeProposeIsr(effects);
      advanceCommit(effects);
    }
  }

  /**
   * @param from another replica, or this replica if it offers writes that were cut off while it was
   *     a follower
   */
  void onOffer(ProcessId from, PeerMessage.Offer offer, Consumer<Effect> effects) {
    if (status.role() == Role.LEADER && !isPausing()) {
      incomingOffer.maybeTake(from, offer, writes.gathered(), effects);
    }
  }

  void onLogRead(Input.LogRead read, Consumer<Effect> effects) {
    if (!read.to().equals(context.self())) {
      followers.onLogRead(read, effects);
    } else if (log.holds(read.records())) {
      incomingOffer.onLogRead(read, effects);
    }
  }

  /** Returns the lowest offset that a follower may still need from the log. */
  long neededOffset() {
    return followers.neededOffset();
  }

  // Merges

  void onKeysRead(Input.KeysRead keys, Consumer<Effect> effects) {
    keyHandoff.onKeysRead(keys, effects);
  }

  void onSlice(ProcessId from, PeerMessage.Slice slice) {
    incomingCopy.onSlice(from, slice);
  }

  void onSliceAck(PeerMessage.SliceAck ack, Consumer<Effect> effects) {
    keyHandoff.onSliceAck(ack, effects);
  }

  // Time

  void onTick(long nowNanos, LogSpace space, Consumer<Effect> effects) {
    ShardClock clock = context.clock();
    if (!clock.isGuess()) {
      status.due =
          new ReplicaStatus.Due(status.epoch(), clock.atTick(), log.retryWindow.endOffset());
    }
    isr.onTick();
    boolean roundBegins =
        followers.maybeBeginRound(isr.maximal(), metadata.readLease().nanos() > 0, effects);
    reads.onTick(nowNanos, roundBegins);
    maybeEndLeaseWait(effects);
    PeerMessage.Offer own = context.cutOff().nextOfferOrNull(status.epoch());
    if (own != null) {
      onOffer(context.self(), own, effects);
    }
    writes.onTick(nowNanos, effects);
    maybeRelease(effects);
    cut.onTick(effects);
    cut.maybeAnswer(effects);
    if (!cut.isPausing()) {
      incomingOffer.maybePlace(writes, space, effects);
    }
    if (!isPausing()) {
      incomingCopy.onTick(effects);
    }
    followers.onTick(effects);
    maybeProposeIsr(effects);
    advanceCommit(effects);
    maybeReshape(true, effects);
  }

  // The end

  /** Answers all waiting requests. Called when another replica leads, or this one has failed. */
  void end(
      WriteResult.UnknownReason unknown, WriteResult.Refusal refusal, Consumer<Effect> effects) {
    status.leadsAlone = false;
    status.noLease();
    status.lacksInSync = false;
    status.followers = List.of();
    status.missing = null;
    status.due = null;
    waiting.stop(unknown, refusal, effects);
    writes.end(refusal, effects);
    reads.end(refusal, effects);
    cut.end(refusal, effects);
    log.retryWindow.cut(status.logEndOffset());
    log.transactions.cut(status.logEndOffset());
  }
}
