package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.history.History;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a simulated cluster. Clients write and read while there are faults of many kinds. Then
 * the faults end, and the run continues until all clients are done and all nodes hold the same
 * data. The checks run after every step of a replica.
 */
public final class Simulation {
  static final int SHARD = 0;

  private final Timeline timeline;
  private final Transcript transcript;
  private final List<SimulatedClient> clients = new ArrayList<>();
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final List<SimulatedFeed> feeds = new ArrayList<>();
  private final Operator operator;
  private final Nemesis nemesis;
  private final OldCopies oldCopies;
  final Chance chance;

  /** Separate random numbers for feeds, so that feeds do not change the rest of a run. */
  final Chance feedChance;

  final World world;
  final History history = new History();

  /** For each transaction, the ids of its operations in the history. */
  final List<List<Integer>> transactions = new ArrayList<>();

  final ExpiryTruth expiries = new ExpiryTruth(this);
  final ClusterTruth truth = new ClusterTruth(this::nowMicros, expiries::onCommitted);
  final Counts counts = new Counts();
  final Network network;
  final Authority authority;
  final OperatorFaults operatorFaults;
  private Faults faults = Faults.none();
  private boolean liveness;

  /** The run with several shards that this cluster belongs to; null for a standalone cluster. */
  final @Nullable SeveralShards around;

  public Simulation(long seed, Parts parts, Transcript transcript) {
    this(seed, parts, transcript, new Timeline(), null);
  }

  /**
   * @param around the run whose clusters share the timeline; null for a standalone cluster
   */
  Simulation(
      long seed,
      Parts parts,
      Transcript transcript,
      Timeline timeline,
      @Nullable SeveralShards around) {
    this.transcript = transcript;
    this.timeline = timeline;
    this.around = around;
    chance = new Chance(seed);
    feedChance = new Chance(~seed);
    world = World.draw(chance);
    log(() -> "seed " + seed + ", " + world);
    network = new Network(this, world.nodes() + 1);
    authority = new Authority(this, parts, world);
    operator = new Operator(this, world);
    nemesis = new Nemesis(this, world);
    oldCopies = new OldCopies(this, world, nemesis);
    operatorFaults = new OperatorFaults(this, world, nemesis);
    for (int id = 1; id <= world.nodes(); id++) {
      nodes.add(new SimulatedNode(this, parts, id));
    }
    int each = Math.max(1, world.operations() / world.clients());
    for (int i = 1; i <= world.clients(); i++) {
      int operations = chance.between((each + 1) / 2, each * 3 / 2);
      int pause = (int) Math.min(Integer.MAX_VALUE, 4L * world.faultsMicros() / operations);
      clients.add(new SimulatedClient(this, i, operations, Math.min(pause, 2_000_000)));
    }
    for (int i = 1; i <= 2; i++) {
      feeds.add(new SimulatedFeed(this, i));
    }
  }

  /**
   * @throws AssertionError if a check fails
   */
  public Summary run() {
    try {
      runToEnd();
    } catch (Undecidable undecidable) {
      counts.undecided++;
    }
    return summary();
  }

  private void runToEnd() {
    begin();
    while (!operator.maybeCreateShard()) {
      handleOne();
    }
    beginFaults();
    long end = nowMicros() + world.faultsMicros();
    while (nowMicros() < end && !clientsAreDone()) {
      handleOne();
    }
    endFaults();
    timeline.runToRest(this::handleOne, this::whatIsMissingOrNull);
    new FinalChecks(this).check();
  }

  void begin() {
    authority.start();
    nodes.forEach(SimulatedNode::start);
  }

  Operator operator() {
    return operator;
  }

  void beginFaults() {
    faults = world.faults();
    clients.forEach(SimulatedClient::start);
    feeds.forEach(SimulatedFeed::start);
    nemesis.start();
    oldCopies.start();
    operatorFaults.start();
    operator.start();
  }

  void endFaults() {
    liveness = true;
    log(() -> "faults end");
    faults = Faults.none();
    network.unblockAll();
    authority.endFaults();
    operatorFaults.machines().forEach(SimulatedNode::endFaults);
    operator.endFaults();
  }

  /** Returns why the run may not end yet, or null. */
  @Nullable String whatIsMissingOrNull() {
    return clientsAreDone()
        ? new FinalChecks(this).whatIsMissingOrNull()
        : "clients still wait for answers";
  }

  void handleOne() {
    timeline.handleOne();
    truth.checkAlways();
  }

  boolean clientsAreDone() {
    for (SimulatedClient client : clients) {
      if (!client.done()) {
        return false;
      }
    }
    return true;
  }

  Faults faults() {
    return faults;
  }

  /** True after the faults have ended. */
  boolean isLiveness() {
    return liveness;
  }

  List<SimulatedFeed> feeds() {
    return feeds;
  }

  List<SimulatedNode> nodes() {
    return nodes;
  }

  SimulatedNode node(int id) {
    return nodes.get(id - 1);
  }

  /** Replaces the machine that has the same node id with the given one. Returns the old machine. */
  SimulatedNode replace(SimulatedNode machine) {
    return nodes.set(machine.id() - 1, machine);
  }

  @Nullable ShardMetadata shardOrNull() {
    return authority.metadata().shards().get(SHARD);
  }

  long nowMicros() {
    return timeline.nowMicros();
  }

  void log(Supplier<String> text) {
    transcript.line(
        nowMicros(),
        () -> (around == null ? "" : "shard " + around.numberOf(this) + " ") + text.get());
  }

  void schedule(long afterMicros, Runnable action) {
    timeline.schedule(afterMicros, action);
  }

  private Summary summary() {
    return new Summary(
        timeline.handled(),
        nowMicros(),
        world.replicas(),
        history.operations().size(),
        counts.confirmedWrites,
        counts.conditionsMet,
        counts.conditionsNotMet,
        counts.transactionsDone,
        counts.transactionsNotDone,
        counts.expiries,
        truth.leaderships(),
        counts.crashes,
        counts.stops,
        counts.wipes,
        counts.restores,
        counts.oldCopies,
        counts.secondProcesses,
        counts.takeovers,
        counts.unmounts,
        counts.missingFolders,
        counts.rebuilds,
        counts.partitions,
        counts.pauses,
        counts.cuts,
        counts.offersPlaced,
        counts.offersSuperseded,
        counts.overloads,
        counts.leaseReads,
        counts.sessionReads,
        counts.freshReads,
        counts.forced,
        counts.divisions,
        counts.merges,
        counts.deletions,
        counts.feedMessages,
        counts.feedRestarts,
        counts.feedsTrimmed,
        counts.undecided);
  }
}
