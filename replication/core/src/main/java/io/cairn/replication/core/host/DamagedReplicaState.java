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
 * <p>The files are compared with their <i>successor</i>: the copy that is to replace them, or the
 * replicas on other nodes. As when a healthy replica joins a leader, the two histories of epochs
 * show the offset at which the logs diverge. A record after that offset may have been acknowledged
 * if it is known to be committed, has an EVENTUAL write (which is acknowledged before it is
 * committed), or cannot be read. The other records are <i>leftovers</i>: uncommitted records, such
 * as any failover truncates.
 *
 * @param history the replica's epochs and their end offsets
 * @param mark the epoch and end offset of a record of the replica that is known to be committed
 * @param committedOffset everything below it is known to be committed
 * @param endOffset the end of the replica's records, without any last ones that it has already
 *     saved to its file of truncated writes
 * @param hasStore false if only the log is left, because the store was deleted to make room for a
 *     copy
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
   * Returns the leftovers, which the caller saves as truncated writes before it deletes the files.
   * Returns null if the successor may lack acknowledged writes, so that the files must be kept.
   */
  public <E extends Exception> @Nullable List<LogRecord> leftoversOrNull(
      ReplicaHistory successor, Log<E> log) throws E {
    long common = history.commonEndOffset(successor);
    // A store is deleted only after a comparison has shown that nothing acknowledged is lost. The
    // copy may then come from a node whose history does not reach back to this replica's epochs, so
    // that the logs only seem to diverge early. The earlier comparison stands in that case, unless
    // the successor is certain to lack the marked record.
    boolean wasCompared =
        !hasStore
            && successor.beginsAfter(mark.epoch())
            && common < committedOffset
            && !successor.lacks(mark);
    long from = wasCompared ? committedOffset : common;
    // Records below this offset may be committed. If a later leader was forced, or elected without
    // a comparison of the logs (a doubtful epoch), it may lack committed records of which this
    // replica did not know that they were committed. Then any record may be one.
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
    // The files may go only if the leftovers account for every offset after the divergence. A
    // record that could not be read leaves a gap, as does one that may have been acknowledged.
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
