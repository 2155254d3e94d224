package io.cairn.replication.simulator.life;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.simulator.check.HistoryChecks;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.MemberWiring;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.workload.Canary;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Days or weeks of a cluster with the product's default settings. Load rises and falls each day,
 * the data grows, nodes are added and restarted, and now and then there is a fault that passes.
 *
 * <p>Without a fault, no node may stand aside or count as failed, and the {@link Moves} stay within
 * their bounds. After a fault, the cluster must return to full health by itself.
 *
 * <p>Each restart, fault and move is simulated message by message, and so are some seconds of every
 * few hours. In between, time passes only for placement. All other rules forget within minutes, so
 * they would stay as they are.
 */
public final class OrdinaryLife {
  private static final int SECOND = 1_000_000;
  private static final int LOOK_MICROS = 100_000;
  private static final int HOUR_SECONDS = 3_600;
  private static final int LONGEST_SKIP_SECONDS = 64;

  /** Time is skipped once the metadata has not changed for this long. */
  private static final int QUIET_MICROS = 300_000;

  /** The time to return to full health after a fault, which outlasts the longest quiet period. */
  private static final int RECOVERY_SECONDS = 90;

  /**
   * A cluster and its service.
   *
   * @param nodes a fifth of them is added after some hours
   * @param peakLoad the load at noon, as a fraction of what all nodes can serve
   * @param hasFarSite true if node 3 is in a zone of its own, 100 ms away. Otherwise there are
   *     three zones nearby.
   * @param isGated true if a client port is open only while its node's readiness probe passes
   * @param hasSlowDisks true if all operations are gets, of which each takes a disk 8 ms
   */
  public record Setup(
      long seed,
      int nodes,
      int shards,
      double peakLoad,
      boolean hasFarSite,
      boolean isGated,
      boolean hasSlowDisks) {
    /** A cluster that serves its data from memory. */
    public Setup(
        long seed, int nodes, int shards, double peakLoad, boolean hasFarSite, boolean isGated) {
      this(seed, nodes, shards, peakLoad, hasFarSite, isGated, false);
    }
  }

  private enum Fault {
    PAUSE,
    CRASH,
    LONG_ABSENCE,
    PARTITION,
    LOSSY_LINKS,
    SICK_DISK,
    POWER_CUT
  }

  private final World world;
  private final Chance chance;
  private final Service service;
  private final Cluster cluster;
  private final Moves moves;
  private final Canary canary;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private long changedMicros;
  private boolean hasFault;

  /** The node that an operator is restarting. */
  private int restarted = NodeMetadata.NONE;

  /** Starts the cluster, and waits until it is healthy. */
  public OrdinaryLife(Setup setup, Parts parts, Transcript transcript) {
    world = new World(setup.seed, _ -> Shape.ordinary(setup.nodes, setup.shards), transcript);
    chance = world.chance;
    service = new Service(world, setup);
    cluster = new Cluster(world, parts, service);
    moves = new Moves(service);
    cluster.authority.listen(this::onAgreed);
    startNodes(setup.nodes - setup.nodes / 5);
    await(
        RECOVERY_SECONDS,
        () -> cluster.metadata().shards().isEmpty() ? "there are no shards" : null);
    canary = new Canary(cluster);
    canary.keepTo(cluster.nodes().stream().map(SimulatedNode::id).toList(), SECOND);
    awaitHealth();
  }

  /** Lives with one fault each day, and a rolling restart on the first day of each week. */
  public void live(int hours) {
    int faultHour = 0;
    for (int hour = 1; hour <= hours; hour++) {
      idleUntil((long) hour * HOUR_SECONDS);
      faultHour = hour % 24 == 1 ? hour + chance.between(3, 23) : faultHour;
      if (hour == 2) {
        startNodes(cluster.nodes().size());
        awaitHealth();
      } else if (hour % (7 * 24) == 15) {
        nodes.forEach(node -> restart(node.id()));
      } else if (hour % 6 == 0) {
        watch();
      }
      if (hour % 24 == 12) {
        service.requireDisksKeepUp();
      }
      if (hour == faultHour) {
        suffer(chance.pick(List.of(Fault.values())));
      }
    }
  }

  /** Checks what the clients have seen, and returns the highest numbers of moves as a sentence. */
  public String finish() {
    awaitHealth();
    canary.stop();
    pass(SECOND);
    new HistoryChecks(cluster.truth).check();
    cluster.truth.requireNothingIsLost();
    return cluster.metadata().shards().size()
        + " shards; at most "
        + moves.mostLeadersAnHour
        + " leaders and "
        + moves.mostReplicasAnHour
        + " replicas moved in an hour; "
        + world.nowMicros() / SECOND
        + " s in detail";
  }

  // Ordinary events

  private void startNodes(int count) {
    moves.onDisturbed();
    for (SimulatedNode node : cluster.nodes().subList(nodes.size(), count)) {
      nodes.add(node);
      node.start();
    }
  }

  /** Restarts a node cleanly, and waits until the cluster is healthy again. */
  public void restart(int nodeId) {
    restarted = nodeId;
    stop(cluster.node(nodeId));
    pass(chance.between(SECOND / 2, 3 * SECOND));
    cluster.node(nodeId).switchOn();
    awaitHealth();
    restarted = NodeMetadata.NONE;
  }

  private void stop(SimulatedNode node) {
    moves.onDisturbed();
    node.keepOff();
    node.run(process -> process.shutdown().begin());
    await(10, () -> node.processOrNull() == null ? null : "node " + node.id() + " does not stop");
  }

  /**
   * Stops all nodes one after the other, which leaves the last one with the longest logs, and
   * starts them together. Fails unless the leaders are spread evenly within this time.
   */
  public void restartAll(int seconds) {
    hasFault = true;
    nodes.forEach(this::stop);
    nodes.forEach(SimulatedNode::switchOn);
    await(seconds, () -> illnessOrNull() == null ? imbalanceOrNull() : illnessOrNull());
    hasFault = false;
  }

  private @Nullable String imbalanceOrNull() {
    long[] led =
        nodes.stream()
            .mapToLong(node -> shards().filter(shard -> shard.leader() == node.id()).count())
            .sorted()
            .toArray();
    return led[led.length - 1] - led[0] <= 1 ? null : "the nodes lead " + Arrays.toString(led);
  }

  /**
   * Simulates some seconds in detail. At night nobody calls, so the nodes come to rest. By day
   * their threads often wait, and one of them has a long garbage collection.
   */
  private void watch() {
    boolean isNight = service.daylight() < 0.1;
    canary.setIdle(isNight);
    if (isNight) {
      await(30, () -> members().allMatch(MemberWiring::isResting) ? null : "a node does not rest");
      pass(3 * SECOND);
    } else {
      chance.pick(nodes).pause(chance.between(50_000, 400_000));
      for (int look = 0; look < 50; look++) {
        nodes.forEach(node -> node.pause((long) (chance.maybe(1, 40_000) * service.daylight())));
        pass(LOOK_MICROS);
      }
    }
    canary.setIdle(false);
  }

  /** Skips time while nothing happens. The steps are short after a change, and then grow. */
  private void idleUntil(long seconds) {
    int step = 1;
    while (service.seconds() < seconds) {
      MemberWiring controller =
          members().filter(MemberWiring::isController).findFirst().orElse(null);
      if (controller == null
          || world.nowMicros() - changedMicros < QUIET_MICROS
          || shards()
              .anyMatch(shard -> shard.pending() != null || shard.keys().splitAt() != null)) {
        Failure.require(
            world.nowMicros() - changedMicros < 60 * SECOND, "a move or split is stuck");
        pass(LOOK_MICROS);
        step = 1;
        continue;
      }
      service.skip(step);
      SplitChange.PlanSplit split = hasFault ? null : service.splitOrNull();
      if (controller.skip(step * 1_000 / Timeouts.TICK_MILLIS)) {
        changedMicros = world.nowMicros();
      } else if (split != null) {
        controller.propose(split, result -> {});
        changedMicros = world.nowMicros();
      }
      step = Math.min(2 * step, LONGEST_SKIP_SECONDS);
    }
  }

  // Faults

  private void suffer(Fault fault) {
    SimulatedNode node = chance.pick(nodes);
    int micros = chance.between(SECOND, 15 * SECOND);
    world.log(() -> fault + " of node " + node.id() + " for " + micros + " us");
    hasFault = true;
    moves.onDisturbed();
    List<SimulatedNode> struck = fault == Fault.POWER_CUT ? nodes : List.of(node);
    switch (fault) {
      case PAUSE -> node.pause(micros);
      case CRASH, LONG_ABSENCE, POWER_CUT -> {
        struck.forEach(SimulatedNode::keepOff);
        struck.forEach(SimulatedNode::crash);
      }
      case PARTITION -> routesOf(node).forEach(route -> route.setLoss(1_000));
      case LOSSY_LINKS -> routesOf(node).forEach(route -> route.setLoss(100));
      case SICK_DISK -> node.disk().delay.begin(world);
    }
    pass(micros);
    if (fault == Fault.LONG_ABSENCE) {
      idleUntil(service.seconds() + HOUR_SECONDS / 3); // its replicas are replaced
    }
    routesOf(node).forEach(route -> route.setLoss(0));
    node.disk().delay.end();
    struck.forEach(SimulatedNode::switchOn);
    moves.onDisturbed();
    // A loss is held against a link for 15 s, so the node may yet stand aside.
    pass(fault == Fault.LOSSY_LINKS || fault == Fault.PARTITION ? 16 * SECOND : 3 * SECOND);
    awaitHealth();
    hasFault = false;
  }

  private Stream<Route> routesOf(SimulatedNode node) {
    return nodes.stream()
        .flatMap(other ->
            Stream.of(
                world.network.route(node.id(), other.id()),
                world.network.route(other.id(), node.id())));
  }

  // Checks

  private void onAgreed(MetadataChange change) {
    changedMicros = world.nowMicros();
    service.onMetadata(cluster.metadata());
    moves.onAgreed(change, cluster.metadata().shards().size());
    if (change instanceof NodeChange.Failed failed) {
      Failure.require(
          hasFault || failed.process().nodeId() == restarted,
          "node {} counts as failed without a fault",
          failed.process().nodeId());
    }
  }

  private void pass(long micros) {
    for (long end = world.nowMicros() + micros; world.nowMicros() < end; ) {
      world.timeline.pass(LOOK_MICROS, cluster.truth::checkAlways);
      Object aside = hasFault ? null : asideOrNull();
      if (aside != null) {
        throw new Failure("a node stands aside without a fault: " + aside);
      }
    }
  }

  private @Nullable Object asideOrNull() {
    return members()
        .map(member -> member.linkStatus().aside())
        .filter(aside -> !aside.isEmpty())
        .findFirst()
        .orElse(null);
  }

  private void awaitHealth() {
    await(RECOVERY_SECONDS, this::illnessOrNull);
  }

  private void await(int seconds, Supplier<@Nullable String> missing) {
    long end = world.nowMicros() + (long) seconds * SECOND;
    for (String open = missing.get(); open != null; open = missing.get()) {
      if (world.nowMicros() >= end) {
        throw new Failure("after " + seconds + " s: " + open);
      }
      pass(LOOK_MICROS);
    }
  }

  private @Nullable String illnessOrNull() {
    for (SimulatedNode node : nodes) {
      MemberWiring member = cluster.memberOrNull(node.id());
      if (member == null || !member.readinessProblems().isEmpty() || !member.acceptsClients()) {
        return "node "
            + node.id()
            + " is not ready: "
            + (member == null ? "" : member.readinessProblems());
      }
      // Such a report may yet move leaders, which must happen before time is skipped.
      if (member.standAside().view().reports().values().stream()
          .flatMap(report -> report.links().stream())
          .anyMatch(link -> link.state() == LinkReport.State.CLIENT_UNREACHABLE)) {
        return "node " + node.id() + " still has a report of a closed client port";
      }
      for (SimulatedNode other : nodes) {
        if (member.standAside().standsAside(other.id())
            || member.standAside().isClosedToClients(other.id())) {
          return "node " + node.id() + " holds something against node " + other.id();
        }
      }
    }
    if (!shards()
        .allMatch(shard -> shard.hasLeader() && shard.isr().size() >= Placement.DEFAULT_FACTOR)) {
      return "a shard lacks a leader or an in-sync replica";
    }
    Object aside = asideOrNull(); // a status is renewed only with the next measurement
    return aside == null ? canary.stuckCallOrNull(2 * SECOND) : "a status still says " + aside;
  }

  private Stream<ShardMetadata> shards() {
    return cluster.metadata().shards().values().stream();
  }

  private Stream<MemberWiring> members() {
    return nodes.stream().flatMap(node -> Stream.ofNullable(cluster.memberOrNull(node.id())));
  }
}
