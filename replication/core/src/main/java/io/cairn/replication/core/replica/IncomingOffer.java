package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Handles an <i>offer</i> on the leader: writes that were truncated from another replica's log
 * after a failover. The leader writes them again, or <i>places</i> them, unless something newer has
 * changed their keys.
 *
 * <p>The two logs were the same up to the offset where the other log was truncated (<i>cut</i>). So
 * the leader reads its log from that offset, and also checks the operations that it accepts
 * meanwhile. An offered write is <i>superseded</i> if one of those operations changes its key. The
 * leader then places the remaining writes, and answers once they are committed.
 *
 * <p>There is an exception, because an operation after the cut may itself be an old write that was
 * placed. So each placed write is preceded by a <i>note</i>, a NO_OP with its {@link WriteOrigin}:
 * the epoch and offset at which it was first appended. An operation with an earlier origin need not
 * supersede the offered write; see {@link #isOlder}.
 *
 * <p>Most offers have only EVENTUAL writes, one for each key. After a forced election, an offer may
 * also have STRONG writes that were perhaps acknowledged ({@link InDoubtWrites}). These may be
 * transactions, and may have several writes of a key. They are placed in their order. A transaction
 * that has read its keys is placed whole or not at all.
 *
 * <p>It works on one offer at a time. The others are sent again until it is their turn.
 */
final class IncomingOffer {
  /**
   * The most NO_OPs that one call logs to raise the offset of a write ({@link #needsPadding}). This
   * limits the memory that they take from the writes of clients.
   */
  private static final int PADDING_PER_TICK = 10_000;

  private final ReplicaContext context;

  /**
   * The keys that came to this shard in merges. Their earlier changes are not in this log, so a
   * write of a key that came after the cut is never placed.
   */
  private final MergedKeys mergedKeys;

  /** The replica that made the offer; null for no offer. */
  private @Nullable ProcessId from;

  /** The number of the offer, which the answer repeats. */
  private long number;

  /** The offered writes that are neither placed nor superseded so far. */
  private final TreeMap<Key, List<OfferedWrite>> open = new TreeMap<>();

  /**
   * The offered transactions that are yet to be placed or dropped, oldest first; a single write
   * counts as a transaction. Unlike {@link #open}, this still has the superseded writes.
   */
  private final Deque<List<OfferedWrite>> transactions = new ArrayDeque<>();

  /**
   * The offsets of the offered conditional writes whose clients have retried them here, and were
   * told that the condition is not met. That answer is final, so these writes must not be placed.
   * The log records it as a NO_OP with the write's id.
   */
  private final Set<Long> notMet = new TreeSet<>();

  /** The log was read up to here. */
  private long readOffset;

  /** The log has to be read up to here. */
  private long readEndOffset;

  /** The original offsets of the offered writes that this leader wrote again. */
  private final List<Long> placed = new ArrayList<>();

  /** The offset in this log after the last offered write that was written again. */
  private long placedEndOffset;

  IncomingOffer(ReplicaContext context, MergedKeys mergedKeys) {
    this.context = context;
    this.mergedKeys = mergedKeys;
  }

  /**
   * Starts to handle an offer, unless another one is under way.
   *
   * @param gathered operations that are accepted and not in the log yet
   */
  void maybeTake(
      ProcessId offering,
      PeerMessage.Offer offer,
      List<byte[]> gathered,
      Consumer<Effect> effects) {
    if (from != null) {
      return; // it will be sent again
    }
    from = offering;
    number = offer.number();
    for (OfferedWrite write : offer.writes()) {
      if (!mergedKeys.lacked(write.key(), offer.cutOffset())) { // else another shard had it since
        open.computeIfAbsent(write.key(), _ -> new ArrayList<>()).add(write);
      }
    }
    transactions.addAll(OfferedWrite.transactions(offer.writes()));
    gathered.forEach(this::onAccepted);
    readOffset = offer.cutOffset();
    readEndOffset = context.status().logEndOffset();
    maybeRead(effects);
  }

  boolean isUnderWay() {
    return from != null;
  }

  /** Drops the offered writes to the keys of a newly accepted operation, because it is newer. */
  void onAccepted(byte[] operation) {
    if (!open.isEmpty()) {
      Operation.removeChanged(open, operation);
    }
  }

  private void maybeRead(Consumer<Effect> effects) {
    if (readOffset < context.log().logStartOffset()) {
      answer(true, effects);
    } else if (open.isEmpty()) {
      answer(false, effects);
    } else if (readOffset < readEndOffset) {
      effects.accept(
          new Effect.ReadLog(
              context.self(), readOffset, context.options().replication().readBytes()));
    }
  }

  void onLogRead(Input.LogRead read, Consumer<Effect> effects) {
    if (from == null || readOffset >= readEndOffset || read.fromOffset() != readOffset) {
      return; // the read was for an earlier offer
    }
    if (read.records().isEmpty()) {
      answer(true, effects);
      return;
    }
    for (LogRecord record : read.records()) {
      dropSuperseded(record);
      readOffset = record.endOffset();
    }
    maybeRead(effects);
  }

  private void dropSuperseded(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    for (WriteOrigin noted = null; cursor.next(); noted = WriteOrigin.ofNoteOrNull(cursor)) {
      WriteOrigin origin = noted == null ? new WriteOrigin(record.epoch(), cursor.offset()) : noted;
      switch (cursor.kind()) {
        case PUT, DELETE -> close(cursor.key(), write -> !isOlder(cursor, origin, write));
        case DELETE_RANGE -> Operation.removeChanged(open, cursor);
        case NO_OP -> {
          if (cursor.clientId() != Operation.NO_CLIENT) {
            transactions.stream()
                .map(List::getFirst)
                .filter(write -> hasIdOf(write, cursor))
                .forEach(write -> notMet.add(write.offset()));
          }
        }
        case CLOCK, SYSTEM_PUT, SYSTEM_DELETE, KEEP_RANGE, IMPORT -> {}
      }
    }
  }

  /**
   * Removes the writes of this key for which {@code isDone} is true from the {@link #open} ones.
   */
  private void close(Key key, Predicate<OfferedWrite> isDone) {
    List<OfferedWrite> writes = open.get(key);
    if (writes != null && writes.removeIf(isDone) && writes.isEmpty()) {
      open.remove(key);
    }
  }

  /**
   * True if the cursor's operation is older than the offered write of the same key, and so does not
   * supersede it. The operation's origin must be earlier, and one of these must hold:
   *
   * <ul>
   *   <li>Both are from the same epoch, so the operation preceded the offered write in the log from
   *       which that was cut off.
   *   <li>Both are EVENTUAL.
   * </ul>
   *
   * <p>An earlier origin alone does not suffice for a STRONG write of another epoch, which may have
   * begun after the offered write was confirmed. And another attempt of the offered write itself
   * never counts as older, so that the write is not applied twice.
   */
  private static boolean isOlder(OperationCursor cursor, WriteOrigin origin, OfferedWrite write) {
    return origin.isBefore(write)
        && !hasIdOf(write, cursor)
        && (origin.epoch() == write.epoch() || (cursor.isOfferable() && !write.isStrong()));
  }

  private static boolean hasIdOf(OfferedWrite write, OperationCursor cursor) {
    return cursor.clientId() != Operation.NO_CLIENT
        && cursor.clientId() == Operation.clientId(write.operation())
        && cursor.sequence() == Operation.sequence(write.operation());
  }

  /**
   * Appends the offered writes that nothing has superseded, once the log has been checked, and as
   * far as memory and disk space allow.
   */
  void maybePlace(LeaderWrites writes, LogSpace space, Consumer<Effect> effects) {
    if (open.isEmpty()
        || readOffset < readEndOffset
        || open.keySet().stream().anyMatch(context.log().transactions::lock)) {
      return;
    }
    for (int padded = 0; !open.isEmpty() && padded < PADDING_PER_TICK; ) {
      List<OfferedWrite> transaction = transactions.element();
      List<OfferedWrite> valid = transaction.stream().filter(this::isOpen).toList();
      if (valid.isEmpty()
          || (valid.size() < transaction.size() && OfferedWrite.isIndivisible(transaction))
          || wasNotMet(transaction.getFirst())) {
        // Later writes of these keys may have read what it wrote, unless they are EVENTUAL.
        valid.forEach(write -> close(write.key(), OfferedWrite::isStrong));
        transactions.remove();
        continue;
      }
      List<byte[]> operations = withNotes(valid);
      if (!writes.canTakeOffered(
          operations.stream().mapToLong(Operation::memoryBytes).sum(), space)) {
        break;
      }
      if (needsPadding(valid.getFirst())) {
        writes.acceptOffered(Operation.noOp());
        padded++;
      } else {
        operations.forEach(operation -> placedEndOffset = writes.acceptOffered(operation) + 1);
        for (OfferedWrite write : valid) {
          placed.add(write.offset());
          close(write.key(), write::equals);
        }
        transactions.remove();
      }
    }
    writes.maybeAppend(effects);
  }

  private boolean isOpen(OfferedWrite write) {
    return open.getOrDefault(write.key(), List.of()).contains(write);
  }

  /**
   * True if a retry of the write was told that its condition is not met. The retry window has the
   * answers that were given after the log was read.
   */
  private boolean wasNotMet(OfferedWrite write) {
    long clientId = Operation.clientId(write.operation());
    long sequence = Operation.sequence(write.operation());
    return write.isStrong()
        && clientId != Operation.NO_CLIENT
        && (notMet.contains(write.offset())
            || context.log().retryWindow.findNotMet(clientId, sequence) >= 0);
  }

  /**
   * Returns the operations, each preceded by a note with its {@link WriteOrigin}. They are copies,
   * because this replica may have to offer them again.
   */
  private static List<byte[]> withNotes(List<OfferedWrite> transaction) {
    List<byte[]> operations = new ArrayList<>();
    for (OfferedWrite write : transaction) {
      operations.add(new WriteOrigin(write.epoch(), write.offset()).toNote());
      operations.add(write.operation().clone());
    }
    Operation.join(operations);
    return operations;
  }

  /**
   * True if the write, after its note, would get a lower offset than it had, so that NO_OPs must
   * fill the log first.
   *
   * <p>To recognise retries, the leader relies on every attempt of a write lying at or after the
   * high watermark that its client had seen before. That may be as high as the write's old offset,
   * while the log of a leader whose election was forced may end below what was committed. For
   * example, if the client had seen offset 90, the write was at 100, and this log ends at 80, the
   * write must not be placed at 81.
   */
  private boolean needsPadding(OfferedWrite write) {
    return Operation.clientId(write.operation()) != Operation.NO_CLIENT
        && context.log().retryWindow.endOffset() + 1 < write.offset();
  }

  /**
   * Answers the offer once the writes that were written again are committed. Then the offering
   * replica may forget its copies.
   */
  void maybeAnswer(Consumer<Effect> effects) {
    if (from != null && open.isEmpty() && context.status().highWatermark() >= placedEndOffset) {
      answer(false, effects);
    }
  }

  /**
   * @param outOfReach true if this log no longer reaches back to the cut, so that nothing is placed
   */
  private void answer(boolean outOfReach, Consumer<Effect> effects) {
    ProcessId offering = Invariant.checkPresent(from, "an offer that is answered");
    PeerMessage.OfferAnswer answer =
        new PeerMessage.OfferAnswer(
            context.status().epoch(), number, outOfReach, List.copyOf(placed));
    from = null;
    placed.clear();
    open.clear();
    transactions.clear();
    notMet.clear();
    if (offering.equals(context.self())) {
      context.cutOff().onAnswer(answer, effects);
    } else {
      effects.accept(new Effect.Send(offering, answer));
    }
  }
}
