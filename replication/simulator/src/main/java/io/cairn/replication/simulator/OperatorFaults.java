package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.NodeMetadata;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Simulates operators' mistakes: they start a copy of a data directory beside the original, or
 * start a node while its data directory or the folder of a shard is not mounted. In the same runs
 * nodes have different limits, and come back at other addresses.
 */
final class OperatorFaults {
  private final Simulation simulation;
  private final World world;
  private final Nemesis nemesis;
  private final Chance chance;

  /** A machine that runs on a copy of a node's data directory, and so has that node's id. */
  private @Nullable SimulatedNode second;

  OperatorFaults(Simulation simulation, World world, Nemesis nemesis) {
    this.simulation = simulation;
    this.world = world;
    this.nemesis = nemesis;
    chance = simulation.chance;
  }

  void start() {
    if (world.hasOperatorFaults()) {
      simulation.schedule(
          chance.between(1, Math.min(world.nemesisMicros(), 500_000)), this::strike);
    }
  }

  private void strike() {
    if (simulation.isLiveness()) {
      return;
    }
    SimulatedNode node = chance.pick(simulation.nodes());
    if (nemesis.mayLose(node) && nemesis.nobodyElseIsOld(node)) {
      switch (chance.between(1, 4)) {
        case 1, 2 -> maybeStartTwice(node);
        case 3 -> maybeUnmount(node);
        default -> node.loseFolder();
      }
    }
    start();
  }

  // A copy that runs twice

  void maybeStartTwice(SimulatedNode node) {
    if (second != null) {
      return; // only once in a run
    }
    SimulatedNode copy = node.duplicate(world.nodes() + 1);
    second = copy;
    simulation.log(() -> copy.name() + " is a copy");
    simulation.counts.secondProcesses++;
    copy.startIn(chance.between(1, 200_000));
    switch (chance.between(1, 3)) {
      case 1 -> node.crash();
      case 2 -> nemesis.cutOffFromController(node.id(), chance.between(500_000, 4_000_000));
      default -> {} // the original runs, and keeps its place
    }
  }

  boolean hasSecondProcess() {
    return second != null && !second.isRetired();
  }

  /** Returns all machines on which processes run. */
  List<SimulatedNode> machines() {
    List<SimulatedNode> machines = new ArrayList<>(simulation.nodes());
    if (second != null && !second.isRetired()) {
      machines.add(second);
    }
    return machines;
  }

  /** Returns the machine that a client reaches under a node id. */
  SimulatedNode machine(int nodeId) {
    return second != null && second.id() == nodeId && !second.isRetired() && chance.coin()
        ? second
        : simulation.node(nodeId);
  }

  /**
   * True if a copy would take the place of the only disk that has all committed records. No rule
   * can detect that, so Cairn promises nothing in this case. Also true for a late registration from
   * a copy that has already shut down.
   */
  boolean isHarmfulCopy(Register register) {
    SimulatedNode node = simulation.node(register.nodeId());
    return isSecond(register)
        && (!hasSecondProcess() || !nemesis.mayLose(node) || !nemesis.nobodyElseIsOld(node));
  }

  private boolean isSecond(Register register) {
    return second != null && second.hasRun(register.incarnation());
  }

  /**
   * The cluster has registered a process. If the process runs on the copy, the copy is the node
   * from now on, and the original must shut down.
   */
  void onRegistered(Register register, @Nullable NodeMetadata before) {
    SimulatedNode successor = second;
    if (successor == null || !isSecond(register)) {
      return;
    }
    Failure.require(
        before == null || !before.alive(),
        "a copy has taken the place of node {}, which still runs",
        register.nodeId());
    simulation.counts.takeovers++;
    SimulatedNode first = simulation.replace(successor);
    first.forgetUnmounted();
    simulation.truth.onWiped(first.disk().storeId);
    simulation.truth.onRestored(successor.disk().storeId, successor.disk().truth);
    first.disk().truth.replacedBy(successor.disk().truth);
    second = first;
  }

  // Missing mounts

  private void maybeUnmount(SimulatedNode node) {
    if (!node.isUnmounted()) {
      node.unmount();
      simulation.schedule(chance.between(1_000, 2_000_000), () -> maybeRemount(node));
    }
  }

  private void maybeRemount(SimulatedNode node) {
    if (simulation.isLiveness() || !node.isUnmounted()) {
      return; // the node keeps its new directory
    }
    if (nemesis.mayLose(node)) {
      node.remount();
    } else {
      simulation.schedule(chance.between(1_000, 500_000), () -> maybeRemount(node));
    }
  }
}
