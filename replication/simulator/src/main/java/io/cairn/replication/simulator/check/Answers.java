package io.cairn.replication.simulator.check;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.world.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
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
    final @Nullable WatchedGuard evaluation;
    final List<Key> proposed;

    /** The log offset of the proposal's first operation. */
    long offset = NOT_APPENDED;

    Attempt(Proposal proposal) {
      evaluation = ((Waiter) proposal.context()).evaluation();
      proposed = copies(proposal.operations());
    }

    /** Returns the operations; several for a transaction, none for one that only reads. */
    List<Key> operations() {
      List<Key> judged = evaluation == null ? null : evaluation.writtenOrNull();
      return judged == null ? proposed : judged;
    }

    /**
     * Returns the bytes that count against the replica's memory limit. The commit or abort of a
     * prepared transaction counts as 0, because it is never refused.
     */
    long memoryBytes() {
      List<Key> operations = operations();
      if (!operations.isEmpty() && Operation.isSystemDelete(operations.getFirst().array())) {
        return 0;
      }
      return operations.stream().mapToLong(each -> Operation.memoryBytes(each.array())).sum();
    }
  }

  private static final long NOT_APPENDED = -1;

  private final CutOffTruth cutOff;
  private final FolderTruth disk;

  /** Unanswered attempts, by the context of their proposal. Each context is unique. */
  private final IdentityHashMap<Object, Attempt> writes = new IdentityHashMap<>();

  private final Set<Object> reads = Collections.newSetFromMap(new IdentityHashMap<>());

  /** How many of the reads are pauses for a cut. They do not count against the limit for reads. */
  private int pauses;

  /**
   * Attempts that are not in the log yet, in order of arrival. They wait for the next record or for
   * an earlier attempt. Of several equal attempts, the first is appended.
   */
  private final List<Attempt> notAppended = new ArrayList<>();

  Answers(CutOffTruth cutOff, FolderTruth disk) {
    this.cutOff = cutOff;
    this.disk = disk;
  }

  /** Copies the operations, because the leader sets a flag in the originals to join them. */
  static List<Key> copies(List<byte[]> operations) {
    return operations.stream().map(byte[]::clone).map(Operations::bare).toList();
  }

  void onInput(Input input) {
    switch (input) {
      case Input.Propose propose -> {
        for (Proposal proposal : propose.proposals()) {
          Attempt attempt = new Attempt(proposal);
          writes.put(proposal.context(), attempt);
          if (!attempt.proposed.isEmpty()) {
            notAppended.add(attempt);
          }
        }
      }
      case Input.Read read -> {
        for (ReadBarrier barrier : read.barriers()) {
          reads.add(barrier.context());
          pauses += barrier.kind() == ReadBarrier.Kind.PAUSE ? 1 : 0;
        }
      }
      default -> {}
    }
  }

  void onAppend(LogRecord record) {
    List<Key> appended = new ArrayList<>();
    List<Boolean> ofWaiters = new ArrayList<>();
    List<Boolean> joined = new ArrayList<>();
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      appended.add(Operations.bare(cursor));
      boolean ofTheShard =
          cursor.kind() == Operation.Kind.NO_OP
              || cursor.kind() == Operation.Kind.KEEP_RANGE
              || cursor.kind() == Operation.Kind.IMPORT;
      joined.add(cursor.isJoined());
      ofWaiters.add(!ofTheShard && !cursor.isExpired());
    }
    for (int i = 0; i < appended.size(); i++) {
      if (!ofWaiters.get(i)) {
        continue;
      }
      long offset = record.baseOffset() + i;
      Key first = appended.get(i);
      List<Attempt> attempts =
          notAppended.stream().filter(each -> each.operations().get(0).equals(first)).toList();
      if (!attempts.isEmpty()) {
        Attempt attempt = wholeOf(attempts, appended.subList(i, appended.size()), offset);
        attempt.offset = offset;
        notAppended.remove(attempt);
        int last = i + attempt.operations().size() - 1;
        Failure.require(
            !joined.subList(i, last).contains(false),
            "T3: a record may end within the transaction at offset {}",
            offset);
        i = last;
        if (attempt.evaluation != null && attempt.evaluation.isMade()) {
          disk.checkJudged(attempt.evaluation, offset);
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
  private static Attempt wholeOf(List<Attempt> attempts, List<Key> appended, long offset) {
    List<Attempt> judgedFirst = new ArrayList<>(attempts);
    judgedFirst.sort(
        Comparator.comparing(
            each -> each.evaluation != null && each.evaluation.writtenOrNull() == null));
    for (Attempt attempt : judgedFirst) {
      int size = attempt.operations().size();
      if (size <= appended.size() && attempt.operations().equals(appended.subList(0, size))) {
        return attempt;
      }
    }
    throw new Failure("T3: the record has only a part of the transaction at offset " + offset);
  }

  void onWriteAnswered(Proposal proposal, WriteResult result) {
    Attempt attempt =
        Invariant.checkPresent(writes.remove(proposal.context()), "a write was answered twice");
    // An earlier attempt that was cut off may have been offered to the leader while this attempt
    // waited. The log then holds the earlier attempt at the offset noted for this one.
    boolean ofAnOffer =
        !attempt.operations().isEmpty() && cutOff.wasCutOff(attempt.operations().get(0));
    switch (result) {
      case WriteResult.Refused _, WriteResult.NotMet _, WriteResult.LookAgain _ ->
          Failure.require(
              ofAnOffer || attempt.offset == NOT_APPENDED,
              "a write was refused, but it is in the log at offset {}",
              attempt.offset);
      case WriteResult.Confirmed done -> {
        if (done.duplicate()) {
          Failure.require(
              ofAnOffer || attempt.offset == NOT_APPENDED,
              "a write was confirmed as a repetition, but this attempt is in the log at offset {}",
              attempt.offset);
        } else {
          Failure.require(
              attempt.offset == done.offset(),
              "a write was confirmed as the first attempt, at offset {}, but this attempt is at {} (-1: not"
                  + " in the log)",
              done.offset(),
              attempt.offset);
        }
      }
      case WriteResult.BelowLevel _, WriteResult.Unknown _ -> {}
    }
    notAppended.remove(attempt);
  }

  void onReadAnswered(ReadBarrier barrier) {
    Failure.require(reads.remove(barrier.context()), "a read was answered twice");
    pauses -= barrier.kind() == ReadBarrier.Kind.PAUSE ? 1 : 0;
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
    return reads.size() - pauses;
  }

  /** Returns the number of writes that wait for the next record or for an earlier attempt. */
  int notAppended() {
    return notAppended.isEmpty()
        ? 0
        : (int) notAppended.stream().filter(attempt -> attempt.memoryBytes() > 0).count();
  }

  long notAppendedBytes() {
    return notAppended.isEmpty() ? 0 : notAppended.stream().mapToLong(Attempt::memoryBytes).sum();
  }
}
