package io.cairn.replication.simulator.node;

import io.cairn.replication.core.cluster.BackupNoteReplicator;
import io.cairn.replication.simulator.world.Trait;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Does the I/O for the product's {@link BackupNoteReplicator} in one process. All simulated
 * restores have the same keys, and get growing leases. So the notes are one number: the newest
 * lease.
 */
public final class SimulatedNotes implements BackupNoteReplicator.Host {
  private static final int TIMEOUT_MILLIS = 10_000;

  private final SimulatedProcess process;
  private final BackupNoteReplicator rounds;
  private long newestLease;

  SimulatedNotes(SimulatedProcess process) {
    this.process = process;
    newestLease = process.disk().newestLease;
    rounds =
        new BackupNoteReplicator(
            process.nodeId(), process.agent(), process::nanos, process::after, this);
  }

  void start() {
    if (process.world.shape.has(Trait.OVERLAPPING_RESTORES)) {
      process.every(
          BackupNoteReplicator.EXCHANGE_EVERY_MILLIS, () -> rounds.exchangeWithNext(this::save));
    }
  }

  boolean holds(long lease) {
    return process.cluster.parts.holdsLease(rounds, () -> lease == newestLease);
  }

  /** Begins a restore. The callbacks are those of {@link BackupNoteReplicator#gather}. */
  public void grant(long lease, IntConsumer then, Runnable otherwise) {
    rounds.gather(
        _ -> {
          merge(lease);
          save();
          rounds.persist(true, then, otherwise);
        },
        otherwise);
  }

  private void merge(long lease) {
    newestLease = Math.max(newestLease, lease);
  }

  private void save() {
    process.disk().newestLease = newestLease;
  }

  @Override
  public void exchange(int nodeId, boolean needsDisk, Consumer<Boolean> then) {
    long own = newestLease;
    process.<Long>call(
        nodeId,
        TIMEOUT_MILLIS,
        (other, answer) -> other.notes().onNotes(own, answer),
        theirs -> {
          if (theirs != null) {
            merge(theirs);
          }
          then.accept(theirs != null);
        });
  }

  private void onNotes(long theirs, Consumer<Long> answer) {
    merge(theirs);
    process.schedule(
        process.handOffMicros(),
        () -> {
          save();
          answer.accept(newestLease);
        });
  }
}
