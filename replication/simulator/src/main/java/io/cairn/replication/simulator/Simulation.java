package io.cairn.replication.simulator;

import io.cairn.replication.simulator.check.Undecidable;
import io.cairn.replication.simulator.node.Cluster;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.node.SimulatedNode;
import io.cairn.replication.simulator.workload.Backups;
import io.cairn.replication.simulator.workload.LockClient;
import io.cairn.replication.simulator.workload.Nemesis;
import io.cairn.replication.simulator.workload.Operator;
import io.cairn.replication.simulator.workload.OperatorFaults;
import io.cairn.replication.simulator.workload.Restores;
import io.cairn.replication.simulator.workload.SimulatedClient;
import io.cairn.replication.simulator.workload.Subscriber;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Shape;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One run of a simulated cluster. Clients write and read while shards are split, moved and merged,
 * and while there are faults of many kinds. Then the faults end, and the run continues until all
 * clients are done and the cluster is at rest. The checks run after every step of a replica.
 */
public final class Simulation {
  /** The number of subscribers, and of readers and lock clients if the run has any. */
  private static final int OF_EACH_KIND = 2;

  private static final int OUTAGES_PER_MILLE = 100;

  private final World world;
  private final Cluster cluster;
  private final Nemesis nemesis;
  private final Operator operator;
  private final Restores restores;
  private final FinalChecks finalChecks;
  private final List<SimulatedClient> clients = new ArrayList<>();
  private final List<Subscriber> subscribers = new ArrayList<>();

  public Simulation(long seed, Bias bias, Parts parts, Transcript transcript) {
    world = new World(seed, bias, transcript);
    cluster = new Cluster(world, parts);
    nemesis = new Nemesis(cluster);
    operator = new Operator(cluster);
    restores = new Restores(cluster, nemesis);
    finalChecks = new FinalChecks(cluster);
  }

  /**
   * Returns how often each event has happened.
   *
   * @throws AssertionError if a check fails
   */
  public Map<Event, Integer> run() {
    try {
      runToEnd();
    } catch (Undecidable undecidable) {
      world.count(Event.UNDECIDED);
    }
    return world.counts();
  }

  private void runToEnd() {
    cluster.authority.start(nemesis::onAgreed);
    cluster.nodes().forEach(SimulatedNode::start);
    while (!operator.maybeCreateShards()) {
      handleOne();
    }
    beginFaults();
    long end = world.nowMicros() + world.shape.faultsMicros();
    boolean usesAllTime =
        world.shape.has(Trait.RESHAPING) || world.shape.has(Trait.OVERLAPPING_RESTORES);
    while (world.nowMicros() < end && (usesAllTime || !clientsAreDone())) {
      handleOne();
    }
    world.endFaults();
    cluster.authority.endFaults();
    cluster.machines().forEach(SimulatedNode::endFaults);
    operator.endFaults();
    world.timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
    if (world.shape.has(Trait.SICK_DISKS)) {
      new Sickness(cluster, this::handleOne).run(this::addClient);
      world.timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
    }
    // A forced leader would hide that a shard has no other, and a crash may lose EVENTUAL writes.
    if (world.shape.replicas() > 1
        && !world.shape.has(Trait.FORCED_LEADERS)
        && !world.shape.has(Trait.PLANNED_MOVES)
        && world.chance.perMille(OUTAGES_PER_MILLE)) {
      runOutage();
    }
    if (world.shape.has(Trait.FORCED_LEADERS) && DiskSnapshot.isPossibleIn(cluster)) {
      new DiskSnapshot(cluster, this::handleOne).run(this::runClient);
      world.timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
    }
    restores.check();
    finalChecks.check();
  }

  private void addClient() {
    clients.add(new SimulatedClient(cluster, 300 + clients.size(), 40));
  }

  private void runClient() {
    addClient();
    world.timeline.runToRest(
        this::handleOne, () -> clientsAreDone() ? null : "clients still wait for answers");
  }

  private void runOutage() {
    new Outage(cluster, this::handleOne).run(this::addClient);
    world.timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
  }

  private void beginFaults() {
    world.beginFaults();
    Shape shape = world.shape;
    int each = Math.max(1, shape.operations() / shape.clients());
    for (int i = 0; i < shape.clients(); i++) {
      clients.add(
          new SimulatedClient(
              cluster, clients.size() + 1, world.chance.between((each + 1) / 2, each * 3 / 2)));
    }
    List<String> holders = new ArrayList<>();
    for (int i = 1; i <= OF_EACH_KIND; i++) {
      subscribers.add(new Subscriber(cluster, i));
      if (shape.has(Trait.READERS)) {
        clients.add(new SimulatedClient(cluster, 100 + i, 0));
      }
      if (shape.has(Trait.LOCKS)) {
        new LockClient(cluster, 200 + i, holders).takeSoon();
      }
    }
    if (shape.has(Trait.BACKUPS) || shape.has(Trait.MOMENTS)) {
      new Backups(cluster).start();
    }
    if (shape.has(Trait.OVERLAPPING_RESTORES)) {
      restores.start();
    }
    nemesis.start();
    new OperatorFaults(cluster, nemesis).start();
    operator.start();
  }

  private boolean clientsAreDone() {
    for (SimulatedClient client : clients) {
      if (!client.isDone()) {
        return false;
      }
    }
    return true;
  }

  private void handleOne() {
    world.timeline.handleOne();
    cluster.truth.checkAlways();
  }

  private @Nullable String whatIsMissingOrNull() {
    if (!clientsAreDone()) {
      return "clients still wait for answers";
    }
    String missing = finalChecks.whatIsMissingOrNull();
    for (Subscriber subscriber : subscribers) {
      missing = missing == null ? subscriber.whatIsMissingOrNull() : missing;
    }
    return missing;
  }
}
