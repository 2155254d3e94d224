package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.simulator.check.HistoryChecks;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.node.RunningReplica;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.node.SimulatedProcess;
import io.cairn.replication.simulator.workload.Canary;
import io.cairn.replication.simulator.workload.Operator;
import io.cairn.replication.simulator.workload.SimulatedClient;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Failure;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One run of the liveness mode. A fault of the network hits a healthy cluster and is never healed.
 * A healthy majority must serve all calls within 10 s, at its own speed, and then stay as it is.
 * The safety checks of a {@link Simulation} run too.
 */
public final class LivenessSimulation {
  private static final int SECOND = 1_000_000;
  private static final int PROMISE_MICROS = 10 * SECOND;

  private static final int LOOK_MICROS = 100_000;

  /**
   * The cluster that a fault hits.
   *
   * @param leader the node that leads all shards; 0 to spread the leaders
   * @param watchSeconds how long the cluster is watched once it must serve
   */
  public record Setup(long seed, Bias bias, int controller, int leader, int watchSeconds) {}

  private final Setup setup;
  private final World world;
  private final Cluster cluster;
  private final Operator operator;
  private Consumer<MetadataChange> onAgreed = change -> {};

  public LivenessSimulation(Setup setup, Parts parts, Transcript transcript) {
    this.setup = setup;
    world = new World(setup.seed, setup.bias.with(Trait.LASTING_FAULT), transcript);
    cluster = new Cluster(world, parts);
    operator = new Operator(cluster);
  }

  /**
   * Returns how often each event has happened.
   *
   * @throws AssertionError if a check fails
   */
  public Map<Event, Integer> run(LastingFault fault) {
    Canary canary = start();
    double usualMicros = canary.takeTimes().getAverage();
    // A faulty node that one shard needs stays in sync, and slows down its other shards too.
    boolean mayBeNeeded =
        !fault.healthy().isEmpty()
            && world.shape.nodes() - fault.healthy().size() > world.shape.replicas() / 2;
    if (mayBeNeeded) {
      // No client may touch a shard that will lose its majority: a transaction that this shard
      // decides would keep its locks in the healthy shards.
      canary.keepTo(fault.healthy(), SECOND / 2);
      pass(LOOK_MICROS);
    }
    List<SimulatedClient> clients = new ArrayList<>();
    for (int id = 1; id <= world.shape.clients() && !mayBeNeeded; id++) {
      clients.add(
          new SimulatedClient(cluster, id, world.shape.operations() / world.shape.clients()));
    }
    operator.start();
    pass(world.chance.between(1, SECOND / 2));

    world.log(() -> "the fault begins: " + fault);
    fault.strike().accept(world);
    boolean reshapes = world.shape.has(Trait.RESHAPING);
    onAgreed =
        fault.isHarmless() && !reshapes
            ? this::forbid
            : change -> requireMajorities(fault.spared());
    Runnable check = fault.isHarmless() ? this::requireNobodyAside : () -> {};

    // With or without a fault, the new shard of a split first waits out the read lease.
    int splitMicros = reshapes ? 1_000 * world.shape.readLeaseMillis() : 0;
    int callMicros =
        mayBeNeeded ? PROMISE_MICROS : SECOND + 30 * fault.evenDelayMicros() + splitMicros;
    canary.keepTo(fault.healthy().isEmpty() ? nodeIds() : fault.healthy(), callMicros / 2);
    pass(world.shape.faultsMicros(), check);
    clients.forEach(SimulatedClient::stop);
    world.endFaults(); // stops the operator, and leaves the routes as they are
    operator.endMerges();
    long latest = world.nowMicros() + PROMISE_MICROS;
    while (isHiddenByLoad(fault, clients) && world.nowMicros() < latest) {
      pass(LOOK_MICROS, check);
    }
    pass(PROMISE_MICROS - world.shape.faultsMicros(), check);
    if (!fault.healthy().isEmpty()) {
      Runnable serves =
          () -> {
            check.run();
            requireProgress(canary, callMicros);
          };
      if (mayBeNeeded) {
        canary.keepTo(chosenMajority(fault), callMicros / 2);
      }
      pass(mayBeNeeded ? callMicros : 0, check); // for a call that begins now
      // Placement finishes its moves. A leader that it has just moved must first stay for a while.
      long stayMicros = 1_000L * Timeouts.TICK_MILLIS * world.shape.timeouts().balancedTicks();
      pass(reshapes ? Math.max(PROMISE_MICROS, stayMicros) : 0, serves);
      boolean settles = fault.demand() != LastingFault.Demand.PROGRESS && !mayBeNeeded;
      onAgreed = settles ? this::forbid : onAgreed;
      canary.takeTimes();
      pass((long) setup.watchSeconds * SECOND, serves);
      if (settles) {
        requireSpeed(canary, usualMicros + 4 * fault.evenDelayMicros());
      }
    }
    return finish(canary);
  }

  /**
   * True while the load keeps the cluster from telling that a node's links are slow. The manual
   * names these limits: a burst excuses the node that sends it, a saturated network excuses all
   * links, and a thin link is slow only while records queue on it.
   */
  private boolean isHiddenByLoad(LastingFault fault, List<SimulatedClient> clients) {
    if (!fault.onlySlows()) {
      return false;
    }
    boolean loadsThinLink =
        fault.demand() == LastingFault.Demand.PROGRESS
            && !clients.stream().allMatch(SimulatedClient::isDone);
    // If several majorities are healthy, the cluster may blame the other end of a link.
    boolean hasChoice = fault.spared().size() > fault.healthy().size();
    return fault.healthy().stream()
        .map(node -> cluster.member(node).standAside())
        .anyMatch(judge ->
            nodeIds().stream()
                .filter(node -> !judge.standsAside(node))
                .anyMatch(node ->
                    fault.healthy().contains(node)
                        ? hasChoice && judge.view().sendsMost(node)
                        : loadsThinLink
                            || judge.view().sendsMost(node)
                            || judge.view().allowsForLoad()));
  }

  /**
   * Two faults may leave several healthy majorities, each without some shard. The cluster may
   * choose another than the fault names, if that one has as many shards.
   */
  private List<Integer> chosenMajority(LastingFault fault) {
    StandAsidePolicy judge = cluster.member(fault.healthy().get(0)).standAside();
    List<Integer> chosen = nodeIds().stream().filter(node -> !judge.standsAside(node)).toList();
    boolean isAsGood =
        chosen.size() == fault.healthy().size()
            && fault.spared().containsAll(chosen)
            && shardsOf(chosen) >= shardsOf(fault.healthy());
    return isAsGood ? chosen : fault.healthy();
  }

  private long shardsOf(List<Integer> nodes) {
    return cluster.metadata().shards().values().stream()
        .map(ShardMetadata::replicas)
        .filter(replicas -> 2 * replicas.stream().filter(nodes::contains).count() > replicas.size())
        .count();
  }

  /**
   * Cuts a node off while about 12 MB are written, and lets it return behind thin links. It must
   * catch up at half their speed or more, and be sent less than twice what it has missed.
   */
  public Map<Event, Integer> runCatchUp(int node, int megabitsPerSecond, int delayMicros) {
    Canary canary = start();

    List<Integer> others = nodeIds().stream().filter(id -> id != node).toList();
    onAgreed = change -> requireMajorities(others);
    List<Route> inbound = others.stream().map(id -> world.network.route(id, node)).toList();
    List<Route> routes = new ArrayList<>(inbound);
    others.forEach(id -> routes.add(world.network.route(node, id)));
    routes.forEach(route -> route.setFirewall(Route.Port.PEER, Route.Firewall.REFUSE));
    canary.keepTo(others, SECOND / 2);
    pass(PROMISE_MICROS);
    canary.flood(world.shape.largestRecordBytes() / 3);
    while (missedBytes(node) < 12 << 20) {
      pass(10_000, () -> requireProgress(canary, SECOND));
    }
    canary.stop();
    pass(LOOK_MICROS);

    long missed = missedBytes(node);
    long before = inbound.stream().mapToLong(Route::bulkBytes).sum();
    for (Route route : routes) {
      route.setFirewall(Route.Port.PEER, Route.Firewall.ACCEPT);
      route.setBandwidth(megabitsPerSecond);
      route.setDelay(delayMicros);
    }
    long end = world.nowMicros() + 2 * 8 * missed / megabitsPerSecond + SECOND + 10L * delayMicros;
    while (missedBytes(node) > 0) {
      pass(LOOK_MICROS);
      long sent = inbound.stream().mapToLong(Route::bulkBytes).sum() - before;
      Failure.require(sent < 2 * missed, "catching up has sent {} bytes for {}", sent, missed);
      Failure.require(world.nowMicros() < end, "catching up is too slow: {} bytes were sent", sent);
    }
    return finish(canary);
  }

  /** Returns the size of the committed records that the node lacks. */
  private long missedBytes(int node) {
    SimulatedProcess process =
        Invariant.checkPresent(cluster.node(node).processOrNull(), "a process");
    long bytes = 0;
    for (int shard : cluster.metadata().shards().keySet()) {
      RunningReplica replica = process.shards().replicaOrNull(shard);
      long end = replica == null ? 0 : replica.status().highWatermark();
      for (LogRecord record : cluster.truth.shard(shard).committed().all()) {
        bytes += record.endOffset() > end ? record.lengthBytes() : 0;
      }
    }
    return Shape.BYTE_SCALE * bytes;
  }

  /** Starts the cluster, and lets the canary measure it. */
  private Canary start() {
    cluster.authority.listen(change -> onAgreed.accept(change));
    cluster.nodes().forEach(SimulatedNode::start);
    cluster.member(setup.controller).campaign();
    while (!operator.maybeCreateShards()) {
      pass(LOOK_MICROS);
    }
    pass(SECOND / 4, this::requireNobodyAside);
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      if (shard.memberOrNull(setup.leader) != null) {
        cluster.authority.apply(new IsrChange.Transfer(shard.shard(), shard.epoch(), setup.leader));
      }
    }
    pass(SECOND / 2, this::requireNobodyAside);
    Canary canary = new Canary(cluster);
    pass(SECOND / 6);
    canary.keepTo(nodeIds(), SECOND / 2);
    return canary;
  }

  private Map<Event, Integer> finish(Canary canary) {
    canary.stop();
    pass(LOOK_MICROS);
    if (mayHaveOpenTransactions()) { // their writes are whole only once all shards have them
      onAgreed = change -> {};
      nodeIds().forEach(from -> nodeIds().forEach(to -> world.network.route(from, to).heal()));
      long latest = world.nowMicros() + 3L * PROMISE_MICROS;
      while (mayHaveOpenTransactions()) {
        Failure.require(world.nowMicros() < latest, "a transaction has not ended");
        pass(LOOK_MICROS);
      }
    }
    new HistoryChecks(cluster.truth).check();
    cluster.truth.requireNothingIsLost();
    return world.counts();
  }

  private boolean mayHaveOpenTransactions() {
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      SimulatedProcess process =
          shard.hasLeader() ? cluster.node(shard.leader()).processOrNull() : null;
      RunningReplica leader =
          process == null ? null : process.shards().replicaOrNull(shard.shard());
      if (leader == null || !leader.folder().store.transactions().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private List<Integer> nodeIds() {
    return cluster.nodes().stream().map(SimulatedNode::id).toList();
  }

  private void pass(long micros) {
    long end = world.nowMicros() + micros;
    while (world.nowMicros() < end) {
      world.timeline.handleOne();
      cluster.truth.checkAlways();
    }
  }

  private void pass(long micros, Runnable check) {
    long end = world.nowMicros() + micros;
    while (world.nowMicros() < end) {
      pass(Math.min(LOOK_MICROS, end - world.nowMicros()));
      check.run();
    }
  }

  // Checks

  private static void requireProgress(Canary canary, int callMicros) {
    String call = canary.stuckCallOrNull(callMicros);
    if (call != null) {
      throw new Failure("a healthy majority does not serve: " + call);
    }
  }

  private static void requireSpeed(Canary canary, double usualMicros) {
    double micros = canary.takeTimes().getAverage();
    Failure.require(
        micros <= 1.5 * usualMicros,
        "a healthy majority is slowed down: a call takes {} us instead of {}",
        (long) micros,
        (long) usualMicros);
  }

  private void forbid(MetadataChange change) {
    throw new Failure("the cluster does not stay as it is: " + change);
  }

  /**
   * Only a healthy leader may be left with a minority, until its healthy followers have rejoined.
   * The rule does not bind nodes of an earlier release, nor shards that may have lost most
   * replicas.
   */
  private void requireMajorities(Collection<Integer> healthy) {
    for (ShardMetadata shard : cluster.metadata().shards().values()) {
      Failure.require(
          shard.isr().size() >= ShardMetadata.majority(shard.replicas().size())
              || healthy.contains(shard.leader())
              || shard.replicas().size() < cluster.nodes().size()
              || !nodeIds().stream().allMatch(cluster.parts::reportsLinks),
          "the ISR has fallen below a majority in shard {}",
          shard.shard());
    }
  }

  private void requireNobodyAside() {
    List<Integer> nodes = nodeIds();
    for (int judge : nodes) {
      for (int node : nodes) {
        Failure.require(
            !cluster.member(judge).standAside().standsAside(node),
            "a node stands aside without a reason: node {}, as node {} sees it",
            node,
            judge);
      }
    }
  }
}
