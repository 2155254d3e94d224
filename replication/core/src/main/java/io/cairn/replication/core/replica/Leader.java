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
 * The leader role of a replica, for one epoch. Decides what is committed, and which followers may
 * join. The rest is the work of its parts: {@link LeaderWrites}, {@link LeaderReads}, {@link
 * Followers}, {@link InSyncReplicas}, {@link IncomingOffer}, {@link KeyHandoff}, {@link
 * IncomingCopy} and {@link CutPause}. Checks invariant I3 of docs/internals/replica-protocol.md.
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
   * Holds no shards once it is applied, to save memory: each leader of a node may keep a different
   * version.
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
    maybePropose(effects);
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
    maybePropose(effects);
    advance(effects);
    maybeReshape(false, effects);
  }

  /**
   * Pauses writes while the shard is about to be split or merged. Proposes the split or merge once
   * nothing is in flight.
   */
  private void maybeReshape(boolean isTick, Consumer<Effect> effects) {
    ShardMetadata agreed = isr.agreed();
    keyHandoff.onTick(agreed, isTick, effects);
    pause(effects);
    MetadataChange next = keyHandoff.nextOrNull(agreed, isAtRest());
    if (next != null) {
      pause(effects); // before anybody else can hear of the change
      effects.accept(new Effect.ProposeKeys(next));
    }
  }

  /**
   * Pauses or resumes writes. Once a merge is proposed it stops reads too, because the keys may get
   * new values in the other shard.
   */
  private void pause(Consumer<Effect> effects) {
    writes.pause(isPausing(), keyHandoff.isSealed() || cut.isSealed(), effects);
    reads.seal(keyHandoff.isSealed() && isr.agreed().keys().mergePlan() != null);
  }

  void onMoving(Consumer<Effect> effects) {
    cut.pauseWithoutCut();
    pause(effects);
  }

  private boolean isPausing() {
    return keyHandoff.isPausing() || cut.isPausing();
  }

  private boolean isAtRest() {
    return status.role() == Role.LEADER
        && !cut.isPausing()
        && writes.isAtRest()
        && status.highWatermark() == status.logEndOffset()
        && log.transactions.areNone()
        && !waiting.hasWrites()
        && !incomingOffer.isUnderWay();
  }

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
  private void maybePropose(Consumer<Effect> effects) {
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
  private void advance(Consumer<Effect> effects) {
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
    advance(effects);
    completeEventualWrites(effects);
  }

  private void completeEventualWrites(Consumer<Effect> effects) {
    if (writes.mayConfirm()) {
      waiting.completeEventualWrites(status.durableEndOffset(), effects);
    }
  }

  private void maybeConfirm(Consumer<Effect> effects) {
    if (!writes.mayConfirm() && earlierLeasesHaveExpired()) {
      writes.onEarlierLeasesExpired();
      advance(effects);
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
      pause(effects);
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
          pause(effects);
        }
        case RESUME -> {
          ReadBarrier proof = cut.onResumeOrNull(barrier, effects);
          if (proof != null) {
            reads.add(proof, effects);
          }
          pause(effects);
        }
      }
    }
    reads.maybeBeginRound(effects);
  }

  // Followers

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
      answer(from, join, 0, true, effects);
      return;
    }
    answer(from, join, commonEnd, false, effects);
    follower.onJoin(from, join, commonEnd);
    context.promises().release(from);
    maybeConfirm(effects);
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

  private void answer(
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
   * then continues without the records that only the follower has, whatever that knows of them.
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
      answer(from, join, commonEndOffset, false, effects);
    }
  }

  void onAck(ProcessId from, PeerMessage.Ack ack, Consumer<Effect> effects) {
    if (followers.onAck(from, ack, effects)) {
      reads.onAck();
      advance(effects);
      if (keyHandoff.isPausing()) {
        maybeReshape(false, effects); // writes are paused, so do not wait for the next tick
      }
    }
  }

  void onConnectionLost(ProcessId peer, Consumer<Effect> effects) {
    if (followers.onConnectionLost(peer)) {
      maybePropose(effects);
      advance(effects);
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
    maybeConfirm(effects);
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
    maybePropose(effects);
    advance(effects);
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
