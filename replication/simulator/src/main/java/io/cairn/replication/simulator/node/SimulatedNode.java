package io.cairn.replication.simulator.node;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Network;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A machine with a disk and a clock. It runs one process at a time. */
public final class SimulatedNode {
  private final Cluster cluster;
  private final World world;
  private final int id;
  private final int place;
  private NodeDisk disk;

  /** The real disk while it is unmounted and an empty one takes its place; otherwise null. */
  private @Nullable NodeDisk unmounted;

  /** True if the folder of the shard will be missing at the next start. */
  private boolean folderIsMissing;

  /** True if no process will be started on it again. */
  private boolean retired;

  private boolean isOff;
  private @Nullable SimulatedProcess process;

  /** The length of this node's clock ticks, in thousandths of the nominal length. */
  private int clockRate;

  /** The member of the last process, whose log and vote are on the disk. */
  @Nullable RaftMember lastRaftMember;

  private long pausedUntilMicros;
  private int starts;
  private final Set<Long> incarnations = new HashSet<>();

  /** How far the wall clock is ahead of real time. */
  private long wallAheadMillis;

  SimulatedNode(Cluster cluster, int id) {
    this.cluster = cluster;
    world = cluster.world;
    this.id = id;
    place = id;
    disk = new NodeDisk(cluster);
    // In the liveness mode a tick takes 50 ms of the monotonic clock, as in a real node.
    clockRate =
        world.shape.has(Trait.LASTING_FAULT)
            ? (int) (1_000_000 / nanosPerMicro() + 1)
            : clockRate(world.chance);
  }

  /** Makes a machine with a copy of another one's disk. */
  private SimulatedNode(SimulatedNode original, int place) {
    cluster = original.cluster;
    world = original.world;
    id = original.id;
    this.place = place;
    disk = original.disk.copy();
    clockRate = clockRate(world.chance);
  }

  private static int clockRate(Chance chance) {
    return chance.coin() ? 1000 : chance.between(600, 1600);
  }

  /** Returns another machine with a copy of this one's disk, and so with its node id. */
  SimulatedNode duplicate(int otherPlace) {
    return new SimulatedNode(this, otherPlace);
  }

  public int id() {
    return id;
  }

  /**
   * Returns this machine's number in the {@link Network}. Two machines with the same node id have
   * different numbers.
   */
  public int place() {
    return place;
  }

  /** Returns the address for other nodes. In runs with operator faults it changes now and then. */
  String address() {
    return world.shape.has(Trait.OPERATOR_FAULTS)
        ? "place" + place + ":" + starts / 2
        : "place" + place;
  }

  /** Returns the name in the transcript. */
  String name() {
    return place == id ? "n" + id : "n" + id + "'";
  }

  public NodeDisk disk() {
    return disk;
  }

  public @Nullable SimulatedProcess processOrNull() {
    return process;
  }

  long ofClock(long micros) {
    return micros * clockRate / 1000;
  }

  /** Returns the clock for leases, which has an arbitrary origin and runs slightly fast or slow. */
  long nanos() {

    return world.nowMicros() * nanosPerMicro() + (place - 2) * 3_000_000_000L;
  }

  /** Returns the wall clock. It runs like the monotonic clock, except when it is set. */
  long wallMillis() {
    return 1_000_000 + world.nowMicros() * nanosPerMicro() / 1_000_000 + wallAheadMillis;
  }

  private long nanosPerMicro() {
    return 985L + 7 * place % 31;
  }

  public void setWallClock(long aheadMillis) {
    world.log(() -> name() + " has its wall clock " + aheadMillis + " ms ahead");
    wallAheadMillis = aheadMillis;
    cluster.truth.expiries.onWallClockSet(aheadMillis);
  }

  // Start and end

  public void start() {
    if (process == null && !retired && !isOff && hasFolder()) {
      starts++;
      process = new SimulatedProcess(cluster, this, disk);
      incarnations.add(process.self().incarnation());
      process.start();
    }
  }

  /** Starts no further process until {@link #switchOn}. */
  public void keepOff() {
    isOff = true;
  }

  public void switchOn() {
    isOff = false;
    start();
  }

  /** True if this machine has started the process. */
  boolean hasRun(long incarnation) {
    return incarnations.contains(incarnation);
  }

  /**
   * Returns true if the node may open the folders of its shards. If not, an operator puts the
   * folder back, and the node starts later.
   */
  private boolean hasFolder() {
    if (!folderIsMissing || disk.folders.isEmpty()) {
      folderIsMissing = false;
      return true;
    }
    folderIsMissing = false;
    switch (cluster.parts.folder(null, disk.storeId.toString(), true)) {
      case SAME, NEW -> {
        disk.emptyFolders();
        return true;
      }
      case MISSING, FOREIGN -> {
        world.log(() -> name() + " does not start: its folder is missing");
        world.count(Event.MISSING_FOLDERS);
        startIn(world.chance.between(1_000, 1_000_000));
      }
    }
    return false;
  }

  int starts() {
    return starts;
  }

  void startIn(long micros) {
    world.schedule(micros, this::start);
  }

  /** Kills the process, and loses what was not fsynced. Another process starts later. */
  public void crash() {
    SimulatedProcess old = process;
    if (old == null) {
      return;
    }
    process = null;
    old.log(() -> "crash");
    old.end();
    for (Folder folder : disk.folders.values()) {
      folder.log.crash(world.chance);
      folder.store.crash(world.chance);
    }
    world.count(Event.CRASHES);
    Chance chance = world.chance;
    startIn(chance.coin() ? chance.between(500, 50_000) : chance.between(50_000, 2_000_000));
  }

  /** Crashes, and loses the commit marks too, which are fsynced only now and then. */
  public void cutPower() {
    crash();
    disk.folders.values().forEach(folder -> folder.mark = CommitMark.NONE);
  }

  /** The process has closed its files. */
  void onClosed() {
    process = null;
    world.count(Event.STOPS);
    startIn(world.chance.between(1_000, 1_000_000));
  }

  /**
   * The process has found that its disk is an old copy. The operator replaces the disk with an
   * empty one.
   */
  void onOutdated(SimulatedProcess outdated, Registration.Standing standing) {
    if (cluster.node(id) != this) {
      retire();
      return;
    }
    Failure.require(
        standing == Registration.Standing.OLD_COPY && disk.hasTwin(),
        "node {} has ended, but its disk is not an old copy",
        id);
    outdated.end();
    process = null;
    world.count(Event.OLD_COPIES);
    cluster.truth.onWiped(disk.storeId);
    disk = new NodeDisk(cluster);
    startIn(world.chance.between(1_000, 1_000_000));
  }

  /**
   * The cluster believes that another process runs as this node. A copied machine then shuts down
   * for good. The real node restarts and tries again; it was refused because the cluster still
   * expects it at its previous address.
   */
  void onRefused() {
    if (cluster.node(id) == this) {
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

  /** Replaces the disk by an older copy. */
  public void restore(NodeDisk copy) {
    crash();
    world.log(() -> "n" + id + " restored from an old copy");
    world.count(Event.RESTORES);
    copy.takePlaceOf(disk);
    disk = copy;
  }

  /** Replaces the disk by an empty one for good. */
  public void wipe() {
    crash();
    world.log(() -> "n" + id + " wiped");
    cluster.truth.onWiped(disk.storeId);
    world.count(Event.WIPES);
    disk = new NodeDisk(cluster);
  }

  /** The data directory is not mounted, and the next process finds an empty one. */
  public void unmount() {
    crash();
    world.log(() -> name() + " unmounted");
    world.count(Event.UNMOUNTS);
    unmounted = disk;
    disk = new NodeDisk(cluster);
  }

  public boolean isUnmounted() {
    return unmounted != null;
  }

  /** Discards the unmounted disk, because the node now runs on another machine. */
  void forgetUnmounted() {
    unmounted = null;
  }

  /** Mounts the data directory again. Whatever was written while it was unmounted is lost. */
  public void remount() {
    crash();
    world.log(() -> name() + " mounted again");
    cluster.truth.onWiped(disk.storeId);
    disk = Invariant.checkPresent(unmounted, "a data directory");
    unmounted = null;
  }

  /** The next process does not find the folder of its shard. */
  public void loseFolder() {
    crash();
    folderIsMissing = true;
  }

  public void pause(long micros) {
    pausedUntilMicros = Math.max(pausedUntilMicros, world.nowMicros() + micros);
  }

  public void endFaults() {
    pausedUntilMicros = 0;
    disk.folders.values().forEach(folder -> folder.log.failing = false);
    setSpace(LogSpace.AVAILABLE);
    start();
  }

  /** Returns how long the processes are still paused; 0 if they run. */
  long pausedForMicros() {
    return Math.max(0, pausedUntilMicros - world.nowMicros());
  }

  /** Runs an action in the process that runs now, if there is one. */
  public void run(Consumer<SimulatedProcess> action) {
    SimulatedProcess running = process;
    if (running != null) {
      running.schedule(0, () -> action.accept(running));
    }
  }

  public void setSpace(LogSpace space) {
    disk.space = space;
    disk.folders.values().forEach(folder -> folder.log.space = space);
    run(running -> running.hear(new Input.LogSpaceChanged(disk.space)));
  }
}
