package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.Registration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A machine with a disk and a clock. It runs one process at a time. */
final class SimulatedNode {
  private final Simulation simulation;
  private final Parts parts;
  private final int id;
  private final int place;
  private NodeDisk disk;

  /** The real disk while it is unmounted and an empty one takes its place; otherwise null. */
  private @Nullable NodeDisk unmounted;

  /** True if the folder of the shard will be missing at the next start. */
  private boolean folderIsMissing;

  /** True if no process will be started on it again. */
  private boolean retired;

  private @Nullable SimulatedProcess process;

  /** The length of this node's clock ticks, in thousandths of the nominal length. */
  private int clockRate;

  private long pausedUntilMicros;
  private int starts;
  private final Set<Long> incarnations = new HashSet<>();

  SimulatedNode(Simulation simulation, Parts parts, int id) {
    this.simulation = simulation;
    this.parts = parts;
    this.id = id;
    place = id;
    disk = newDisk();
    clockRate = clockRate(simulation.chance);
  }

  /** Makes a machine with a copy of another one's disk. */
  private SimulatedNode(SimulatedNode original, int place) {
    simulation = original.simulation;
    parts = original.parts;
    id = original.id;
    this.place = place;
    disk = original.copyDisk();
    clockRate = clockRate(simulation.chance);
  }

  private static int clockRate(Chance chance) {
    return chance.coin() ? 1000 : chance.between(600, 1600);
  }

  /** Returns another machine with a copy of this one's disk, and so with its node id. */
  SimulatedNode duplicate(int otherPlace) {
    return new SimulatedNode(this, otherPlace);
  }

  private NodeDisk newDisk() {
    UUID storeId = simulation.chance.uuid();
    return new NodeDisk(
        simulation.counts.disks++, storeId, parts.store(), simulation.truth.newDisk(storeId));
  }

  int id() {
    return id;
  }

  /**
   * Returns this machine's number in the {@link Network}. Two machines with the same node id have
   * different numbers.
   */
  int place() {
    return place;
  }

  /** Returns the address for other nodes. In runs with operator faults it changes now and then. */
  String address() {
    return simulation.world.hasOperatorFaults()
        ? "place" + place + ":" + starts / 2
        : "place" + place;
  }

  /** Returns the name in the transcript. */
  String name() {
    return place == id ? "n" + id : "n" + id + "'";
  }

  NodeDisk disk() {
    return disk;
  }

  @Nullable SimulatedProcess processOrNull() {
    return process;
  }

  boolean holds(IsrMember member) {
    return member.nodeId() == id
        && member.storeId().equals(disk.storeId)
        && !disk.truth.isOld()
        && (disk.accepted || !disk.isCopy);
  }

  long ofClock(long micros) {
    return micros * clockRate / 1000;
  }

  /** Returns the clock for leases, which has an arbitrary origin and runs slightly fast or slow. */
  long nanos() {
    long nanosPerMicro = 985L + 7 * place % 31;
    return simulation.nowMicros() * nanosPerMicro + (place - 2) * 3_000_000_000L;
  }

  // Start and end

  void start() {
    if (process == null && !retired && hasFolder()) {
      starts++;
      process = new SimulatedProcess(simulation, parts, this, disk);
      incarnations.add(process.self().incarnation());
      process.start();
    }
  }

  /** True if the process runs or ran on this machine. Its messages may arrive after its end. */
  boolean hasRun(long incarnation) {
    return incarnations.contains(incarnation);
  }

  /**
   * Returns true if the node may open the folder of its shard. If not, an operator puts the folder
   * back, and the node starts later.
   */
  private boolean hasFolder() {
    if (!folderIsMissing) {
      return true;
    }
    folderIsMissing = false;
    switch (parts.folder(null, disk.storeId.toString(), !disk.starts.isEmpty())) {
      case SAME, NEW -> {
        disk = disk.withEmptyFolder(parts.store());
        return true;
      }
      case MISSING, FOREIGN -> {
        simulation.log(() -> name() + " does not start: its folder is missing");
        simulation.counts.missingFolders++;
        startIn(simulation.chance.between(1_000, 1_000_000));
      }
    }
    return false;
  }

  int starts() {
    return starts;
  }

  void startIn(long micros) {
    simulation.schedule(micros, this::start);
  }

  /** Kills the process, and loses what was not forced. Another process starts later. */
  void crash() {
    SimulatedProcess old = process;
    if (old == null) {
      return;
    }
    process = null;
    old.log(() -> "crash");
    old.end();
    disk.log.crash(simulation.chance);
    disk.store.crash(simulation.chance);
    simulation.counts.crashes++;
    Chance chance = simulation.chance;
    startIn(chance.coin() ? chance.between(500, 50_000) : chance.between(50_000, 2_000_000));
  }

  /** The process has closed its files. */
  void onClosed() {
    process = null;
    simulation.counts.stops++;
    startIn(simulation.chance.between(1_000, 1_000_000));
  }

  /**
   * The process has found that its disk is an old copy. The operator replaces the disk with an
   * empty one.
   */
  void onOutdated(SimulatedProcess outdated, Registration.Standing standing) {
    if (simulation.node(id) != this) {
      retire();
      return;
    }
    Failure.require(
        standing == Registration.Standing.OLD_COPY && disk.isCopy,
        "node {} has ended, but its disk is not an old copy",
        id);
    outdated.end();
    process = null;
    simulation.counts.oldCopies++;
    simulation.truth.onWiped(disk.storeId);
    disk = newDisk();
    startIn(simulation.chance.between(1_000, 1_000_000));
  }

  /**
   * The cluster believes that another process runs as this node. A copied machine then shuts down
   * for good. The real node restarts and tries again; it was refused because the cluster still
   * expects it at its previous address.
   */
  void onRefused() {
    if (simulation.node(id) == this) {
      crash();
    } else {
      retire();
    }
  }

  private void retire() {
    SimulatedProcess last = process;
    retired = true;
    process = null;
    if (last != null) {
      last.end();
    }
  }

  boolean isRetired() {
    return retired;
  }

  NodeDisk copyDisk() {
    return disk.copy(simulation.counts.disks++, parts.store());
  }

  /** Replaces the disk by an older copy. */
  void restore(NodeDisk copy) {
    crash();
    simulation.log(() -> "n" + id + " restored from an old copy");
    simulation.counts.restores++;
    simulation.truth.onRestored(copy.storeId, copy.truth);
    disk = copy;
  }

  /** Replaces the disk by an empty one for good. */
  void wipe() {
    crash();
    simulation.log(() -> "n" + id + " wiped");
    simulation.truth.onWiped(disk.storeId);
    simulation.counts.wipes++;
    disk = newDisk();
  }

  /** The data directory is not mounted, and the next process finds an empty one. */
  void unmount() {
    crash();
    simulation.log(() -> name() + " unmounted");
    simulation.counts.unmounts++;
    unmounted = disk;
    disk = newDisk();
  }

  boolean isUnmounted() {
    return unmounted != null;
  }

  /** Discards the unmounted disk, because the node now runs on another machine. */
  void forgetUnmounted() {
    unmounted = null;
  }

  /** Mounts the data directory again. Whatever was written while it was unmounted is lost. */
  void remount() {
    crash();
    simulation.log(() -> name() + " mounted again");
    simulation.truth.onWiped(disk.storeId);
    disk = Invariant.checkPresent(unmounted, "a data directory");
    unmounted = null;
  }

  /** The next process does not find the folder of its shard. */
  void loseFolder() {
    crash();
    folderIsMissing = true;
  }

  void pause(long micros) {
    pausedUntilMicros = Math.max(pausedUntilMicros, simulation.nowMicros() + micros);
  }

  void endFaults() {
    pausedUntilMicros = 0;
    disk.log.failing = false;
    disk.log.space = LogSpace.AVAILABLE;
    if (process != null) {
      process.endFaults();
    }
    start();
  }

  /** Returns how long the processes are still paused; 0 if they run. */
  long pausedForMicros() {
    return Math.max(0, pausedUntilMicros - simulation.nowMicros());
  }

  void onMetadata(ClusterMetadata metadata) {
    SimulatedProcess running = process;
    if (running != null) {
      running.schedule(0, () -> running.onMetadata(metadata));
    }
  }

  void receive(Request request) {
    SimulatedProcess running = process;
    if (running != null) {
      running.schedule(0, () -> running.receive(request));
    }
  }
}
