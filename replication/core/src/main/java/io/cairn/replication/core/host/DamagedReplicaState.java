package io.cairn.replication.core.host;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.CommitMark;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a damaged replica is known to have held. Decides whether its files may be the last copy of
 * acknowledged writes, and must therefore be kept (invariant I16).
 *
 * <p>The check is the same as for a healthy replica that joins a leader. The two histories show
 * where the logs diverge. A record after that offset counts as confirmed if it is known to be
 * committed, has an EVENTUAL write, or cannot be read. The others are the usual leftovers of a
 * failover.
 *
 * @param mark a committed record of the replica
 * @param committedOffset everything below it is known to be committed
 * @param endOffset the end of the records that the replica has not saved as cut off
 * @param hasStore false if only the log is left, because the store has made room for a copy
 */
public record DamagedReplicaState(
    ReplicaHistory history,
    CommitMark mark,
    long committedOffset,
    long endOffset,
    boolean hasStore) {

  /** The part of the replica's log that can still be read. */
  public interface Log<E extends Exception> {
    /** Visits the records that have an offset in [from, to). */
    void read(long from, long to, Consumer<LogRecord> visitor) throws E;
  }

  /**
   * Returns the records that the successor lacks, which are to be saved as cut off. Returns null if
   * it may lack acknowledged writes, so that the files must be kept.
   */
  public <E extends Exception> @Nullable List<LogRecord> leftoversOrNull(
      ReplicaHistory successor, Log<E> log) throws E {
    long common = history.commonEndOffset(successor);
    // A source may not know the epochs that the store was compared with before it was deleted.
    boolean wasCompared =
        !hasStore
            && successor.beginsAfter(mark.epoch())
            && common < committedOffset
            && !successor.lacks(mark);
    long from = wasCompared ? committedOffset : common;
    // A doubtful leader may also lack records that were committed after the replica's last mark.
    long confirmed = successor.doubtfulEpoch() > history.lastEpoch() ? endOffset : committedOffset;

    List<LogRecord> leftovers = new ArrayList<>();
    log.read(
        from,
        endOffset,
        record -> {
          if (wasCompared
              || record.type() == LogRecord.Type.EPOCH_START
              || (record.baseOffset() >= confirmed && !hasEventualWrite(record))) {
            leftovers.add(record);
          }
        });
    long explained = leftovers.stream().mapToLong(LogRecord::count).sum();
    return wasCompared || from + explained >= endOffset ? leftovers : null;
  }

  private static boolean hasEventualWrite(LogRecord record) {
    OperationCursor cursor = new OperationCursor().wrap(record);
    while (cursor.next()) {
      if (cursor.isOfferable()) {
        return true;
      }
    }
    return false;
  }
}
