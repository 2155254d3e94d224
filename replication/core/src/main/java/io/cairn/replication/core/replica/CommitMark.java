package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;

/**
 * States that the record of this epoch which ends at this offset is committed. That never becomes
 * false, so a mark may outlive the log that it was taken from.
 */
public record CommitMark(long epoch, long endOffset) {
  public static final CommitMark NONE = new CommitMark(0, 0);

  public static CommitMark after(LogRecord committed) {
    return new CommitMark(committed.epoch(), committed.endOffset());
  }

  /**
   * Returns the offset below which a log is known to be committed. The mark counts only if the log
   * has its record, and thus all earlier ones (I6): an old copy may have others at these offsets.
   */
  public long highWatermark(ReplicaLog log, long appliedOffset) {
    boolean counts =
        endOffset > appliedOffset
            && endOffset <= log.endOffset()
            && epoch == EpochHistory.epochBefore(log.epochHistory(), endOffset);
    return counts ? endOffset : appliedOffset;
  }

  public CommitMark newer(CommitMark other) {
    return (epoch == other.epoch ? endOffset > other.endOffset : epoch > other.epoch)
        ? this
        : other;
  }
}
