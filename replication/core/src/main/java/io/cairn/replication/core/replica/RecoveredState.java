package io.cairn.replication.core.replica;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.List;

/**
 * The state of log and store when a process opens a replica.
 *
 * @param logStartOffset the first offset that the log still has
 * @param logEndOffset the end of the recovered log, all of which is on disk
 * @param lastRecordCrc the CRC of the log's last record; 0 if there has never been one
 * @param epochHistory see {@link ReplicaLog#epochHistory}
 * @param appliedOffset the store's applied offset
 * @param flushedOffset the store's flushed offset
 * @param highWatermark everything below is known to be committed. This is the applied offset, a
 *     {@link CommitMark}, or the log end if no other node could ever have led the shard.
 * @param reopened how often the same process has opened the replica before. It lets the replica
 *     ignore answers meant for those earlier instances.
 * @param clock the newest time of the shard's clock that the store has recorded, or {@link
 *     ShardClock.Mark#NONE}
 * @param transactions what the store knows of transactions over several shards
 */
public record RecoveredState(
    long logStartOffset,
    long logEndOffset,
    int lastRecordCrc,
    List<EpochStart> epochHistory,
    long appliedOffset,
    long flushedOffset,
    long highWatermark,
    int reopened,
    ShardClock.Mark clock,
    List<OpenTransactions.Entry> transactions) {

  /** Returns the epoch of the log's last record; 0 if there has never been one. */
  public long lastEpoch() {
    return epochHistory.isEmpty() ? 0 : epochHistory.get(epochHistory.size() - 1).epoch();
  }

  /** Returns the state of a new replica. */
  public static RecoveredState empty() {
    return new RecoveredState(0, 0, 0, List.of(), 0, 0, 0, 0, ShardClock.Mark.NONE, List.of());
  }

  /**
   * @throws Invariant.Violation if log and store do not fit together: operations between them are
   *     missing (I9), or the store has operations that the log has lost (I5)
   */
  public RecoveredState {
    epochHistory = List.copyOf(epochHistory);
    transactions = List.copyOf(transactions);
    Invariant.check(
        0 <= logStartOffset && logStartOffset <= logEndOffset,
        "the log start lies between 0 and the log end; log start, log end",
        logStartOffset,
        logEndOffset);
    Invariant.check(
        0 <= flushedOffset && flushedOffset <= appliedOffset,
        "the flushed offset lies between 0 and the applied offset; flushed, applied",
        flushedOffset,
        appliedOffset);
    Invariant.check(
        appliedOffset <= logEndOffset,
        "I5: the log ends before what the store holds; applied offset, log end",
        appliedOffset,
        logEndOffset);
    Invariant.check(
        logStartOffset <= appliedOffset,
        "I9: the log begins after what the store holds; log start, applied offset",
        logStartOffset,
        appliedOffset);
    Invariant.check(
        appliedOffset <= highWatermark && highWatermark <= logEndOffset,
        "I2: the high watermark lies between applied offset and log end; high watermark, log end",
        highWatermark,
        logEndOffset);
  }
}
