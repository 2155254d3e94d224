package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.WriteResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the answers of a replica. Every proposal and every read barrier must get exactly one,
 * unless the process crashes first. A refused write must not be in the log. Clients would not
 * notice a lost answer, because they retry.
 */
final class Answers {

  /** A proposal without an answer. */
  private static final class Attempt {
    /** The client's write; null if the node itself made the proposal. */
    final @Nullable PendingWrite write;

    /** The operations; several for a transaction, none for one that only reads. */
    final List<Key> operations;

    /** The log offset of the proposal's first operation. */
    long offset = NOT_APPENDED;

    Attempt(Proposal proposal) {
      write = proposal.context() instanceof PendingWrite request ? request : null;
      // Copies the operations, because the leader sets a flag in the originals to join them into a
      // transaction.
      operations =
          proposal.operations().stream().map(byte[]::clone).map(DiskTruth::operation).toList();
    }

    boolean isBareEnd() {
      return operations.size() == 1 && Operation.isSystemDelete(operations.get(0).array());
    }

    /**
     * Returns the bytes that count against the replica's memory limit. The commit or abort of a
     * prepared transaction counts as 0, because it is never refused.
     */
    long memoryBytes() {
      if (!operations.isEmpty() && Operation.isSystemDelete(operations.get(0).array())) {
        return 0;
      }
      return operations.stream().mapToLong(each -> Operation.memoryBytes(each.array())).sum();
    }
  }

  private static final long NOT_APPENDED = -1;

  private final CutOffTruth cutOff;
  private final DiskTruth disk;

  /** Unanswered attempts, by the context of their proposal. Each context is unique. */
  private final IdentityHashMap<Object, Attempt> writes = new IdentityHashMap<>();

  private final Set<Object> reads = Collections.newSetFromMap(new IdentityHashMap<>());

  /**
   * Attempts that are not in the log yet, by their first operation and in order of arrival. They
   * wait for the next record or for an earlier attempt. Of several equal attempts, the first is
   * appended.
   */
  private final Map<Key, ArrayDeque<Attempt>> notAppended = new HashMap<>();

  /**
   * The appended operations that end a transaction without writes, by offset. Their attempts can be
   * equal although only some are repetitions, so only the answers show which one was appended.
   */
  private final Map<Long, Key> bareEnds = new HashMap<>();

  private int notAppendedCount;
  private long notAppendedBytes;

  Answers(CutOffTruth cutOff, DiskTruth disk) {
    this.cutOff = cutOff;
    this.disk = disk;
  }

  void onInput(Input input) {
    if (input instanceof Input.Propose propose) {
      for (Proposal proposal : propose.proposals()) {
        Attempt attempt = new Attempt(proposal);
        writes.put(proposal.context(), attempt);
        if (!attempt.operations.isEmpty()) {
          notAppended
              .computeIfAbsent(attempt.operations.get(0), key -> new ArrayDeque<>())
              .add(attempt);
          notAppendedCount += attempt.memoryBytes() == 0 ? 0 : 1;
          notAppendedBytes += attempt.memoryBytes();
        }
      }
    } else if (input instanceof Input.Read read) {
      read.barriers().forEach(barrier -> reads.add(barrier.context()));
    }
  }

  void onAppend(LogRecord record) {
    List<Key> appended = new ArrayList<>();
    List<Boolean> ofWaiters = new ArrayList<>();
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      appended.add(DiskTruth.operation(cursor));
      boolean ofTheShard =
          cursor.kind() == Operation.Kind.NO_OP || cursor.kind() == Operation.Kind.KEEP_RANGE;
      ofWaiters.add(!ofTheShard && !cursor.isExpired());
    }
    for (int i = 0; i < appended.size(); i++) {
      if (!ofWaiters.get(i)) {
        continue;
      }
      long offset = record.baseOffset() + i;
      ArrayDeque<Attempt> attempts = notAppended.get(appended.get(i));
      if (attempts != null) {
        Attempt attempt = wholeOf(attempts, appended.subList(i, appended.size()), offset);
        if (attempt.isBareEnd()) {
          bareEnds.put(offset, appended.get(i));
        } else {
          attempt.offset = offset;
        }
        removeNotAppended(attempt);
        i += attempt.operations.size() - 1;
        if (attempt.write != null && attempt.write.isJudged()) {
          disk.checkJudged(attempt.write, offset);
        }
      } else {
        Failure.require(
            cutOff.wasCutOff(appended.get(i)),
            "the leader appended a write at offset {} that nobody waits for",
            offset);
      }
    }
  }

  /**
   * Returns the first attempt whose operations are all in the record. Another attempt with the same
   * first operation may still wait for a locked key. Checks T3: a transaction is in one record.
   */
  private static Attempt wholeOf(ArrayDeque<Attempt> attempts, List<Key> appended, long offset) {
    for (Attempt attempt : attempts) {
      int size = attempt.operations.size();
      if (size <= appended.size() && attempt.operations.equals(appended.subList(0, size))) {
        return attempt;
      }
    }
    throw new Failure("T3: the record has only a part of the transaction at offset " + offset);
  }

  private void removeNotAppended(Attempt attempt) {
    ArrayDeque<Attempt> equal =
        attempt.operations.isEmpty() ? null : notAppended.get(attempt.operations.get(0));
    if (equal != null && equal.remove(attempt)) {
      notAppendedCount -= attempt.memoryBytes() == 0 ? 0 : 1;
      notAppendedBytes -= attempt.memoryBytes();
      if (equal.isEmpty()) {
        notAppended.remove(attempt.operations.get(0));
      }
    }
  }

  void onWriteAnswered(Proposal proposal, WriteResult result) {
    Attempt attempt =
        Invariant.checkPresent(writes.remove(proposal.context()), "a write was answered twice");
    // An earlier attempt that was cut off may have been offered to the leader while this attempt
    // waited. The log then holds the earlier attempt at the offset noted for this one.
    boolean ofAnOffer =
        !attempt.operations.isEmpty() && cutOff.wasCutOff(attempt.operations.get(0));
    if (result instanceof WriteResult.Refused
        || result instanceof WriteResult.NotMet
        || result instanceof WriteResult.LookAgain) {
      Failure.require(
          ofAnOffer || attempt.offset == NOT_APPENDED,
          "a write was refused, but it is in the log at offset {}",
          attempt.offset);
    } else if (result instanceof WriteResult.Confirmed done) {
      if (done.duplicate()) {
        Failure.require(
            ofAnOffer || attempt.offset == NOT_APPENDED,
            "a write was confirmed as a repetition, but this attempt is in the log at offset {}",
            attempt.offset);
      } else {
        Failure.require(
            attempt.isBareEnd()
                ? bareEnds.remove(done.offset(), attempt.operations.get(0))
                : attempt.offset == done.offset(),
            "a write was confirmed as the first attempt, at offset {}, but this attempt is at {} (-1: not"
                + " in the log)",
            done.offset(),
            attempt.offset);
      }
    }
    removeNotAppended(attempt);
  }

  void onReadAnswered(ReadBarrier barrier) {
    Failure.require(reads.remove(barrier.context()), "a read was answered twice");
  }

  /** Fails if a request is not answered. */
  void requireNoneOpen(String when) {
    String open = openOrNull();
    if (open != null) {
      throw new Failure(when + " " + open);
    }
  }

  @Nullable String openOrNull() {
    if (!writes.isEmpty()) {
      return "a write was never answered (" + writes.size() + " wait)";
    }
    return reads.isEmpty() ? null : "a read was never answered (" + reads.size() + " wait)";
  }

  int waitingReads() {
    return reads.size();
  }

  /** Returns the number of writes that wait for the next record or for an earlier attempt. */
  int notAppended() {
    return notAppendedCount;
  }

  long notAppendedBytes() {
    return notAppendedBytes;
  }
}
