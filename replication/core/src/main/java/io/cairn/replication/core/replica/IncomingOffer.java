package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The offer that a leader works on: writes that were cut off from another replica's log. The leader
 * writes them again, unless something newer has changed their keys.
 *
 * <p>An operation counts as newer if it lies in this log at or after the offset where the other log
 * was cut, unless it is an EVENTUAL write with an earlier {@link WriteOrigin}. The leader reads its
 * log from that offset, and also checks the operations that it accepts meanwhile.
 *
 * <p>It works on one offer at a time. The others are sent again until it is their turn.
 */
final class IncomingOffer {
  /** Limits the memory that padding takes from the writes of clients. */
  private static final int PADDING_PER_TICK = 10_000;

  private final ReplicaContext context;
  private final MergedKeys mergedKeys;

  /** The replica that made the offer; null for no offer. */
  private @Nullable ProcessId from;

  private long number;

  /** The offered writes that are neither placed nor superseded so far. */
  private final TreeMap<Key, OfferedWrite> open = new TreeMap<>();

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
        open.put(write.key(), write);
      }
    }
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
      if (!isOlderThanOffered(cursor, origin)) {
        Operation.removeChanged(open, cursor);
      }
    }
  }

  /**
   * True if the offered write of the operation's key may replace it. That is never so for a STRONG
   * write, which may have begun after the offered one was confirmed. Nor is it so for another
   * attempt of the offered write.
   */
  private boolean isOlderThanOffered(OperationCursor cursor, WriteOrigin origin) {
    OfferedWrite write =
        cursor.isOfferable() && cursor.kind() != Operation.Kind.DELETE_RANGE
            ? open.get(cursor.key())
            : null;
    return write != null
        && origin.isBefore(write)
        && (cursor.clientId() == Operation.NO_CLIENT
            || cursor.clientId() != Operation.clientId(write.operation())
            || cursor.sequence() != Operation.sequence(write.operation()));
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
      OfferedWrite write = open.firstEntry().getValue();
      byte[] note = new WriteOrigin(write.epoch(), write.offset()).toNote();
      if (!writes.canTakeOffered(Operation.memoryBytes(note) + write.memoryBytes(), space)) {
        break;
      }
      if (needsPadding(write)) {
        writes.acceptOffered(Operation.noOp());
        padded++;
      } else {
        writes.acceptOffered(note);
        placedEndOffset = writes.acceptOffered(write.operation()) + 1;
        placed.add(write.offset());
        open.pollFirstEntry();
      }
    }
    writes.maybeAppend(effects);
  }

  /**
   * True if the write, after its note, would get a lower offset than it had. The retry window
   * relies on no attempt lying below the offset that its client had seen, and that may be as high
   * as the write's old offset: a forced leader has less than was committed.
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

  private void answer(boolean outOfReach, Consumer<Effect> effects) {
    ProcessId offering = Invariant.checkPresent(from, "an offer that is answered");
    PeerMessage.OfferAnswer answer =
        new PeerMessage.OfferAnswer(
            context.status().epoch(), number, outOfReach, List.copyOf(placed));
    from = null;
    placed.clear();
    open.clear();
    if (offering.equals(context.self())) {
      context.cutOff().onAnswer(answer, effects);
    } else {
      effects.accept(new Effect.Send(offering, answer));
    }
  }
}
