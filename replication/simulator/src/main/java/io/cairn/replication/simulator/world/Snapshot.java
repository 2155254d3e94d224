package io.cairn.replication.simulator.world;

import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A copy of a store, and the place where the log continues.
 *
 * @param clock the last {@link ShardClock} time that the store has applied from the log
 * @param offset the applied offset of the store
 * @param previousCrc the CRC of the record before the offset
 * @param previousEpoch the epoch of the record before the offset
 * @param history the epochs that its source knows
 */
public record Snapshot(
    Map<String, Versioned> entries,
    ShardClock.Mark clock,
    long offset,
    int previousCrc,
    long previousEpoch,
    ReplicaHistory history) {

  public Snapshot(
      Map<String, Versioned> entries, ShardClock.Mark clock, long offset, int crc, long epoch) {
    this(entries, clock, offset, crc, epoch, ReplicaHistory.of(List.of(), epoch, offset));
  }

  /** The snapshot of a shard without any write. */
  public static final Snapshot EMPTY = new Snapshot(Map.of(), ShardClock.Mark.NONE, 0, 0, 0);

  /** Copies a store, with the CRC and epoch of the last record that it has applied. */
  public static Snapshot of(SimulatedStore store, SimulatedLog log) {
    long offset = store.appliedOffset();
    if (offset == log.startOffset()) {
      return new Snapshot(
          store.copy(), store.clock(), offset, log.crcBeforeStart(), log.epochBeforeStart());
    }
    LogRecord last = log.endingAtOrAfter(offset);
    return new Snapshot(store.copy(), store.clock(), offset, last.crc(), last.epoch());
  }

  /** Returns this copy with the epochs of its source, as its receiver understands them. */
  public Snapshot with(ReplicaHistory sent) {
    ReplicaHistory known = sent.upTo(previousEpoch, offset);
    return new Snapshot(entries, clock, offset, previousCrc, previousEpoch, known);
  }

  /** Returns this copy as it is with a damaged block: a key is gone. */
  public Snapshot rotten() {
    TreeMap<String, Versioned> left = new TreeMap<>(entries);
    left.pollFirstEntry();
    return new Snapshot(left, clock, offset, previousCrc, previousEpoch);
  }
}
