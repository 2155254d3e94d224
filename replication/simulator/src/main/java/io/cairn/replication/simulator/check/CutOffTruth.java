package io.cairn.replication.simulator.check;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.OfferedWrite;
import io.cairn.replication.core.replica.PeerMessage;
import io.cairn.replication.simulator.history.OperationRecord;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Keys;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks all writes that were truncated from logs. Checks that such a write takes effect later only
 * if nothing newer has changed its key.
 */
final class CutOffTruth {

  private record Place(long epoch, long offset) {
    boolean isBefore(OfferedWrite write) {
      return epoch < write.epoch() || (epoch == write.epoch() && offset < write.offset());
    }
  }

  private final Set<Key> operations = new HashSet<>();

  /** The place where each operation was first appended, to any log. */
  private final Map<Key, Place> firstPlaces = new HashMap<>();

  private final Set<String> values = new HashSet<>();

  void onAppend(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.isOfferable()) {
        firstPlaces.merge(
            Operations.bare(cursor),
            new Place(record.epoch(), cursor.offset()),
            (one, other) -> one.epoch <= other.epoch ? one : other);
      }
    }
  }

  void onLost(Collection<LogRecord> lost) {
    for (LogRecord record : lost) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        operations.add(Operations.bare(cursor));
        values.add(valueOrEmpty(cursor));
      }
    }
  }

  boolean wasCutOff(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (!wasCutOff(Operations.bare(cursor))) {
        return false;
      }
    }
    return true;
  }

  boolean wasCutOff(Key operation) {
    return operations.contains(operation);
  }

  /**
   * Checks a truncated write that was offered to the leader and written again. Fails if it is not
   * in the committed log. Also fails if its key was changed between the cut offset and the write,
   * by anything but a write that was first appended before it, and is EVENTUAL, or of its epoch or
   * offer.
   */
  void onOfferPlaced(OfferedWrite write, PeerMessage.Offer offer, Records committed) {
    long cutOffset = offer.cutOffset();
    List<Place> offered =
        offer.writes().stream().map(each -> new Place(each.epoch(), each.offset())).toList();
    Key operation = Operations.bare(write.operation());
    Failure.require(
        wasCutOff(operation),
        "the write at offset {} was offered, but had not been cut off",
        write.offset());
    String key = Keys.text(write.key());
    for (LogRecord record : committed.all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      for (Place noted = null; cursor.next(); noted = notedOrNull(cursor)) {
        if (cursor.offset() >= cutOffset) {
          if (Operations.bare(cursor).equals(operation)) {
            return;
          }
          Place first = firstPlaces.get(Operations.bare(cursor));
          Failure.require(
              !Keys.isChangedBy(cursor, key)
                  || (first != null
                      && first.isBefore(write)
                      && Operation.isOfferable(write.operation()))
                  || (noted != null
                      && noted.isBefore(write)
                      && (noted.epoch == write.epoch() || offered.contains(noted))),
              "an offer won against something newer, at offset {}",
              cursor.offset());
        }
      }
    }
    throw new Failure("an offered write was reported as placed, but is not committed: " + write);
  }

  /** Returns where the next operation was cut off, if the cursor is at a note that says so. */
  private static @Nullable Place notedOrNull(OperationCursor cursor) {
    if (cursor.kind() != Operation.Kind.NO_OP || !cursor.isJoined()) {
      return null;
    }
    ByteBuffer note = ByteBuffer.wrap(cursor.value().toByteArray()).order(ByteOrder.LITTLE_ENDIAN);
    return new Place(note.getLong(), note.getLong());
  }

  /**
   * Fails if a confirmed EVENTUAL write has disappeared. It must have been committed at some time,
   * or be known as cut off, or still be in the log of a disk that is no longer used. Each value is
   * written only once.
   */
  void requireNothingIsLost(Collection<OperationRecord> history, Collection<Records> logs) {
    requireEach(
        history,
        new HashSet<>(values),
        logs,
        "a confirmed EVENTUAL write is lost without a trace: ");
  }

  /** Fails unless each confirmed EVENTUAL write is in one of the committed logs. */
  void requireAllIsCommitted(Collection<OperationRecord> history, Collection<Records> logs) {
    requireEach(
        history, new HashSet<>(), logs, "a planned move has lost a confirmed EVENTUAL write: ");
  }

  private static void requireEach(
      Collection<OperationRecord> history,
      Set<String> known,
      Collection<Records> logs,
      String failure) {
    logs.forEach(log -> add(log, known));
    for (OperationRecord write : history) {
      @Nullable String value = write.action().valueAfter();
      if (write.isConfirmedWrite()
          && write.invocation().level() == Consistency.EVENTUAL
          && value != null
          && !known.contains(value)) {
        throw new Failure(failure + write);
      }
    }
  }

  private static void add(Records records, Set<String> known) {
    for (LogRecord record : records.all()) {
      OperationCursor cursor = new OperationCursor().wrap(record);
      while (cursor.next()) {
        known.add(valueOrEmpty(cursor));
      }
    }
  }

  private static String valueOrEmpty(OperationCursor cursor) {
    return cursor.kind() == Operation.Kind.PUT ? Keys.valueOf(cursor) : "";
  }
}
