package io.cairn.node.kv;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.node.request.Answers;
import io.cairn.node.request.Caller;
import io.cairn.node.request.Surroundings;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.PendingWrite;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadRule;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.Condition;
import io.cairn.v1.Value;
import io.cairn.v1.WriteId;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A write that depends on the current state of some keys. It first looks up their newest values,
 * like a read (a {@link Look}), and then proposes the write. The replica updates the looked-up
 * values with any later changes and calls {@link #decide}.
 *
 * <p>If nothing is written, the answer waits like that of a STRONG read. The values behind the
 * decision must be committed, and it must be certain that no other node led meanwhile.
 */
abstract class GuardedCall<R> extends PendingWrite implements DiskReads.DiskRead {
  /**
   * The most times that one write looks up its keys before it fails as overloaded. Even a second
   * lookup is rare.
   */
  private static final int MAX_LOOKS = 10;

  private final Surroundings around;
  private final DiskReads diskReads;
  private final Shard shard;
  private final Key[] keys;
  private final WriteId id;
  private final long bytes;
  private final Caller<R> caller;

  private int looks;
  private boolean settled;

  /** True if {@link #decide} was called for the newest attempt. */
  private boolean decided;

  private boolean ledAlone;
  private @Nullable Look look;

  /** The offset of an earlier attempt, whose value must be read from the log; -1 for none. */
  private long earlierOffset = -1;

  /**
   * @param shard has all the keys
   * @param keys on which the write depends
   */
  GuardedCall(
      Surroundings around,
      DiskReads diskReads,
      Shard shard,
      Key[] keys,
      WriteId id,
      long bytes,
      Caller<R> caller) {
    super(around.lanes().current(), caller.arrivedNanos());
    this.around = around;
    this.diskReads = diskReads;
    this.shard = shard;
    this.keys = keys;
    this.id = id;
    this.bytes = bytes;
    this.caller = caller;
  }

  /**
   * Returns the operations to write, or the largest ones that {@link #decide} may return. The first
   * operation carries the write id.
   */
  abstract List<byte[]> largestOperations();

  /**
   * Returns what to write, or null for nothing. Runs on the thread that steps the replica.
   *
   * @param newest has null for a key that does not exist
   * @param largest the result of {@link #largestOperations}
   */
  abstract @Nullable List<byte[]> decide(Look newest, List<byte[]> largest);

  /**
   * @param version of the first write; 0 if nothing was written
   */
  abstract void answer(long version);

  /**
   * Called with each entry read from the store. Returns the entry to keep for the decision, which
   * may be a copy without the value.
   *
   * @param stored null if the store does not have the key
   */
  PendingTail.@Nullable Entry onStored(int index, PendingTail.@Nullable Entry stored) {
    return stored;
  }

  /** True if the write belongs to a transaction that has locked keys in other shards. */
  boolean holdsLocks() {
    return false;
  }

  /** Returns false if the write must no longer be proposed. It is then refused as NOT_LEADER. */
  boolean mayPropose(Look complete) {
    return true;
  }

  /** Returns why these operations cannot be proposed, or null. */
  @Nullable FailureStatus problemOrNull(List<byte[]> largest) {
    return null;
  }

  /**
   * Receives the result of the proposal: once, on any thread, before the answer. A failure before
   * there is a result is reported as a refusal.
   */
  void onResult(WriteResult result) {}

  private void settle(WriteResult result) {
    if (!settled) {
      settled = true;
      onResult(result);
    }
  }

  /** Checks in the log whether the ranges that the write depends on have changed, if it has any. */
  void compareRanges(Look complete) {}

  /**
   * Called before each lookup of the keys. Returns true if the lookup is slow and must run on a
   * reader thread.
   */
  boolean onLook() {
    return false;
  }

  /** True if the answer needs the value that an earlier attempt has written. */
  boolean needsWrittenValue() {
    return false;
  }

  void onWrittenValue(Key value) {}

  final List<Key> keys() {
    return List.of(keys);
  }

  final Shard shard() {
    return shard;
  }

  /** True if the shard with this number was merged into a neighbour. */
  final boolean isMerged(int number) {
    return around.shards().table().metadata().isMerged(number);
  }

  final WriteId id() {
    return id;
  }

  final io.cairn.v1.ResponseHeader header() {
    return around.answers().header(shard);
  }

  /**
   * True if the replica has asked for a decision on this attempt. Otherwise an earlier attempt was
   * already decided, and the values that it found are no longer known.
   */
  final boolean isDecided() {
    return decided;
  }

  /** Returns a key's value at the time when the replica decided; null if it did not exist. */
  final @Nullable Value foundOrNull(int index) {
    Look newest = look;
    PendingTail.Entry had = decided && newest != null ? newest.found(index) : null;
    return had == null ? null : Lookup.valueOrNull(had, shard.clock());
  }

  static boolean holds(Condition condition, PendingTail.@Nullable Entry newest) {
    return switch (condition.getIsCase()) {
      case VERSION -> newest != null && newest.offset() == condition.getVersion();
      case ABSENT -> newest == null;
      case PRESENT -> newest != null;
      case VALUE ->
          newest != null && newest.value().equals(Key.of(condition.getValue().toByteArray()));
      case IS_NOT_SET -> false;
    };
  }

  // Look

  /** Starts the write. Runs on the thread that received the request. */
  final void begin() {
    if (++looks > MAX_LOOKS) {
      refuse(WriteResult.Refusal.OVERLOADED);
      return;
    }
    ReplicaStatus status = shard.status();
    WriteResult.Refusal refusal = status.readRefusalOrNull(Consistency.STRONG);
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    ledAlone = status.leadsAlone();
    try {
      Look begun = Look.at(status, shard.pendingTail(), keys);
      look = begun;
      if (!onLook() && findCached(begun)) {
        propose(begun);
      } else {
        diskReads.add(this);
      }
    } catch (RejectedExecutionException full) {
      refuse(WriteResult.Refusal.OVERLOADED);
    } catch (RuntimeException failed) {
      fail(Answers.of(failed));
    }
  }

  /** Looks up the remaining keys in the store's memory. Returns false if one needs a disk read. */
  private boolean findCached(Look begun) {
    for (int i = 0; i < keys.length; i++) {
      if (begun.found(i) == null) {
        StoredRecord stored = shard.store().getCached(keys[i].array());
        if (stored != null && stored.isNotCached()) {
          return false;
        }
        begun.inStore(i, onStored(i, Lookup.entryOrNull(stored)));
      }
    }
    return true;
  }

  /** Reads the store, or the log for an earlier attempt. Runs on a reader thread. */
  @Override
  public final void read() {
    try {
      if (earlierOffset >= 0) {
        readWrittenValue();
        return;
      }
      Look begun = Invariant.checkPresent(look, "a look");
      for (int i = 0; i < keys.length; i++) {
        if (begun.found(i) == null) {
          begun.inStore(i, onStored(i, Lookup.entryOrNull(shard.store().get(keys[i].array()))));
        }
      }
      compareRanges(begun);
      propose(begun);
    } catch (RuntimeException failed) {
      fail(Answers.of(failed));
    }
  }

  private void propose(Look complete) {
    if (!mayPropose(complete)) {
      refuse(WriteResult.Refusal.NOT_LEADER);
      return;
    }
    decided = false;
    List<byte[]> largest = largestOperations();
    FailureStatus problem = problemOrNull(largest);
    if (problem != null) {
      fail(problem);
      return;
    }
    Guard.Judge judge =
        newest -> {
          decided = true;
          return decide(newest, largest);
        };
    boolean writes = !largest.isEmpty();
    shard.propose(
        new Proposal(
            new Guard(complete, largest, holdsLocks(), judge),
            writes ? id.getClientId() : Operation.NO_CLIENT,
            id.getSequence(),
            id.getSeenOffset(),
            id.getAttempt() <= 1,
            this),
        lane());
  }

  // Results

  @Override
  public final void onLookAgain(WriteResult.LookAgain again) {
    begin();
  }

  @Override
  public final void onNotMet(WriteResult.NotMet notMet) {
    settle(notMet);
    if (ReadRule.mayAnswer(
        shard.status(), notMet.epoch(), ledAlone, notMet.offset(), System::nanoTime)) {
      answer(0);
    } else {
      shard.whenCommitted(notMet.epoch(), notMet.offset(), new Verdict(lane()));
    }
  }

  /** Waits until the client may be told that the write's condition was not met. */
  private final class Verdict extends PendingRead {
    Verdict(ReplyLane lane) {
      super(lane, caller.arrivedNanos());
    }

    @Override
    protected void onReadable() {
      answer(0);
    }

    @Override
    protected void onRefused(WriteResult.Refusal reason) {
      refuse(reason);
    }

    @Override
    protected void flush() {
      caller.flush();
    }
  }

  @Override
  public final void onConfirmed(WriteResult.Confirmed confirmed) {
    settle(confirmed);
    if (confirmed.duplicate() && needsWrittenValue()) {
      earlierOffset = confirmed.offset();
      try {
        diskReads.add(this);
      } catch (RejectedExecutionException full) {
        refuse(WriteResult.Refusal.OVERLOADED); // the client's retry finds the duplicate again
      }
    } else {
      answer(confirmed.offset());
    }
  }

  /** Reads from the log the value that an earlier attempt wrote, and answers with it. */
  private void readWrittenValue() {
    try (ReplicaLog.Reader log = shard.log().read(earlierOffset)) {
      LogRecord record = log.nextOrNull();
      if (record != null) {
        OperationCursor cursor = new OperationCursor().wrap(record);
        while (cursor.next()) {
          if (cursor.offset() == earlierOffset) {
            onWrittenValue(new Key(cursor.array(), cursor.valuePosition(), cursor.valueLength()));
            answer(earlierOffset);
            return;
          }
        }
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      // handled below, like an operation that was not found
    } catch (IllegalStateException closed) { // this node no longer holds the shard
      refuse(WriteResult.Refusal.NOT_LEADER);
      return;
    }
    fail(
        FailureStatus.ofRead(
            Failure.OUTSIDE_RETRY_WINDOW,
            "An earlier attempt was applied, but its result has left the log: read the key."));
  }

  final void answer(R response) {
    try {
      caller.answer(response);
    } finally {
      around.admission().leave(bytes);
    }
  }

  @Override
  public final void onRefused(WriteResult.Refused refused) {
    settle(refused);
    refuse(refused.reason());
  }

  @Override
  public final void onBelowLevel(WriteResult.BelowLevel below) {
    settle(below);
    fail(Answers.belowLevel(shard, below.offset()));
  }

  @Override
  public final void onUnknown(WriteResult.Unknown unknown) {
    settle(unknown);
    fail(Answers.of(unknown.reason()));
  }

  private void refuse(WriteResult.Refusal reason) {
    fail(around.answers().of(reason, shard));
  }

  final void fail(FailureStatus status) {
    settle(new WriteResult.Refused(WriteResult.Refusal.NOT_SERVING));
    try {
      around.answers().refuseWrite(caller, status);
    } finally {
      around.admission().leave(bytes);
    }
  }

  @Override
  public final void flush() {
    caller.flush();
  }
}
