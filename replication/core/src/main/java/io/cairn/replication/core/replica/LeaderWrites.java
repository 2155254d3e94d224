package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Orders the writes of a {@link Leader}. For each proposed write it recognises a retry, evaluates
 * the conditions, and then refuses, blocks or accepts the write. Checks invariant I8 of
 * docs/internals/replica-protocol.md.
 *
 * <p>An accepted write gets its offset at once, and waits for its answer in {@link
 * WaitingRequests}. While the log is busy, the accepted operations are <i>gathered</i> in a batch,
 * which then becomes a record. A <i>blocked</i> write has no offset yet: it waits for a locked key,
 * or for the end of a pause.
 *
 * <p>The {@code RetryWindow} has the write ids of the most recent operations, and so recognises
 * retries. Each write also carries a <i>seen offset</i>, a high watermark that its client knew
 * before the first attempt, so all attempts lie at or after it. If the window reaches back to that
 * offset and lacks the id, the write is new. If it does not reach back that far, the outcome of a
 * retry is unknown.
 *
 * <p>A write with conditions has a <i>guard</i> ({@link WriteGuard}). Its {@code look()} is the
 * state of the keys as the node has read it, and its {@code judge()} decides from their newest
 * state what to write.
 *
 * <p>Holds at all times: log end + gathered operations = end of the {@code RetryWindow}.
 */
final class LeaderWrites {
  private final ReplicaOptions options;
  private final NodeBudget.Account account;
  private final ReplicaStatus status;
  private final LogState log;
  private final ShardClock clock;
  private final Followers followers;
  private final WaitingRequests waiting;
  private final IncomingOffer incomingOffer;
  private final MergedKeys mergedKeys;
  private final OperationBatch gathered = new OperationBatch();
  private final BlockedWrites blocked = new BlockedWrites();
  private final OpenTransactions transactions;

  /** The keys of the shard. They stay the same in an epoch. */
  private final KeySelection keys;

  private final boolean hasEveryKey;

  /**
   * True if the cluster has ever had several shards. Each epoch's first record then states this
   * shard's key range.
   */
  private final boolean namesKeys;

  /**
   * True once the cluster's feature level lets a transaction's first operation state which keys the
   * transaction has read ({@link Operation.Reads}).
   */
  private boolean logsReads;

  private LogSpace space = LogSpace.AVAILABLE;

  /** True while new writes must wait, except for operations that end a transaction. */
  private boolean paused;

  /** True while all writes must wait, without that exception. */
  private boolean sealed;

  private boolean mayConfirm;

  /** The wall clock time that new records get as their timestamp. */
  private long nowMillis;

  /**
   * The offset after the last accepted operation that somebody may wait for. That is any operation
   * but those by which the leader expires keys.
   */
  private long awaitedEndOffset;

  /** Now, on the shard's clock. */
  private long clockMillis;

  LeaderWrites(
      ReplicaContext context,
      ClusterMetadata metadata,
      ShardMetadata agreed,
      Followers followers,
      WaitingRequests waiting,
      IncomingOffer incomingOffer,
      MergedKeys mergedKeys) {
    keys = metadata.keysOf(agreed);
    hasEveryKey = keys.containsAll(KeySelection.ALL);
    namesKeys = metadata.nextNumber() > 1;
    options = context.options();
    account = context.account();
    status = context.status();
    log = context.log();
    clock = context.clock();
    transactions = log.transactions;
    this.followers = followers;
    this.waiting = waiting;
    this.incomingOffer = incomingOffer;
    this.mergedKeys = mergedKeys;
  }

  void onFeatureLevel(int level) {
    logsReads = level >= FeatureLevel.DOUBTFUL_WRITES;
  }

  void openEpoch(long openedMillis, Consumer<Effect> effects) {
    nowMillis = openedMillis;
    List<byte[]> operations = new ArrayList<>();
    operations.add(Operation.epochStart(clock.atTick()));
    if (namesKeys) {
      KeySelection.Range range = keys.ranges().get(0);
      operations.add(Operation.keepRange(range.start(), range.end()));
    }
    operations.forEach(operation -> log.retryWindow.add(Operation.NO_CLIENT, 0));
    append(
        LogRecord.of(
            LogRecord.Type.EPOCH_START,
            status.epoch(),
            status.logEndOffset(),
            log.lastRecordCrc(),
            nowMillis,
            operations),
        effects);
  }

  /**
   * Sets the current time and the state of the log's disk space. Call it before {@link #onPropose},
   * and before anything else is accepted.
   */
  void onTime(Input.Propose propose, LogSpace spaceNow) {
    nowMillis = propose.nowMillis();
    clockMillis = clock.at(propose.nowNanos());
    space = spaceNow;
  }

  void onPropose(Input.Propose propose, Consumer<Effect> effects) {
    List<Proposal> proposals = propose.proposals();
    boolean storeLags = storeLags();
    for (int i = 0; i < proposals.size(); i++) {
      Proposal proposal = proposals.get(i);
      long blockedBytes = blocked.memoryBytes();
      int accepted = gathered.count();
      propose(proposal, blocked.untilTick(), effects);
      // Report why the write has to wait: it was blocked, or it was accepted but will be confirmed
      // only when the lagging store has applied it.
      if (blocked.memoryBytes() > blockedBytes) {
        status
            .delays()
            .onDelayed(proposal, isBlocked(proposal) ? WriteDelay.LOCK : WriteDelay.PAUSE);
      } else if (storeLags
          && gathered.count() > accepted
          && proposal.consistency() == Consistency.STRONG) {
        status.delays().onDelayed(proposal, WriteDelay.STORE);
      }
    }
    maybeAppend(effects);
  }

  /**
   * @param untilTick the tick until which the write may wait for a locked key
   */
  private void propose(Proposal proposal, int untilTick, Consumer<Effect> effects) {
    Invariant.check(
        LogRecord.HEADER_BYTES + proposal.recordBytes() <= options.maxRecordBytes()
            || Operation.isSystemDelete(proposal.operation()), // another leader has prepared it
        "a write fits a record; its bytes, the record's",
        proposal.recordBytes(),
        options.maxRecordBytes());
    if (isOutside(proposal)) {
      refuse(proposal, WriteResult.Refusal.MOVED, effects);
      return;
    }
    boolean hasWriteId = proposal.clientId() != Operation.NO_CLIENT;
    if (hasWriteId) {
      long offset = log.retryWindow.find(proposal.clientId(), proposal.sequence());
      if (offset >= 0) {
        onRetry(proposal, offset, effects);
        return;
      }
      if (proposal.guard() != null) {
        long notMet = log.retryWindow.findNotMet(proposal.clientId(), proposal.sequence());
        if (notMet >= 0) {
          onNotMet(proposal, notMet, effects);
          return;
        }
      }
      long seen = proposal.seenOffset();
      if (!proposal.firstAttempt()
          && (seen < log.retryWindow.startOffset() || mergedKeys.lackedAnyOf(proposal, seen))) {
        effects.accept(
            new Effect.CompleteWrite(
                proposal, new WriteResult.Unknown(WriteResult.UnknownReason.OUTSIDE_RETRY_WINDOW)));
        return;
      }
    }
    WriteResult.Refusal refusal = refusalOrNull(proposal, hasWriteId);
    if (refusal != null) {
      refuse(proposal, refusal, effects);
    } else if (isBlocked(proposal) || mustPause(proposal)) {
      // A transaction that has locked keys in other shards never waits, or two could deadlock.
      if (proposal.guard() != null && proposal.guard().holdsLocks()) {
        refuse(proposal, whyItWaits(proposal), effects);
      } else {
        blocked.add(new BlockedWrites.Blocked(proposal, untilTick));
      }
    } else if (proposal.guard() != null) {
      evaluateGuard(proposal, proposal.guard(), effects);
    } else {
      long offset = accept(proposal.operation(), proposal.clientId(), proposal.sequence());
      waiting.addWrite(offset, proposal);
    }
  }

  /** True if a key of the write belongs to another shard, because this shard was split. */
  private boolean isOutside(Proposal proposal) {
    if (hasEveryKey) {
      return false;
    }
    if (proposal.guard() == null) {
      return !OpenTransactions.isWithin(proposal.operation(), keys);
    }
    KeyLookup lookup = proposal.guard().look();
    for (int i = 0; i < lookup.count(); i++) {
      if (!keys.contains(lookup.key(i))) {
        return true;
      }
    }
    KeySelection ranges = lookup.rangesOrNull();
    return (ranges != null && !keys.containsAll(ranges))
        || !proposal.operations().stream()
            .allMatch(operation -> OpenTransactions.isWithin(operation, keys));
  }

  /**
   * True if the write has to wait, because of a {@link CutPause} or because the shard is about to
   * give keys away. The operation that ends a prepared transaction (a system delete) still passes
   * until the leader is {@link #sealed}, because a cut, a split and a merge all wait for the
   * prepared transactions to end.
   */
  private boolean mustPause(Proposal proposal) {
    return sealed || (paused && !Operation.isSystemDelete(proposal.operation()));
  }

  private WriteResult.Refusal whyItWaits(Proposal proposal) {
    return mustPause(proposal) && !isBlocked(proposal)
        ? WriteResult.Refusal.PAUSED
        : WriteResult.Refusal.LOCKED;
  }

  /**
   * Pauses new writes, or resumes the paused ones.
   *
   * @param seal true if nothing may be accepted, not even an operation that ends a transaction
   */
  void pause(boolean wanted, boolean seal, Consumer<Effect> effects) {
    boolean goesOn = (paused && !wanted) || (sealed && !seal);
    if (seal) {
      gathered.endRecordAt(nextOffset()); // so the store can be read exactly at the bound of a cut
    }
    paused = wanted;
    sealed = seal;
    if (goesOn) {
      onReleased(effects);
    }
  }

  /** True if a write of this epoch is not committed yet, other than one that expires keys. */
  boolean areAwaited() {
    return awaitedEndOffset > status.highWatermark();
  }

  boolean areBlocked() {
    return blocked.memoryBytes() > 0;
  }

  /** True if no accepted write is on its way into the log. */
  boolean isAtRest() {
    return gathered.count() == 0;
  }

  /** True if a transaction over several shards has locked a key of the write. */
  private boolean isBlocked(Proposal proposal) {
    if (transactions.lockNothing() || Operation.isSystemDelete(proposal.operation())) {
      return false;
    }
    if (proposal.operations().stream().anyMatch(transactions::block)) {
      return true;
    }
    KeyLookup lookup = proposal.guard() == null ? null : proposal.guard().look();
    for (int i = 0; lookup != null && i < lookup.count(); i++) {
      if (transactions.mayWrite(lookup.key(i))) {
        return true;
      }
    }
    KeySelection ranges = lookup == null ? null : lookup.rangesOrNull();
    return ranges != null && !transactions.writersOf(ranges).isEmpty();
  }

  /** Retries the blocked writes, after keys were released or a pause has ended. */
  void onReleased(Consumer<Effect> effects) {
    for (BlockedWrites.Blocked each : blocked.takeAll()) {
      long blockedBytes = blocked.memoryBytes();
      propose(each.proposal(), each.untilTick(), effects);
      if (blocked.memoryBytes() == blockedBytes) {
        status.delays().onResumed(each.proposal());
      }
    }
    maybeAppend(effects);
  }

  void onTick(long nowNanos, Consumer<Effect> effects) {
    clockMillis = clock.at(nowNanos);
    blocked.onTick(late -> refuse(late, whyItWaits(late), effects));
  }

  /** Refuses the writes that have no offset yet. */
  void end(WriteResult.Refusal refusal, Consumer<Effect> effects) {
    blocked.takeAll().forEach(each -> refuse(each.proposal(), refusal, effects));
  }

  private long accept(byte[] operation, long clientId, long sequence) {
    incomingOffer.onAccepted(operation);
    return assignOffset(operation, clientId, sequence);
  }

  /**
   * Lets the {@link WriteGuard} decide what to write. If there is nothing to write, the proposal
   * gets its result here.
   */
  private void evaluateGuard(Proposal proposal, WriteGuard guard, Consumer<Effect> effects) {
    KeyLookup lookup = guard.look();
    // The lookup cannot be brought up to date if it is from another epoch, or if operations after
    // its end have already left the pending tail.
    if (lookup.epoch() != status.epoch()
        || log.pendingTail.storedEndOffset() > lookup.endOffset()) {
      effects.accept(new Effect.CompleteWrite(proposal, new WriteResult.LookAgain()));
      return;
    }
    long decidedAt = bringUpToDate(lookup);
    if (!guard.judge().hasRoomFor(lookup)) {
      effects.accept(new Effect.CompleteWrite(proposal, new WriteResult.LookAgain()));
      return;
    }
    List<byte[]> operations = guard.judge().operationsOrNull(lookup);
    if (operations == null) {
      boolean onlyAttempt = proposal.clientId() == Operation.NO_CLIENT || proposal.firstAttempt();
      onNotMet(proposal, onlyAttempt ? decidedAt : excludeEarlierAttempts(proposal), effects);
      return;
    }
    Invariant.check(
        WriteGuard.bytes(operations) <= proposal.recordBytes(),
        "a guard returns no larger operations than it was proposed with");
    Operation.join(operations);
    if (logsReads && !operations.isEmpty()) {
      guard.reads(operations).mark(operations.getFirst());
    }
    long offset = nextOffset();
    for (byte[] operation : operations) {
      accept(operation, Operation.clientId(operation), Operation.sequence(operation));
    }
    waiting.addWrite(offset, proposal);
  }

  /**
   * Updates the {@link KeyLookup} with the newest state of each key. The gathered operations take
   * precedence, then the pending tail, then the state that the lookup found. An expired key is
   * deleted first.
   *
   * @return the offset of the newest operation that the state depends on
   */
  private long bringUpToDate(KeyLookup lookup) {
    long newestOffset = ReadBarrier.NOTHING_PENDING;
    for (int i = 0; i < lookup.count(); i++) {
      Key key = lookup.key(i);
      PendingTail.Entry pending = gathered.newestOrNull(key, status.logEndOffset(), nowMillis);
      if (pending == null) {
        pending = log.pendingTail.newestOrNull(key);
      }
      PendingTail.Entry newest = pending == null ? lookup.found(i) : pending;
      if (pending != null) {
        newestOffset = Math.max(newestOffset, pending.offset());
      }
      if (newest != null && newest.isDue(clock.atTick()) && !transactions.lock(key)) {
        newestOffset = accept(Operation.expire(key), Operation.NO_CLIENT, 0);
        newest = null;
      }
      lookup.inStore(i, newest == null || newest.deleted() ? null : newest);
    }
    KeySelection ranges = lookup.rangesOrNull();
    if (ranges != null) {
      if (gathered.haveChanged(ranges) || log.pendingTail.hasChanged(ranges, lookup.endOffset())) {
        lookup.onRangeChanged();
      }
      newestOffset = nextOffset() - 1;
    }
    return newestOffset;
  }

  /** Answers that the write's condition is not met, as of the operation at this offset. */
  private void onNotMet(Proposal proposal, long offset, Consumer<Effect> effects) {
    effects.accept(
        new Effect.CompleteWrite(proposal, new WriteResult.NotMet(status.epoch(), offset)));
  }

  /**
   * Logs a no-op with the write's id, so that no attempt of the write is ever applied. An earlier
   * attempt may still be on its way, and would find its condition met if the key changes meanwhile.
   *
   * @return the offset of the no-op; the answer is final once that is committed
   */
  private long excludeEarlierAttempts(Proposal proposal) {
    long offset = nextOffset();
    log.retryWindow.addNotMet(proposal.clientId(), proposal.sequence());
    gathered.add(Operation.noOp(proposal.clientId(), proposal.sequence()));
    return offset;
  }

  /**
   * Returns the reason to refuse a write, or null to accept it. Only for a write that is known not
   * to be a duplicate.
   */
  private WriteResult.@Nullable Refusal refusalOrNull(Proposal proposal, boolean hasWriteId) {
    if (Operation.isSystemDelete(proposal.operation())) { // admitted when it was prepared
      return space == LogSpace.EXHAUSTED ? WriteResult.Refusal.DISK_FULL : null;
    }
    if (proposal.guard() != null && !proposal.guard().writes()) {
      return hasMemoryFor(proposal) ? null : WriteResult.Refusal.OVERLOADED;
    }
    if (hasWriteId
        && (proposal.seenOffset() < log.retryWindow.startOffset()
            || proposal.seenOffset() > log.retryWindow.endOffset()
            || mergedKeys.lackedAnyOf(proposal, proposal.seenOffset()))) {
      return WriteResult.Refusal.SEEN_OFFSET_TOO_OLD;
    }
    if (proposal.consistency() == Consistency.STRONG && status.lacksInSync()) {
      return WriteResult.Refusal.NOT_ENOUGH_REPLICAS;
    }
    if (space == LogSpace.EXHAUSTED || (space == LogSpace.DELETES_ONLY && proposal.needsSpace())) {
      return WriteResult.Refusal.DISK_FULL;
    }
    int ranges = proposal.rangeDeletes();
    return (ranges > 0 && !mayDeleteRanges(ranges)) || !hasMemoryFor(proposal)
        ? WriteResult.Refusal.OVERLOADED
        : null;
  }

  /** If no range delete is pending, a transaction is accepted, however many it has. */
  private boolean mayDeleteRanges(int ranges) {
    int pending = log.pendingTail.deletedRanges().size() + gathered.rangeDeletes();
    return pending == 0 || pending + ranges <= options.maxPendingRanges();
  }

  /**
   * True if the write fits the {@link NodeBudget}. If this shard has no pending writes, a
   * transaction that has already locked keys in other shards may go up to the higher limit of
   * followers. Its own prepared parts in those shards may be what fills the node's budget, and they
   * stay until the transaction ends.
   */
  private boolean hasMemoryFor(Proposal proposal) {
    long ownBytes = heapBytes();
    WriteGuard guard = proposal.guard();
    return account.mayAccept(ownBytes, proposal.memoryBytes())
        || (ownBytes == 0 && guard != null && guard.holdsLocks() && account.mayFollow(0, false));
  }

  long heapBytes() {
    return log.pendingTail.heapBytes() + bytesBesideLog();
  }

  /** Returns the heap of the writes that are not in the log, such as gathered and blocked ones. */
  private long bytesBesideLog() {
    return gathered.memoryBytes()
        + waiting.retryBytes()
        + blocked.memoryBytes()
        + transactions.preparedBytes();
  }

  /**
   * Handles a retry whose first attempt has this offset. The retry gets the same answer, once that
   * offset can be confirmed.
   */
  private void onRetry(Proposal proposal, long offset, Consumer<Effect> effects) {
    boolean strong = proposal.consistency() == Consistency.STRONG;
    if (strong
        ? offset < confirmableEndOffset()
        : mayConfirm && offset < status.durableEndOffset()) {
      waiting.confirm(proposal, offset, true, effects);
    } else if (hasMemoryFor(proposal)) {
      waiting.addRetry(offset, proposal);
    } else {
      refuse(proposal, WriteResult.Refusal.OVERLOADED, effects);
    }
  }

  private static void refuse(
      Proposal proposal, WriteResult.Refusal refusal, Consumer<Effect> effects) {
    effects.accept(new Effect.CompleteWrite(proposal, new WriteResult.Refused(refusal)));
  }

  /**
   * False while an earlier leader's read lease may still be valid. Until then this leader commits
   * and confirms nothing. Once true, it stays true in this epoch.
   */
  boolean mayConfirm() {
    return mayConfirm;
  }

  void onEarlierLeasesExpired() {
    mayConfirm = true;
  }

  /**
   * Returns the offset below which STRONG writes are confirmed. Normally they need not be in the
   * store, because readers see them in the pending tail. But if the store has fallen far behind,
   * clients wait for it. They slow down, and are not refused later.
   */
  long confirmableEndOffset() {
    return storeLags() ? status.appliedOffset() : status.highWatermark();
  }

  private boolean storeLags() {
    return account.isTight(log.pendingTail.heapBytes());
  }

  /**
   * Gives the operation its offset and adds it to the gathered operations. It is not in a record
   * yet.
   */
  private long assignOffset(byte[] operation, long clientId, long sequence) {
    if (Operation.isExpiring(operation)) {
      setExpiry(operation);
    }
    long offset = nextOffset();
    if (!Operation.isOfExpiry(operation)) {
      awaitedEndOffset = offset + 1;
    }
    if (Operation.isSystem(operation)) {
      transactions.onOperation(offset, operation);
    }
    log.retryWindow.add(clientId, sequence);
    gathered.add(operation);
    return offset;
  }

  /**
   * Sets the final expiry time of a put. A negative expiry is a time to live, which becomes a time
   * on the shard's clock. It is rounded up, so that the key never expires early.
   *
   * <p>A positive expiry is a time already, as when an increment keeps the expiry time of the
   * previous value. If that time has passed, it is moved to just after the last tick, because the
   * {@link ExpirySweep} no longer looks for earlier deadlines ({@link ReplicaStatus.Due}).
   */
  private void setExpiry(byte[] operation) {
    long expiry = Operation.expiry(operation);
    Operation.setExpiry(
        operation, expiry < 0 ? clockMillis + 1 - expiry : Math.max(expiry, clock.atTick() + 1));
  }

  private long nextOffset() {
    long offset = log.retryWindow.endOffset();
    Invariant.check(
        offset == status.logEndOffset() + gathered.count(),
        "the retry window ends with the gathered operations; its end, log end",
        offset,
        status.logEndOffset());
    return offset;
  }

  /** Returns the operations that are accepted and not in the log yet. */
  List<byte[]> gathered() {
    return gathered.operations();
  }

  // Offered writes, for which no client waits: those that a failover has truncated from a replica's
  // log, and the keys that another shard copies here for a merge

  /** True if there is disk space and memory for this many bytes of such writes. */
  boolean canTakeOffered(long bytes, LogSpace spaceNow) {
    long used = log.unappliedBytes() + bytesBesideLog();
    return spaceNow == LogSpace.AVAILABLE
        && (used == 0 || used + bytes <= options.maxUnappliedBytes())
        && account.mayFollow(heapBytes(), false);
  }

  /**
   * Accepts an {@link OfferedWrite} under its old write id, so that a client's retry is recognised.
   *
   * @param offered is not modified, because this replica may have to offer it again
   * @return its offset
   */
  long acceptOffered(byte[] offered) {
    return assignOffset(offered.clone(), Operation.clientId(offered), Operation.sequence(offered));
  }

  // Records

  /** Makes records of the gathered operations, unless too many records are not durable yet. */
  void maybeAppend(Consumer<Effect> effects) {
    while (gathered.count() > 0 && log.unsyncedRecords() < options.maxUnsyncedRecords()) {
      append(
          gathered.takeRecord(
              options.maxRecordBytes(),
              status.epoch(),
              status.logEndOffset(),
              log.lastRecordCrc(),
              nowMillis),
          effects);
    }
  }

  /** Appends a record and sends it, so that the followers get it while it is being fsynced here. */
  private void append(LogRecord record, Consumer<Effect> effects) {
    log.append(record, effects);
    followers.send(record, effects);
  }
}
