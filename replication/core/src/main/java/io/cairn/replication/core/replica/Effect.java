package io.cairn.replication.core.replica;

import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import java.util.List;

/** A step that a replica asks its caller to take. The caller carries out effects in their order. */
public sealed interface Effect {

  /**
   * A change of the log, or a report about writes that were cut off from it. These effects must
   * reach the log in order, perhaps on another thread.
   */
  sealed interface ForLog extends Effect {}

  /**
   * The answer to a read or write request. It is carried out even after the replica has stopped.
   */
  sealed interface Answer extends Effect {}

  /** Append the record, and report {@link Input.LogDurable} once it is fsynced. */
  record Append(LogRecord record) implements ForLog {}

  /**
   * Cut off the log from this offset on, then report {@link Input.LogDurable}. The removed records
   * were never committed, unless an {@link InDoubt} has preceded this.
   *
   * @param lost the records that are cut off and still known, oldest first. Some of them may have
   *     been confirmed as EVENTUAL.
   */
  record CutLog(long endOffset, List<LogRecord> lost) implements ForLog {}

  /**
   * Lets the log delete records.
   *
   * @param beforeOffset no replica needs the log below this offset
   * @param ifShortBeforeOffset only replicas outside the ISR need the log below this offset, which
   *     is at least {@code beforeOffset}. A log that is short of space does not wait for them.
   */
  record TrimLog(long beforeOffset, long ifShortBeforeOffset) implements ForLog {
    public TrimLog(long beforeOffset) {
      this(beforeOffset, beforeOffset);
    }

    public long beforeOffset(boolean isShortOfSpace) {
      return isShortOfSpace ? ifShortBeforeOffset : beforeOffset;
    }
  }

  /**
   * The leader has answered the offer of the writes that were cut off from this replica's log.
   * Report the result to the operator.
   *
   * @param placed writes that are now committed as writes of the leader
   * @param superseded writes whose keys have a newer value
   * @param outOfReach writes for which the leader can no longer determine whether a newer value
   *     exists
   */
  record OfferSettled(
      List<OfferedWrite> placed, List<OfferedWrite> superseded, List<OfferedWrite> outOfReach)
      implements ForLog {}

  /**
   * Writes that may have been acknowledged are cut off from the log: see {@link InDoubtWrites}.
   * Keep the report for the operator, before the {@link CutLog} that follows it. A second report
   * with the same epoch and offset tells how their offer has ended.
   *
   * @param epoch the epoch of the first write
   * @param offset the offset of the first write
   * @param placed the writes that the leader has committed again
   * @param overwritten the writes whose keys have a newer value
   */
  record InDoubt(long epoch, long offset, int writes, int placed, int overwritten)
      implements ForLog {
    /** Returns the number of writes that the shard still lacks. */
    public int missing() {
      return writes - placed - overwritten;
    }
  }

  /**
   * Read records from this offset on, at least one and as many as fit into {@code maxBytes}, and
   * report {@link Input.LogRead}. Not urgent. There is at most one such read at a time for each
   * peer, and one for the replica itself.
   */
  record ReadLog(ProcessId to, long fromOffset, int maxBytes) implements Effect {}

  /**
   * Apply a committed record to the store, then report {@link Input.Applied}. Records come in the
   * order of the log.
   */
  record Apply(LogRecord record) implements Effect {}

  /** Send the message, or drop it if there is no connection. */
  record Send(ProcessId to, PeerMessage message) implements Effect {}

  /**
   * Send the message to the replica of another shard, which may be in this process. It may get
   * lost.
   */
  record SendToShard(int shard, ProcessId to, PeerMessage message) implements Effect {}

  /**
   * Read the first keys of the range from the store, at least one and as many as fit into {@code
   * maxBytes}, and report {@link Input.KeysRead}. Not urgent. If the store cannot be read, report
   * nothing.
   *
   * @param plan the merge for which the keys are copied
   */
  record ReadKeys(ShardKeys.MergePlan plan, KeySelection.Range range, int maxBytes)
      implements Effect {}

  /** Propose new in-sync replicas. The replica sees the result in the metadata. */
  record ProposeIsr(IsrChange.AlterIsr change) implements Effect {}

  /**
   * Propose that this leader resigns. The effect is repeated until this replica no longer leads.
   */
  record Resign(IsrChange.Resign change) implements Effect {}

  /**
   * Propose that the shard is split or merged, or that a merge is given up. The replica sees the
   * result in the metadata.
   */
  record ProposeKeys(MetadataChange change) implements Effect {}

  /**
   * Replace log and store by a snapshot of another in-sync replica, then build a new replica on
   * them. The current replica takes no further part.
   *
   * @param lost the records that are not known to be committed, oldest first. Some of them may have
   *     been confirmed as EVENTUAL.
   */
  record Rebuild(String reason, List<LogRecord> lost) implements Effect {}

  /**
   * The answer to {@link Input.Withdraw}. The node may delete log and store.
   *
   * @param lost records that are not known to be committed, and that perhaps no other replica has
   */
  record Withdrawn(List<LogRecord> lost) implements Effect {}

  /** The write has this result. */
  record CompleteWrite(Proposal proposal, WriteResult result) implements Answer {}

  /**
   * Resume the read that waits at this barrier. After a COMMITTED barrier it may return what it
   * saw. After an APPLIED barrier it may read the store.
   */
  record CompleteRead(ReadBarrier barrier) implements Answer {}

  /** The answer to a PAUSE barrier: the shard's keys, and the end of its log. */
  record Paused(ReadBarrier barrier, Frontier.Span bound) implements Answer {}

  /** The read cannot be answered here. */
  record FailRead(ReadBarrier barrier, WriteResult.Refusal reason) implements Answer {}

  /** Stop the node. */
  record Halt(String reason) implements Effect {}
}
