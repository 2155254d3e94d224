package io.cairn.replication.simulator.node;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.SimulatedStore;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Applies committed records to the store of a replica, and flushes the store now and then. */
final class Applier {
  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final World world;
  private final Chance chance;
  private final SimulatedStore store;
  private final ArrayDeque<LogRecord> queue = new ArrayDeque<>();

  // Progress reports not yet delivered to the replica. Each queue is delivered in order.
  private final ArrayDeque<Input> reports = new ArrayDeque<>();
  private final ArrayDeque<Input> flushReports = new ArrayDeque<>();

  private final NavigableMap<Long, List<Runnable>> halts = new TreeMap<>();

  private boolean busy;

  Applier(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    world = process.world;
    chance = process.chance;
    store = replica.held.folder.store;
  }

  boolean isIdle() {
    return !busy && reports.isEmpty();
  }

  /** Applies the whole queue without delay. Used during recovery, before the replica serves. */
  void applyAllAtOnce() {
    while (!queue.isEmpty()) {
      store.apply(queue.remove());
      replica.step(new Input.Applied(store.appliedOffset()));
    }
  }

  void add(LogRecord record) {
    queue.add(record);
    if (!busy && replica.isRecovered()) {
      wake();
    }
  }

  /** Runs the task right after the first record that reaches the offset. */
  void haltAt(long offset, Runnable task) {
    halts.computeIfAbsent(offset, _ -> new ArrayList<>()).add(task);
    runHalts();
  }

  private void runHalts() {
    while (!halts.isEmpty() && halts.firstKey() <= store.appliedOffset()) {
      halts.pollFirstEntry().getValue().forEach(Runnable::run);
    }
  }

  private void wake() {
    busy = true;
    int apply = chance.between(5, 500);
    replica.schedule(process.stalls() ? 500L * apply : apply, this::applySome);
  }

  private void applySome() {
    for (int left = chance.between(1, Math.max(1, queue.size())); left > 0; left--) {
      LogRecord record = queue.remove();
      store.apply(record);
      runHalts();
      if (world.shape.has(Trait.SMALL_HEAPS) && chance.coin()) {
        replica.folder().mark = CommitMark.after(record);
      }
    }
    if (chance.perMille(world.faults().storeFailure())) {
      report(reports, new Input.DiskFailed("the store takes no more"));
      return;
    }
    report(reports, new Input.Applied(store.appliedOffset()));
    busy = false;
    if (!queue.isEmpty()) {
      wake();
    }
  }

  private void report(ArrayDeque<Input> where, Input report) {
    where.add(report);
    boolean late = chance.perMille(world.faults().lateReport());
    replica.schedule(
        late ? chance.between(1_000, 200_000) : chance.between(1, 100),
        () -> replica.step(where.remove()));
  }

  void rest() {
    replica.schedule(
        chance.between(20_000, 400_000),
        () -> {
          if (chance.perMille(world.faults().flush())) {
            store.flush();
            replica.log(() -> "flush");
            report(flushReports, new Input.Flushed(store.flushedOffset()));
          }
          rest();
        });
  }
}
