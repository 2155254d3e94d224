package io.cairn.replication.simulator.node;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.check.FolderTruth;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.SimulatedDisk;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes the log of a replica, and reads it for followers that are behind. Writing and reading run
 * independently, so a read may overtake a cut that was requested earlier.
 */
final class LogThread {
  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final World world;
  private final Chance chance;
  private final SimulatedLog log;
  private final FolderTruth truth;
  private final SimulatedDisk disk;
  private final ArrayDeque<Effect.ForLog> queue = new ArrayDeque<>();

  /** Reports on their way to the replica. */
  private final ArrayDeque<Input> reports = new ArrayDeque<>();

  private boolean busy;
  private boolean mustFsync;

  private int cuts;

  LogThread(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    world = process.world;
    chance = process.chance;
    log = replica.held.log;
    truth = replica.held.folder.truth;
    disk = replica.held.folder.log;
  }

  boolean isIdle() {
    return !busy && reports.isEmpty();
  }

  void add(Effect.ForLog effect) {
    queue.add(effect);
    if (!busy) {
      wake();
    }
  }

  private void wake() {
    busy = true;
    replica.schedule(
        process.stalls() ? chance.between(100, 300_000) : chance.between(1, 60),
        onDisk(this::work));
  }

  private Runnable onDisk(Runnable action) {
    return process.disk().delay.before(replica, action);
  }

  private void work() {
    maybeChangeSpace();
    maybeFail();
    try {
      mustFsync = false;
      for (Effect.ForLog effect = queue.poll(); effect != null; effect = queue.poll()) {
        carryOut(effect);
      }
      if (mustFsync) {
        int fsync = chance.between(100, 1_000);
        replica.schedule(process.stalls() ? 500L * fsync : fsync, onDisk(this::fsync));
      } else {
        busy = false;
      }
    } catch (ReplicaLog.LogFailedException failed) {
      report(new Input.DiskFailed(String.valueOf(failed.getMessage())));
    }
  }

  private void carryOut(Effect.ForLog effect) {
    switch (effect) {
      case Effect.Append append -> onAppend(append);
      case Effect.CutLog cut -> onCutLog(cut);
      case Effect.TrimLog trim -> onTrimLog(trim);
      // A real node reports these to its operator. The simulator's checks have already seen them.
      case Effect.InDoubt _, Effect.OfferSettled _ -> {}
    }
  }

  private void onAppend(Effect.Append append) {
    log.append(append.record());
    truth.onLogAppended(append.record());
    mustFsync = true;
  }

  private void onCutLog(Effect.CutLog cut) {
    log.truncate(cut.endOffset());
    truth.onLogCut(cut.endOffset());
    cuts++;
    reportDurable();
  }

  private void onTrimLog(Effect.TrimLog trim) {
    if (world.shape.has(Trait.BIT_ROT)) {
      replica.held.folder.epochs = replica.held.history();
    }
    log.trim(trim.beforeOffset(log.isShortOfSpace()));
    reportDurable();
  }

  private void fsync() {
    maybeFail();
    try {
      log.fsync();
    } catch (ReplicaLog.LogFailedException failed) {
      report(new Input.DiskFailed(String.valueOf(failed.getMessage())));
      return;
    }
    truth.onFsynced(disk.fsyncedEndOffset);
    busy = false;
    if (!queue.isEmpty()) {
      wake();
    }
    reportDurable();
  }

  private void reportDurable() {
    report(new Input.LogDurable(cuts, log.durableEndOffset(), log.startOffset()));
  }

  private void report(Input report) {
    reports.add(report);
    boolean late = chance.perMille(world.faults().lateReport());
    replica.schedule(
        late ? chance.between(1_000, 200_000) : chance.between(1, 100),
        () -> replica.step(reports.remove()));
  }

  private void maybeFail() {
    if (chance.perMille(world.faults().logFailure())) {
      replica.log(() -> "disk fails");
      disk.fail();
    }
  }

  private void maybeChangeSpace() {
    if (chance.perMille(world.faults().spaceChange())) {
      process.node().setSpace(chance.pick(List.of(LogSpace.values())));
    }
  }

  // Reads

  /** Schedules a read. It may overtake the appends and cuts that are still in the queue. */
  void read(Effect.ReadLog read) {
    boolean late = process.stalls();
    replica.schedule(
        late ? chance.between(1_000, 200_000) : chance.between(10, 2_000),
        onDisk(() -> readNow(read)));
  }

  private void readNow(Effect.ReadLog read) {
    Role role = replica.machine().status().role();
    if (role != Role.LEADER && role != Role.OPENING_EPOCH) {
      return; // only a leader needs the result
    }
    List<LogRecord> records = new ArrayList<>();
    long from = read.fromOffset();
    if (from >= log.startOffset()) {
      if (from >= log.endOffset()) {
        read(read); // the records have not reached the log yet
        return;
      }
      int bytes = 0;
      ReplicaLog.Reader reader = log.read(from);
      for (LogRecord record = reader.nextOrNull();
          record != null && (records.isEmpty() || bytes + record.lengthBytes() <= read.maxBytes());
          record = reader.nextOrNull()) {
        records.add(record);
        bytes += record.lengthBytes();
      }
      if (records.getFirst().baseOffset() != from) {
        read(read); // a queued cut has not reached the log yet
        return;
      }
    }
    replica.step(new Input.LogRead(read.to(), from, records));
  }
}
