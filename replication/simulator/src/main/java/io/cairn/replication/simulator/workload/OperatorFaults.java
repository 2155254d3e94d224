package io.cairn.replication.simulator.workload;

import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.NodeDisk;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.Map;
import java.util.TreeMap;

/**
 * Simulates operators' mistakes. They restore an old copy of a data directory, start a copy beside
 * the original, or start a node while its data directory or the folder of a shard is not mounted.
 */
public final class OperatorFaults {
  private final Cluster cluster;
  private final World world;
  private final Nemesis nemesis;
  private final Chance chance;
  private final Map<Integer, NodeDisk> backups = new TreeMap<>();

  public OperatorFaults(Cluster cluster, Nemesis nemesis) {
    this.cluster = cluster;
    this.nemesis = nemesis;
    world = cluster.world;
    chance = world.chance;
  }

  public void start() {
    int pauseMicros =
        world.shape.has(Trait.RESHAPING)
            ? 2_000_000
            : Math.min(world.shape.nemesisMicros(), 500_000);
    if (world.shape.has(Trait.OLD_COPIES)) {
      world.repeat(pauseMicros, this::backUpOrRestore);
    }
    if (world.shape.has(Trait.OPERATOR_FAULTS)) {
      world.repeat(pauseMicros, this::strike);
    }
  }

  private void backUpOrRestore() {
    SimulatedNode node = chance.pick(cluster.nodes());
    NodeDisk copy = backups.get(node.id());
    if (copy == null || !copy.storeId.equals(node.disk().storeId)) {
      backups.put(node.id(), node.disk().copy());
    } else if (cluster.mayGoBack(node)) {
      backups.remove(node.id());
      node.restore(copy);
    }
  }

  private void strike() {
    SimulatedNode node = chance.pick(cluster.nodes());
    if (cluster.mayGoBack(node)) {
      switch (chance.between(1, 4)) {
        case 1, 2 -> maybeStartTwice(node);
        case 3 -> maybeUnmount(node);
        default -> node.loseFolder();
      }
    }
  }

  private void maybeStartTwice(SimulatedNode node) {
    if (cluster.second.maybeStart(node)) {
      switch (chance.between(1, 3)) {
        case 1 -> node.crash();
        case 2 -> nemesis.cutOffFromController(node.id(), chance.between(500_000, 4_000_000));
        default -> {} // the original runs, and keeps its place
      }
    }
  }

  private void maybeUnmount(SimulatedNode node) {
    if (!node.isUnmounted()) {
      node.unmount();
      world.schedule(chance.between(1_000, 2_000_000), () -> maybeRemount(node));
    }
  }

  private void maybeRemount(SimulatedNode node) {
    if (world.isLiveness() || !node.isUnmounted()) {
      return; // the node keeps its new directory
    }
    if (cluster.mayLose(node)) {
      node.remount();
    } else {
      world.schedule(chance.between(1_000, 500_000), () -> maybeRemount(node));
    }
  }
}
