package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.World;
import java.util.List;

/**
 * Makes disks of a healthy cluster sick. If it is one, all shards must serve without it within 15
 * s. If all crawl, no node may count as failed.
 */
final class Sickness {
  private static final int LIMIT_MICROS = 15_000_000;

  private final Cluster cluster;
  private final World world;
  private final Runnable step;

  /**
   * @param step handles an event
   */
  Sickness(Cluster cluster, Runnable step) {
    this.cluster = cluster;
    this.step = step;
    world = cluster.world;
  }

  void run(Runnable newClient) {
    if (cluster.metadata().shards().values().stream()
        .anyMatch(shard -> shard.replicas().size() < 3)) {
      return; // that shard needs all its replicas
    }
    world.network.keepOrder();
    cluster.authority.apply(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 0));
    // Earlier faults must be forgotten, and messages out of order must have arrived.
    pass(() -> {});
    newClient.run();
    if (world.chance.perMille(250)) {
      slowAll();
    } else {
      sickenLeader();
    }
    cluster.nodes().forEach(node -> node.disk().delay.end());
  }

  private void slowAll() {
    int micros = world.chance.between(100_000, 2_000_000);
    cluster
        .nodes()
        .forEach(node -> node.disk().delay.begin(world, world.chance.between(micros, 2 * micros)));
    List<NodeMetadata> alive =
        cluster.metadata().nodes().values().stream().filter(NodeMetadata::alive).toList();
    pass(() -> {
      if (!alive.stream()
          .allMatch(node -> cluster.metadata().isElectable(node.process().member()))) {
        throw new Failure("a node counts as failed, although all disks are slow");
      }
    });
  }

  private void sickenLeader() {
    ShardMetadata first = world.chance.pick(cluster.metadata().shardsByKey());
    int sick = world.chance.pick(first.isr()).nodeId();
    world.log(() -> "the disk of node " + sick + " is sick");
    cluster.node(sick).disk().delay.begin(world);
    // A new leader cannot even begin its epoch, so all its followers seem to lag.
    if (world.shape.options().replication().isrLagTicks() >= 10) {
      cluster.authority.apply(new IsrChange.Transfer(first.shard(), first.epoch(), sick));
    }
    pass(() -> {});
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      if (shard.memberOrNull(sick) != null || !Outage.serves(cluster, shard)) {
        throw new Failure("a sick disk holds up shard " + shard.shard() + " for 15 s");
      }
    }
  }

  private void pass(Runnable check) {
    long end = world.nowMicros() + LIMIT_MICROS;
    while (world.nowMicros() < end) {
      step.run();
      check.run();
    }
  }
}
