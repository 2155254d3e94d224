package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.RetryWindow;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import java.util.List;

/** Something that happens to a replica. */
public sealed interface Input extends ReplicaEvent {

  /**
   * The next record of the log, which is durable. Only sent to a replica during recovery. The first
   * such record contains {@link Replica#recoverFromOffset}. That offset may be below the applied
   * offset, because the records also fill the {@link RetryWindow}.
   */
  record Recovered(LogRecord record) implements Input {}

  /**
   * The cluster has agreed on this metadata. Versions may be skipped or repeated.
   *
   * @param nowMillis see {@link Propose}
   * @param nowNanos see {@link Tick}
   * @param earliestMillis like {@code nowMillis}, but the earlier time if the nodes' clocks leave a
   *     doubt
   */
  record MetadataChanged(
      ClusterMetadata metadata, long nowMillis, long earliestMillis, long nowNanos)
      implements Input {}

  /**
   * Writes for the leader, in their order. They become as few records as the limits allow.
   *
   * @param nowMillis the wall clock, in milliseconds since 1970. It becomes the timestamp of the
   *     records, and decides nothing.
   * @param nowNanos see {@link Tick}
   */
  record Propose(List<Proposal> proposals, long nowMillis, long nowNanos) implements Input {}

  /**
   * Reads that must wait. They share one heartbeat round, in which the leader checks that it still
   * leads.
   */
  record Read(List<ReadBarrier> barriers) implements Input {}

  /**
   * Everything below the durable end is on this replica's disk.
   *
   * @param cuts how many {@link Effect.CutLog} had been carried out by then. A durable end from
   *     before a cut says nothing about the log after it.
   * @param logStartOffset the first offset that the log still has
   */
  record LogDurable(int cuts, long durableEndOffset, long logStartOffset) implements Input {}

  /**
   * The cluster has agreed that this node does not hold the shard, and the replica has seen that
   * metadata. The replica stops taking part in replication.
   */
  record Withdraw() implements Input {}

  /** The leader of this epoch is about to be moved, and lets new writes wait for a moment. */
  record Moving(long epoch) implements Input {}

  /** The log or the store is damaged. The replica stops, in any role, until it is replaced. */
  record Damaged() implements Input {}

  /**
   * The metadata says that everything below this offset is committed, and this replica's log has
   * the same records.
   */
  record Committed(long endOffset) implements Input {}

  /**
   * The recent write ids and the running clock of the shard from which this shard was split ({@link
   * Replica#inheritance}). This input is optional, and comes before the first metadata.
   *
   * @param window belongs to this replica from now on
   */
  record Inherited(RetryWindow window, ShardClock clock) implements Input {}

  /** Everything below this offset is in the store. */
  record Applied(long appliedOffset) implements Input {}

  /** Everything below this offset is in the store's files, so the log may delete it. */
  record Flushed(long flushedOffset) implements Input {}

  record LogSpaceChanged(LogSpace space) implements Input {}

  /**
   * The result of {@link Effect.ReadLog}.
   *
   * @param records consecutive records, of which the first begins at the offset; empty if the log
   *     no longer has that offset
   */
  record LogRead(ProcessId to, long fromOffset, List<LogRecord> records) implements Input {}

  /**
   * The result of {@link Effect.ReadKeys}.
   *
   * @param operations one {@link Operation#imported} for each key, in key order; empty if the range
   *     has no key
   */
  record KeysRead(Effect.ReadKeys read, List<byte[]> operations) implements Input {}

  /** From now on messages can be sent to this process. */
  record PeerConnected(ProcessId peer) implements Input {}

  /** A connection between this process and the peer was closed. */
  record PeerDisconnected(ProcessId peer) implements Input {}

  /**
   * A message from another replica.
   *
   * @param nowNanos when it arrived, as in {@link Tick}; or {@link #UNTIMED}
   */
  record Received(ProcessId from, PeerMessage message, long nowNanos) implements Input {
    /** The message counts as arriving at the next tick. */
    public static final long UNTIMED = Long.MIN_VALUE;

    public Received(ProcessId from, PeerMessage message) {
      this(from, message, UNTIMED);
    }
  }

  /**
   * Time has passed. The node sends ticks at regular intervals.
   *
   * @param nowNanos a clock that never goes back, read just before this input. Leases and the
   *     {@link ShardClock} depend on it. The clocks of two nodes may start anywhere, but their
   *     speeds must not differ by more than an eighth.
   */
  record Tick(long nowNanos) implements Input {}

  /** The log or the store has failed for good. From now on nothing is acknowledged. */
  record DiskFailed(String reason) implements Input {}
}
