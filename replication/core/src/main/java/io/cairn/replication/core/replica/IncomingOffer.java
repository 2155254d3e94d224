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
 * was cut. The leader reads its log from that offset, and also checks the operations that it
 * accepts meanwhile.
 *
 * <p>It works on one offer at a time. The others are sent again until it is their turn.
 */
final class IncomingOffer {
  private final ReplicaContext context;
  private final MergedKeys mergedKeys;

  /** The replica that made the offer; null for no offer. */
  private @Nullable ProcessId from;

  private long number;

  /** The offered writes for whose keys no newer operation has been found so far. */
  private final TreeMap<Key, OfferedWrite> open = new TreeMap<>();

  /** The log was read up to here. */
  private long readOffset;

  /** The log has to be read up to here. */
  private long readEndOffset;

  /**
   * The original offsets of the offered writes that this leader wrote again; null until it has
   * written them.
   */
  private @Nullable List<Long> placed;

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
    placed = null;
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
    if (!open.isEmpty() && placed == null) {
      Operation.removeChanged(open, operation);
    }
  }

  private void maybeRead(Consumer<Effect> effects) {
    if (readOffset < context.log().logStartOffset()) {
      answer(true, List.of(), effects);
    } else if (open.isEmpty()) {
      answer(false, List.of(), effects);
    } else if (readOffset < readEndOffset) {
      effects.accept(
          new Effect.ReadLog(
              context.self(), readOffset, context.options().replication().readBytes()));
    }
  }

  void onLogRead(Input.LogRead read, Consumer<Effect> effects) {
    if (from == null || placed != null || read.fromOffset() != readOffset) {
      return; // the read was for an earlier offer
    }
    if (read.records().isEmpty()) {
      answer(true, List.of(), effects);
      return;
    }
    OperationCursor cursor = new OperationCursor();
    for (LogRecord record : read.records()) {
      cursor.wrap(record);
      while (cursor.next()) {
        Operation.removeChanged(open, cursor);
      }
      readOffset = record.endOffset();
    }
    maybeRead(effects);
  }

  /**
   * Appends the offered writes that nothing has superseded, once the log has been checked and has
   * free space.
   */
  void maybePlace(LeaderWrites writes, LogSpace space, Consumer<Effect> effects) {
    if (from == null
        || placed != null
        || readOffset < readEndOffset
        || open.keySet().stream().anyMatch(context.log().transactions::lock)) {
      return;
    }
    long bytes = open.values().stream().mapToLong(OfferedWrite::memoryBytes).sum();
    if (!writes.canTakeOffered(bytes, space)) {
      return;
    }
    placed = new ArrayList<>();
    for (OfferedWrite write : open.values()) {
      placedEndOffset = writes.acceptOffered(write.operation()) + 1;
      placed.add(write.offset());
    }
    writes.maybeAppend(effects);
  }

  /**
   * Answers the offer once the writes that were written again are committed. Then the offering
   * replica may forget its copies.
   */
  void maybeAnswer(Consumer<Effect> effects) {
    List<Long> offsets = placed;
    if (offsets != null && from != null && context.status().highWatermark() >= placedEndOffset) {
      answer(false, offsets, effects);
    }
  }

  private void answer(boolean outOfReach, List<Long> placedOffsets, Consumer<Effect> effects) {
    ProcessId offering = Invariant.checkPresent(from, "an offer that is answered");
    PeerMessage.OfferAnswer answer =
        new PeerMessage.OfferAnswer(context.status().epoch(), number, outOfReach, placedOffsets);
    from = null;
    open.clear();
    if (offering.equals(context.self())) {
      context.cutOff().onAnswer(answer, effects);
    } else {
      effects.accept(new Effect.Send(offering, answer));
    }
  }
}
