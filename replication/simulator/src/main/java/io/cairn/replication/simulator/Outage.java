package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.RunningReplica;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.node.SimulatedProcess;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stops or kills all nodes of a healthy cluster in any order, and starts all but a few. Each shard
 * with a majority of its replicas must then serve.
 */
final class Outage {
  /** A node that stops stays in the metadata quorum for this long. */
  private static final int FAREWELL_MICROS = 300_000;

  private final Cluster cluster;
  private final World world;
  private final Runnable step;

  /**
   * @param step handles an event
   */
  Outage(Cluster cluster, Runnable step) {
    this.cluster = cluster;
    this.step = step;
    world = cluster.world;
  }

  /**
   * Clients work meanwhile only if each node holds each shard, so that the quorum ends with the
   * majority of the replicas. In a larger cluster the last replica would continue alone for them.
   */
  void run(Runnable newClient) {
    world.count(Event.OUTAGES);
    // A follower drops a record that has overtaken another, and may then leave the ISR as lagging.
    world.network.keepOrder();
    // The operator's last change may have arrived after the faults had ended.
    cluster.authority.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 0));
    boolean quorumEnds =
        cluster.metadata().shards().values().stream()
            .allMatch(shard -> shard.replicas().size() == cluster.nodes().size());
    List<SimulatedNode> running = new ArrayList<>(cluster.nodes());
    while (!running.isEmpty()) {
      if (quorumEnds && world.chance.coin()) {
        newClient.run();
      }
      pass(world.chance.between(1, 1_500_000));
      stop(takeAny(running));
      if (quorumEnds && running.size() < ShardMetadata.majority(cluster.nodes().size())) {
        cluster.authority.goAway(Integer.MAX_VALUE);
      }
    }
    List<SimulatedNode> down = new ArrayList<>(cluster.nodes());
    while (down.size() > world.shape.replicas() / 2) {
      takeAny(down).switchOn();
    }
    cluster.authority.endFaults();
    world.timeline.runToRest(step, this::whatIsMissingOrNull);
    down.forEach(SimulatedNode::switchOn);
  }

  private SimulatedNode takeAny(List<SimulatedNode> nodes) {
    return nodes.remove(world.chance.between(0, nodes.size() - 1));
  }

  private void stop(SimulatedNode node) {
    world.log(() -> "outage of node " + node.id());
    node.keepOff();
    if (world.chance.coin()) {
      node.run(process -> process.shutdown().begin());
      pass(FAREWELL_MICROS);
    }
    node.crash();
  }

  private void pass(int micros) {
    long end = world.nowMicros() + micros;
    while (world.nowMicros() < end) {
      step.run();
    }
  }

  private @Nullable String whatIsMissingOrNull() {
    ClusterMetadata metadata = cluster.metadata();
    for (ShardMetadata shard : metadata.shards().values()) {
      long running =
          shard.replicas().stream().filter(id -> cluster.node(id).processOrNull() != null).count();
      if (running >= ShardMetadata.majority(shard.replicas().size()) && !serves(cluster, shard)) {
        return "most replicas run, but shard " + shard.shard() + " takes no STRONG writes";
      }
    }
    return null;
  }

  static boolean serves(Cluster cluster, ShardMetadata shard) {
    SimulatedProcess process =
        shard.hasLeader() ? cluster.node(shard.leader()).processOrNull() : null;
    RunningReplica leader = process == null ? null : process.shards().replicaOrNull(shard.shard());
    return leader != null
        && leader.status().role() == Role.LEADER
        && !leader.status().lacksInSync();
  }
}
