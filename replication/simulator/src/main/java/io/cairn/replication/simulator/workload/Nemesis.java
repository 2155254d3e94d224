package io.cairn.replication.simulator.workload;

import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Network;
import io.cairn.replication.simulator.world.Strike;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * Causes large faults. Each run uses a subset of the kinds, and injects one of them at random
 * intervals.
 */
public final class Nemesis {

  /** How far a wall clock may be set from real time. */
  private static final int WALL_MILLIS = 8_000;

  /** The same for the only wrong clock. */
  private static final int FAR_OFF_MILLIS = 600_000;

  private final Cluster cluster;
  private final World world;
  private final Chance chance;

  public Nemesis(Cluster cluster) {
    this.cluster = cluster;
    world = cluster.world;
    chance = world.chance;
  }

  public void start() {
    world.repeat(world.shape.nemesisMicros(), this::strike);
    if (world.shape.has(Trait.BIT_ROT)) {
      world.repeat(1_000_000, this::rot);
    }
    if (world.shape.has(Trait.SICK_DISKS)) {
      world.repeat(4_000_000, this::sicken);
    }
    if (world.shape.has(Trait.WALL_CLOCK_JUMPS)) {
      world.repeat(2_000_000, this::setWallClocks);
    }
    if (world.shape.has(Trait.ONE_WRONG_CLOCK)) {
      SimulatedNode wrong = anyNode();
      world.repeat(2_000_000, () -> setWrongClock(wrong));
    }
  }

  /** Sometimes strikes at the delicate moments of a split or a merge. */
  public void onAgreed(MetadataChange change) {
    if (!world.shape.has(Trait.STRIKES_AT_RESHAPING) || world.isLiveness()) {
      return;
    }
    int leader =
        change instanceof SplitChange.Split split
            ? split.leader()
            : change instanceof MergeChange.Merge merge ? merge.leader() : NodeMetadata.NONE;
    if (leader != NodeMetadata.NONE && chance.perMille(300)) {
      int micros = chance.between(10_000, 4_000_000);
      isolate(cluster.node(leader), micros);
      cutOffFromController(leader, micros);
    } else if ((leader != NodeMetadata.NONE || change instanceof MergeChange)
        && chance.perMille(300)) {
      world.schedule(chance.maybe(1, chance.coin() ? 3_000 : 150_000), this::strike);
    }
  }

  /** Damages a folder. With one shard that may hit all replicas, else one node at a time. */
  private void rot() {
    SimulatedNode node = chance.coin() ? leader() : anyNode();
    boolean isAlone =
        cluster.nodes().stream().allMatch(other -> other == node || other.disk().isSound());
    boolean isAllowed =
        world.shape.has(Trait.ONE_SHARD)
            ? isAlone || chance.coin()
            : isAlone && cluster.mayLose(node);
    if (isAllowed && !world.isLiveness() && !node.disk().folders.isEmpty()) {
      int shard = chance.pick(List.copyOf(node.disk().folders.keySet()));
      world.log(() -> "nemesis: bit rot in shard " + shard + " of node " + node.id());
      world.count(Event.BIT_ROT);
      node.disk().rot(shard, chance.perMille(300));
    }
  }

  private void sicken() {
    SimulatedNode node = chance.coin() ? leader() : anyNode();
    world.log(() -> "nemesis: sick disk of node " + node.id());
    node.disk().delay.begin(world);
    world.schedule(chance.between(500_000, 8_000_000), node.disk().delay::end);
  }

  private void setWallClocks() {
    world.count(Event.CLOCK_JUMPS);
    int aheadMillis = chance.between(-WALL_MILLIS, WALL_MILLIS);
    (chance.coin() ? cluster.nodes() : List.of(anyNode()))
        .forEach(node -> node.setWallClock(aheadMillis));
  }

  private void setWrongClock(SimulatedNode node) {
    world.count(Event.CLOCK_JUMPS);
    node.setWallClock(chance.between(-FAR_OFF_MILLIS, FAR_OFF_MILLIS));
  }

  private void strike() {
    if (!world.shape.strikes().isEmpty() && !world.isLiveness()) {
      Strike kind = chance.pick(world.shape.strikes());
      world.log(() -> "nemesis: " + kind);
      strike(kind);
    }
  }

  private void strike(Strike kind) {
    switch (kind) {
      case CRASH -> anyNode().crash();
      case CRASH_LEADER -> leader().crash();
      case CRASH_ALL -> cluster.nodes().forEach(SimulatedNode::crash);
      case STOP -> anyNode().run(process -> process.shutdown().begin());
      case WIPE -> maybeWipe(anyNode());
      case PAUSE -> pause(anyNode());
      case PAUSE_LEADER -> pause(leader());
      case ISOLATE -> isolate(anyNode(), duration());
      case ISOLATE_LEADER -> isolate(leader(), duration());
      case ONE_WAY -> oneWay();
      case PARTITION -> partition();
      case FULL_DISK -> fillDisk(anyNode());
      case BREAK_CONNECTION -> cluster.connections.breakConnection(anyNode().id(), anyNode().id());
      case CONTROLLER_AWAY -> cluster.authority.goAway(duration());
      case CUT_OFF_FROM_CONTROLLER -> cutOffFromController(anyNode().id(), duration());
      case CUT_OFF_LEADER_FROM_CONTROLLER -> cutOffFromController(leader().id(), duration());
      case PARTITION_AROUND_LEADER -> partitionAroundLeader();
    }
  }

  private int duration() {
    if (world.shape.has(Trait.DEPOSED_LEADERS)) {
      return chance.between(1_000_000, 4_000_000);
    }
    if (world.shape.has(Trait.RESHAPING) && chance.perMille(150)) {
      return chance.between(
          3_000_000, 8_000_000); // the node is replaced, or misses several changes
    }
    return chance.coin() ? chance.between(20_000, 300_000) : chance.between(300_000, 3_000_000);
  }

  private SimulatedNode anyNode() {
    return chance.pick(cluster.nodes());
  }

  private SimulatedNode leader() {
    ShardMetadata shard = chance.pick(cluster.metadata().shardsByKey());
    return shard.hasLeader() ? cluster.node(shard.leader()) : anyNode();
  }

  private void fillDisk(SimulatedNode node) {
    node.setSpace(LogSpace.EXHAUSTED);
    world.schedule(duration(), () -> node.setSpace(LogSpace.AVAILABLE));
  }

  private void pause(SimulatedNode node) {
    world.count(Event.PAUSES);
    node.pause(duration());
  }

  private void maybeWipe(SimulatedNode node) {
    if (world.shape.has(Trait.FORCED_LEADERS) || cluster.mayLose(node)) {
      node.wipe();
    }
  }

  // Partitions

  /** The leader still reaches the controller, and so keeps its shards. */
  void cutLeaderOffFromPeers(int micros) {
    cutOffFromPeers(leader(), micros);
  }

  private void cutOffFromPeers(SimulatedNode node, int micros) {
    cluster.nodes().forEach(other -> cut(node.id(), other.id(), micros));
  }

  private void isolate(SimulatedNode node, int micros) {
    cutOffFromPeers(node, micros);
    if (chance.coin()) {
      cutOffFromController(node.id(), micros);
    }
  }

  private void oneWay() {
    int micros = duration();
    int from = anyNode().id();
    for (SimulatedNode to : cluster.nodes()) {
      if (to.id() != from && chance.coin()) {
        block(from, to.id(), micros);
        maybeNotice(from, to.id(), micros);
      }
    }
    if (chance.perMille(300)) {
      block(from, Network.AUTHORITY, micros);
    } else if (chance.perMille(300)) {
      block(Network.AUTHORITY, from, micros);
    }
  }

  private void partition() {
    int micros = duration();
    List<SimulatedNode> left = new ArrayList<>();
    List<SimulatedNode> right = new ArrayList<>();
    for (SimulatedNode node : cluster.nodes()) {
      (chance.coin() ? left : right).add(node);
    }
    for (SimulatedNode one : left) {
      for (SimulatedNode other : right) {
        cut(one.id(), other.id(), micros);
      }
      if (chance.perMille(300)) {
        cutOffFromController(one.id(), micros);
      }
    }
  }

  /**
   * Cuts the leader and some other nodes off from the rest. The leader is also cut off from the
   * controller, and usually so are the nodes on its side.
   */
  private void partitionAroundLeader() {
    int micros =
        chance.between(500_000, 4_000_000) + (world.shape.has(Trait.RESHAPING) ? 2_000_000 : 0);
    SimulatedNode leader = leader();
    List<SimulatedNode> left = new ArrayList<>(List.of(leader));
    List<SimulatedNode> right = new ArrayList<>();
    for (SimulatedNode node : cluster.nodes()) {
      if (node != leader) {
        (chance.coin() ? left : right).add(node);
      }
    }
    boolean all = chance.perMille(700);
    for (SimulatedNode one : left) {
      if (all || one == leader) {
        cutOffFromController(one.id(), micros);
      }
      for (SimulatedNode other : right) {
        cut(one.id(), other.id(), micros);
      }
    }
  }

  private void cut(int a, int b, int micros) {
    if (a != b) {
      world.count(Event.PARTITIONS);
      block(a, b, micros);
      block(b, a, micros);
      maybeNotice(a, b, micros);
    }
  }

  /**
   * Breaks the connection between two nodes if their link is blocked for longer than a random
   * keep-alive timeout.
   */
  private void maybeNotice(int a, int b, int micros) {
    int keepAlive = chance.between(100_000, 1_500_000);
    if (keepAlive < micros && (!world.shape.has(Trait.DEPOSED_LEADERS) || chance.perMille(300))) {
      world.schedule(keepAlive, () -> cluster.connections.breakConnection(a, b));
    }
  }

  /** The node continues to run, but the controller considers it failed. */
  void cutOffFromController(int node, int micros) {
    block(node, Network.AUTHORITY, micros);
    block(Network.AUTHORITY, node, micros);
  }

  private void block(int from, int to, int micros) {
    world.network.block(placeOf(from), placeOf(to), micros);
  }

  private int placeOf(int node) {
    return node == Network.AUTHORITY ? node : cluster.node(node).place();
  }
}
