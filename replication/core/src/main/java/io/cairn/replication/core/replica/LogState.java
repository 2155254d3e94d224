package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.KeptRecords;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.OffsetQueue;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.log.RetryWindow;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.List;
import java.util.function.Consumer;

/**
 * The state of a replica's log, in any role: the records that are not yet durable, committed or
 * applied, the pending tail, the retry window, and the end offsets.
 *
 * <p>The <i>retry window</i> has the write ids of the most recent operations, by which a leader
 * recognises retries.
 *
 * <p>{@link Replica} and its roles make every change of the log through this class. It performs no
 * I/O: it emits the effects that append, truncate (<i>cut</i>), trim and apply records, and is told
 * when the log and the store have caught up.
 *
 * <p>Holds at all times: flushed, applied offset &lt;= handed to the store &lt;= high watermark
 * &lt;= durable end &lt;= log end. Checks invariants I2, I4, I5, I6 and I9 of
 * docs/internals/replica-protocol.md.
 */
final class LogState {
  final PendingTail pendingTail = new PendingTail();
  RetryWindow retryWindow;
  final OpenTransactions transactions = new OpenTransactions();

  private final ReplicaStatus status;
  private final ShardClock clock;

  /**
   * The recent peak of the number of uncommitted operations, by which {@link #fitWindow} enlarges
   * the retry window. It fades slowly, because their retries arrive after the peak is over.
   */
  private double mostUncommitted;

  private final EpochHistory epochHistory;

  // Records by their last offsets

  /** Not on this replica's disk yet. */
  private final OffsetQueue<LogRecord> unsynced = new OffsetQueue<>();

  /** Not handed to the store yet. */
  private final OffsetQueue<LogRecord> uncommitted = new OffsetQueue<>();

  /** The records that are not in the store yet; {@link #unappliedBytes} is their size in memory. */
  private final OffsetQueue<LogRecord> unapplied = new OffsetQueue<>();

  /** The records that the log keeps so that a restart can rebuild the retry window. */
  private final KeptRecords kept;

  /** The offset up to which {@link #transactions} was loaded from the store. */
  private final long loadedOffset;

  private long unappliedBytes;
  private LogSpace space = LogSpace.AVAILABLE;
  private int lastRecordCrc;

  private long handedToStoreEndOffset;
  private long logStartOffset;

  /**
   * The two offsets of the last {@link Effect.TrimLog}: below the first no replica needs the log,
   * and below the second this replica does not. A log that is short of disk space trims to the
   * second.
   */
  private long trimmedOffset;

  private long trimmedIfShortOffset;

  /**
   * The number of truncations so far. Each report of the durable end carries the count that the log
   * had then, so a report from before the last truncation can be ignored.
   */
  private int cuts;

  LogState(ReplicaOptions options, RecoveredState start, ReplicaStatus status, ShardClock clock) {
    this.status = status;
    this.clock = clock;
    retryWindow = new RetryWindow(options.retryWindowOperations(), start.logEndOffset());
    kept = new KeptRecords(options.retryWindowBytes(), start.logEndOffset());
    epochHistory = new EpochHistory(start.epochHistory());
    lastRecordCrc = start.lastRecordCrc();
    handedToStoreEndOffset = start.appliedOffset();
    logStartOffset = start.logStartOffset();
    trimmedOffset = start.logStartOffset();
    trimmedIfShortOffset = trimmedOffset;
    transactions.load(start.transactions());
    loadedOffset = start.appliedOffset();
    status.logEpoch = start.lastEpoch();
    status.logEndOffset = start.logEndOffset();
    status.durableEndOffset = start.logEndOffset();
    status.highWatermark = start.highWatermark();
    status.appliedOffset = start.appliedOffset();
    status.appliedEpoch = epochHistory.epochBefore(start.appliedOffset());
    status.flushedOffset = start.flushedOffset();
  }

  int lastRecordCrc() {
    return lastRecordCrc;
  }

  long logStartOffset() {
    return logStartOffset;
  }

  long lastEpoch() {
    return epochHistory.lastEpoch();
  }

  List<EpochStart> epochHistory() {
    return epochHistory.entries();
  }

  int unsyncedRecords() {
    return unsynced.size();
  }

  long unappliedBytes() {
    return unappliedBytes;
  }

  /**
   * True if the log still contains these records. It does not if a cut removed them after they were
   * read. Such records are of an older epoch than the log now has at their offsets, or lie beyond
   * its end.
   */
  boolean holds(List<LogRecord> records) {
    for (LogRecord record : records) {
      if (record.endOffset() > status.logEndOffset()
          || record.epoch() != epochHistory.epochAt(record.baseOffset())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Resizes the {@link RetryWindow} to this replica's share of the node's budget. Resizing copies
   * the window, so a small change is ignored. The window grows by the number of uncommitted
   * operations, up to twice its share. A retry can be judged only if the window reaches back to a
   * high watermark that its client knew before the first attempt, and that high watermark lies
   * before all uncommitted operations.
   */
  void fitWindow(ReplicaOptions options, NodeBudget.Account account) {
    int share = account.windowOperations(options.retryWindowOperations());
    mostUncommitted =
        Math.max(mostUncommitted, (double) (retryWindow.endOffset() - status.highWatermark()));
    int wanted =
        (int) Math.min(options.retryWindowOperations(), share + Math.min(share, mostUncommitted));
    if (wanted == options.retryWindowOperations()
        || Math.abs(wanted - retryWindow.capacity()) > wanted / 4) {
      retryWindow.capacity(wanted);
    }
  }

  /** Frees the memory that an earlier burst has left. */
  void shrink(long windowLogBytes) {
    mostUncommitted *= 0.95;
    kept.limit(windowLogBytes, retryWindow.startOffset());
    pendingTail.shrink();
    unsynced.shrink();
    uncommitted.shrink();
    unapplied.shrink();
  }

  // Recovery

  /**
   * Adopts the {@link RetryWindow} of the shard from which this one was split, if both windows end
   * at the same offset.
   */
  void maybeTake(RetryWindow other) {
    if (other.endOffset() == retryWindow.endOffset()) {
      retryWindow = other;
    }
  }

  /**
   * Restarts the {@link RetryWindow} at this offset. Also restarts the count of the records that
   * the log keeps for that window.
   */
  void recoverFrom(long offset) {
    retryWindow.restartAt(offset);
    kept.restartAt(offset);
  }

  /**
   * Handles a record that recovery has read from the log.
   *
   * @param isNewToStore true if the store lacks a part of it
   * @param isCommitted true if it goes to the store at once. It need not be in the pending tail,
   *     because nothing is read before it is in the store.
   */
  void recovered(
      LogRecord record, boolean isNewToStore, boolean isCommitted, Consumer<Effect> effects) {
    noteOperations(record);
    transactions.onVisible(record.endOffset());
    if (isCommitted) {
      transactions.onCommitted(record.endOffset());
    }
    kept.add(record, retryWindow.startOffset());
    if (!isNewToStore) {
      return;
    }
    uncommitted.add(record.endOffset() - 1, record);
    if (isCommitted) {
      handCommittedToStore(effects);
    } else {
      unapplied.add(record.endOffset() - 1, record);
      unappliedBytes += record.memoryBytes();
      pendingTail.add(record);
    }
  }

  // The log grows and is cut

  LogSpace space() {
    return space;
  }

  void onSpace(LogSpace changed) {
    space = changed;
  }

  /** Appends a record from the leader. */
  void appendReceived(LogRecord record, Consumer<Effect> effects) {
    noteOperations(record);
    append(record, effects);
  }

  /**
   * Adds a record's write ids, {@link ShardClock} times and transaction entries to this state. A
   * leader skips this for its own records, because it knows them already.
   */
  private void noteOperations(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.kind() == Operation.Kind.NO_OP && cursor.clientId() != Operation.NO_CLIENT) {
        retryWindow.addNotMet(cursor.clientId(), cursor.sequence());
      } else {
        retryWindow.add(cursor.clientId(), cursor.sequence());
      }
      if (cursor.hasClock()) {
        clock.onMark(new ShardClock.Mark(cursor.expiryMillis(), record.timestampMillis()));
      }
      if (cursor.isSystem() && cursor.offset() >= loadedOffset) {
        transactions.onOperation(cursor.offset(), cursor.operation());
      }
    }
  }

  /** Appends a record whose operations are in the {@link RetryWindow} already. */
  void append(LogRecord record, Consumer<Effect> effects) {
    Invariant.check(
        record.previousCrc() == lastRecordCrc,
        "I6: records are chained; previous CRC, CRC of the record before",
        record.previousCrc(),
        lastRecordCrc);
    epochHistory.append(record.epoch(), record.baseOffset());
    long lastOffset = record.endOffset() - 1;
    unsynced.add(lastOffset, record);
    uncommitted.add(lastOffset, record);
    unapplied.add(lastOffset, record);
    unappliedBytes += record.memoryBytes();
    kept.add(record, retryWindow.startOffset());
    lastRecordCrc = record.crc();
    pendingTail.add(record);
    transactions.onVisible(record.endOffset());
    status.logEpoch = record.epoch();
    status.logEndOffset = record.endOffset();
    effects.accept(new Effect.Append(record));
  }

  /** Returns the records that are not known to be committed, oldest first. */
  List<LogRecord> uncommitted() {
    return uncommitted.toList();
  }

  /**
   * Cuts off everything from this offset on, because the leader does not have it.
   *
   * @return the records that were cut off
   */
  List<LogRecord> cut(long endOffset, Consumer<Effect> effects) {
    Invariant.check(
        status.highWatermark() <= endOffset,
        "I5: no log is cut below its high watermark; cut, high watermark",
        endOffset,
        status.highWatermark());
    if (endOffset == status.logEndOffset()) {
      return List.of();
    }
    cuts++;
    List<LogRecord> lost = List.copyOf(uncommitted.removeFrom(endOffset));
    Invariant.check(
        !lost.isEmpty() && lost.getFirst().baseOffset() == endOffset,
        "I6: logs part between two records; offset",
        endOffset);
    unsynced.removeFrom(endOffset); // they will never be durable
    for (LogRecord record : unapplied.removeFrom(endOffset)) {
      unappliedBytes -= record.memoryBytes();
    }
    lastRecordCrc = lost.getFirst().previousCrc();
    kept.cut(endOffset);
    retryWindow.cut(endOffset);
    transactions.cut(endOffset);
    epochHistory.cut(endOffset);
    pendingTail.cut(endOffset);
    status.logEndOffset = endOffset;
    status.logEpoch = lastEpoch();
    status.durableEndOffset = Math.min(status.durableEndOffset(), endOffset);
    effects.accept(new Effect.CutLog(endOffset, lost));
    return lost;
  }

  // What log and store report

  /** Returns true if the durable end offset has advanced. */
  boolean onDurable(Input.LogDurable durable) {
    if (durable.cuts() != cuts) {
      return false; // reported before a cut that is still under way
    }
    logStartOffset = Math.max(logStartOffset, durable.logStartOffset());
    epochHistory.trim(logStartOffset);
    long durableEndOffset = durable.durableEndOffset();
    if (durableEndOffset <= status.durableEndOffset()) {
      return false; // the log reports an end again
    }
    Invariant.check(
        durableEndOffset <= status.logEndOffset(),
        "I1: durable beyond the log end; durable end, log end",
        durableEndOffset,
        status.logEndOffset());
    status.durableEndOffset = durableEndOffset;
    while (unsynced.hasBelow(durableEndOffset)) {
      unsynced.removeFirst();
    }
    return true;
  }

  void raiseHighWatermark(long highWatermark, Consumer<Effect> effects) {
    Invariant.check(
        highWatermark >= status.highWatermark(),
        "I4: the high watermark never falls; new, old",
        highWatermark,
        status.highWatermark());
    Invariant.check(
        highWatermark <= status.durableEndOffset(),
        "I4: the high watermark is durable here; high watermark, durable end",
        highWatermark,
        status.durableEndOffset());
    status.highWatermark = highWatermark;
    transactions.onCommitted(highWatermark);
    handCommittedToStore(effects);
  }

  private void handCommittedToStore(Consumer<Effect> effects) {
    while (uncommitted.hasBelow(status.highWatermark())) {
      LogRecord record = uncommitted.removeFirst();
      Invariant.check(
          record.endOffset() <= status.highWatermark(),
          "I2: only what is committed goes to the store; record end, high watermark",
          record.endOffset(),
          status.highWatermark());
      handedToStoreEndOffset = record.endOffset();
      effects.accept(new Effect.Apply(record));
    }
  }

  /** Returns true if the applied offset has advanced. */
  boolean onApplied(long appliedOffset) {
    if (appliedOffset <= status.appliedOffset()) {
      return false; // the store reports an offset again
    }
    Invariant.check(
        appliedOffset <= handedToStoreEndOffset,
        "I2: applied what was not handed to the store; applied offset, end of what was",
        appliedOffset,
        handedToStoreEndOffset);
    status.appliedOffset = appliedOffset;
    status.appliedEpoch = epochHistory.epochBefore(appliedOffset);
    pendingTail.removeBelow(appliedOffset);
    while (unapplied.hasBelow(appliedOffset)) {
      unappliedBytes -= unapplied.removeFirst().memoryBytes();
    }
    Invariant.check(
        unappliedBytes >= 0,
        "I8: the memory of unapplied operations is never negative",
        unappliedBytes);
    return true;
  }

  void onFlushed(long flushedOffset) {
    if (flushedOffset <= status.flushedOffset()) {
      return; // the store reports an offset again
    }
    Invariant.check(
        flushedOffset <= handedToStoreEndOffset,
        "I9: flushed what was not handed to the store; flushed offset, end of what was",
        flushedOffset,
        handedToStoreEndOffset);
    status.flushedOffset = flushedOffset;
  }

  /**
   * Lets the log delete what neither this replica nor another one needs. Flushed records are
   * committed, so only followers outside the ISR can still lack them.
   */
  void maybeTrim(long neededByOthersOffset, Consumer<Effect> effects) {
    long ownOffset = Math.min(status.flushedOffset(), kept.startOffset());
    long trimOffset = Math.min(neededByOthersOffset, ownOffset);
    if (trimOffset > trimmedOffset || ownOffset > trimmedIfShortOffset) {
      trimmedOffset = trimOffset;
      trimmedIfShortOffset = ownOffset;
      effects.accept(new Effect.TrimLog(trimOffset, ownOffset));
    }
  }
}
