package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.simulator.world.Failure;
import java.util.ArrayDeque;

/**
 * Checks invariant I8, that every queue of a replica is bounded. It counts the inputs and effects,
 * and does not trust the replica's own numbers. A new leader may exceed its limits by the backlog
 * that it built up as a follower.
 */
final class Bounds {
  private final ReplicaOptions limits;

  private final ArrayDeque<LogRecord> unsynced = new ArrayDeque<>();
  private final ArrayDeque<LogRecord> unapplied = new ArrayDeque<>();
  private int unappliedWrites;
  private int unappliedImports;
  private long unappliedBytes;

  private long ledEpoch;
  private int inheritedRecords;
  private long inheritedBytes;
  private int inheritedRanges;

  Bounds(ReplicaOptions limits) {
    this.limits = limits;
  }

  void onAppend(LogRecord record) {
    unsynced.add(record);
    unapplied.add(record);
    unappliedWrites += writes(record);
    unappliedImports += imports(record);
    unappliedBytes += bytes(record);
  }

  void onCut(long endOffset) {
    while (!unsynced.isEmpty() && unsynced.getLast().endOffset() > endOffset) {
      unsynced.removeLast();
    }
    while (!unapplied.isEmpty() && unapplied.getLast().endOffset() > endOffset) {
      forget(unapplied.removeLast());
    }
  }

  void onInput(Input input) {
    switch (input) {
      case Input.LogDurable durable -> {
        while (isBelow(unsynced, durable.durableEndOffset())) {
          unsynced.remove();
        }
      }
      case Input.Applied applied -> {
        while (isBelow(unapplied, applied.appliedOffset())) {
          forget(unapplied.remove());
        }
      }
      default -> {}
    }
  }

  private void forget(LogRecord record) {
    unappliedWrites -= writes(record);
    unappliedImports -= imports(record);
    unappliedBytes -= bytes(record);
  }

  /**
   * Returns the memory size of a record. Commits and aborts of prepared transactions do not count,
   * because they are never refused.
   */
  private static long bytes(LogRecord record) {
    long granted = 0;
    boolean end = false;
    OperationCursor cursor = new OperationCursor().wrap(record);
    for (boolean joined = false; cursor.next(); joined = cursor.isJoined()) {
      end = joined ? end : cursor.kind() == Operation.Kind.SYSTEM_DELETE;
      granted += end ? Operation.memoryBytes(cursor.operation()) : 0;
    }
    return record.memoryBytes() - granted;
  }

  /** Counts writes. A transaction counts as one, and an expired or imported key does not count. */
  private static int writes(LogRecord record) {
    int writes = 0;
    boolean end = false;
    OperationCursor cursor = new OperationCursor().wrap(record);
    for (boolean joined = false; cursor.next(); joined = cursor.isJoined()) {
      end = joined ? end : cursor.kind() == Operation.Kind.SYSTEM_DELETE;
      writes +=
          end || cursor.isExpired() || cursor.isJoined() || cursor.kind() == Operation.Kind.IMPORT
              ? 0
              : 1;
    }
    return writes;
  }

  private static int imports(LogRecord record) {
    int imports = 0;
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      imports += cursor.kind() == Operation.Kind.IMPORT ? 1 : 0;
    }
    return imports;
  }

  /**
   * Counts the range deletes that commit prepared transactions, because those are never refused.
   */
  private int grantedRanges() {
    int granted = 0;
    for (LogRecord record : unapplied) {
      boolean end = false;
      OperationCursor cursor = new OperationCursor().wrap(record);
      for (boolean joined = false; cursor.next(); joined = cursor.isJoined()) {
        end = joined ? end : cursor.kind() == Operation.Kind.SYSTEM_DELETE;
        granted += end && cursor.kind() == Operation.Kind.DELETE_RANGE ? 1 : 0;
      }
    }
    return granted;
  }

  private static boolean isBelow(ArrayDeque<LogRecord> records, long end) {
    return !records.isEmpty() && records.getFirst().endOffset() <= end;
  }

  /**
   * @param ledEpochNow the epoch in which the replica leads; 0 if it does not lead
   * @param ranges the number of pending range deletes
   */
  void check(long ledEpochNow, Answers answers, int ranges) {
    if (ledEpochNow > ledEpoch) {
      inheritedRecords = unsynced.size();
      inheritedBytes = unappliedBytes;
      inheritedRanges = ranges;
    }
    ledEpoch = ledEpochNow;
    if (ledEpoch == 0) {
      LogRecord last = unapplied.peekLast();
      Failure.require(
          last == null
              || unappliedBytes - bytes(last) <= limits.maxUnappliedBytes()
              || unappliedBytes <= inheritedBytes
              || unappliedWrites <= 1,
          "I8: too many bytes of a follower wait for the store: {}, the limit is {}",
          unappliedBytes,
          limits.maxUnappliedBytes());
      return;
    }
    Failure.require(
        unsynced.size() <= Math.max(limits.maxUnsyncedRecords(), inheritedRecords),
        "I8: too many records wait for the disk: {}, the limit is {}",
        unsynced.size(),
        limits.maxUnsyncedRecords());
    // An idle leader takes one write of any size, or one slice of a merge.
    int writes = unappliedWrites + answers.notAppended() + Math.min(1, unappliedImports);
    long bytes = unappliedBytes + answers.notAppendedBytes();
    Failure.require(
        bytes <= Math.max(limits.maxUnappliedBytes(), inheritedBytes) || writes == 1,
        "I8: too many bytes wait for the store: {}, the limit is {}",
        bytes,
        limits.maxUnappliedBytes());
    Failure.require(
        answers.waitingReads() <= limits.maxWaitingReads(),
        "I8: too many reads wait: {}, the limit is {}",
        answers.waitingReads(),
        limits.maxWaitingReads());
    Failure.require(
        ranges <= limits.maxPendingRanges()
            || ranges - grantedRanges() <= Math.max(limits.maxPendingRanges(), inheritedRanges),
        "I8: too many range deletes wait for the store: {}, the limit is {}",
        ranges,
        limits.maxPendingRanges());
  }
}
