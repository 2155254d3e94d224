package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.NodeBudget;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process of a node. It registers, runs the replicas of its shards, and ends. All its work runs
 * as scheduled events, and it may crash before any of them.
 */
public final class SimulatedProcess {
  private static final int TICK_MICROS = 50_000;

  /** A lost message stands for a broken connection, which fails a call within this time. */
  private static final int BROKEN_MILLIS = 500;

  final Cluster cluster;
  final World world;
  final Chance chance;
  final SimulatedClock clock;
  final SimulatedMoves moves;
  private final SimulatedNotes notes;

  private final SimulatedNode node;
  private final NodeDisk disk;
  private final ProcessId self;
  private final ReplicaOptions options;
  private final NodeBudget budget;
  private final MetadataAgent agent;
  private final Wiring wiring;
  private final Shards shards;
  private final Shutdown shutdown;
  private boolean up = true;

  SimulatedProcess(Cluster cluster, SimulatedNode node, NodeDisk disk) {
    this.cluster = cluster;
    this.node = node;
    this.disk = disk;
    world = cluster.world;
    chance = world.chance;
    self =
        new ProcessId(
            node.id(),
            disk.storeId,
            cluster.parts.incarnation(cluster.nextIncarnation(), disk.starts));
    options = world.shape.optionsOf(node.id(), node.starts());
    budget =
        new NodeBudget(
            world.shape.has(Trait.SMALL_HEAPS) ? smallLimits() : NodeBudget.Limits.of(options));
    agent =
        new MetadataAgent(
            this, new Registration(self, disk.starts, world.shape.timeouts().failureTicks()));
    disk.starts.add(self.incarnation());
    wiring =
        world.shape.has(Trait.LASTING_FAULT) ? new MemberWiring(this) : new CentralWiring(this);
    shards = new Shards(this);
    shutdown = new Shutdown(this);
    clock = new SimulatedClock(this);
    moves = new SimulatedMoves(this);
    notes = new SimulatedNotes(this);
  }

  private NodeBudget.Limits smallLimits() {
    long pending = Math.min(options.maxUnappliedBytes(), chance.between(1_000, 8_000));
    return new NodeBudget.Limits(
        pending, 2L * pending, chance.between(20, 400), chance.between(200, 20_000));
  }

  NodeBudget budget() {
    return budget;
  }

  ProcessId self() {
    return self;
  }

  int nodeId() {
    return node.id();
  }

  SimulatedNode node() {
    return node;
  }

  ReplicaOptions options() {
    return options;
  }

  NodeDisk disk() {
    return disk;
  }

  MetadataAgent agent() {
    return agent;
  }

  Wiring wiring() {
    return wiring;
  }

  public Shards shards() {
    return shards;
  }

  public SimulatedNotes notes() {
    return notes;
  }

  public Shutdown shutdown() {
    return shutdown;
  }

  /** Returns the node's monotonic clock. */
  long nanos() {
    return node.nanos();
  }

  boolean isUp() {
    return up;
  }

  /** True if others can connect to it. */
  boolean isListening() {
    return up && agent.isRegistered();
  }

  public boolean isReady() {
    return isListening() && shards.areOpen() && !shutdown.isUnderWay();
  }

  void log(Supplier<String> text) {
    world.log(() -> node.name() + " " + text.get());
  }

  /** Runs an action later, if the process still runs then. */
  void schedule(long afterMicros, Runnable action) {
    world.schedule(afterMicros, () -> run(action));
  }

  /** The timer for the product's rules. */
  void after(long millis, Runnable action) {
    schedule(1_000 * millis, action);
  }

  void every(long millis, Runnable action) {
    after(
        millis,
        () -> {
          every(millis, action);
          action.run();
        });
  }

  /**
   * Makes a unary call to another node.
   *
   * @param method runs in the process of that node
   * @param then is called once, with the answer or with null
   */
  <T> void call(
      int nodeId,
      long timeoutMillis,
      BiConsumer<SimulatedProcess, Consumer<T>> method,
      Consumer<@Nullable T> then) {
    Queue<Consumer<@Nullable T>> waiting = new ArrayDeque<>(List.of(then));
    Consumer<@Nullable T> once =
        answer -> {
          if (!waiting.isEmpty()) {
            waiting.remove().accept(answer);
          }
        };
    after(Math.min(timeoutMillis, BROKEN_MILLIS), () -> once.accept(null));
    SimulatedNode to = cluster.node(nodeId);
    wiring.call(
        to,
        back ->
            to.run(other ->
                method.accept(
                    other, answer -> back.execute(() -> run(() -> once.accept(answer))))));
  }

  /** Runs an action now, or when a pause has ended. */
  void run(Runnable action) {
    if (!up) {
      return;
    }
    long paused = node.pausedForMicros();
    if (paused > 0) {
      world.schedule(paused, () -> run(action));
    } else if (chance.perHundredThousand(
        world.faults().crash() / Math.max(1, disk.folders.size()))) {
      node.crash();
    } else {
      action.run();
    }
  }

  boolean stalls() {
    return chance.perMille(world.faults().stall());
  }

  /** Returns how long a hand-off between threads takes. */
  int handOffMicros() {
    return stalls() ? chance.between(100, 300_000) : chance.between(1, 50);
  }

  // Start and end

  void start() {
    log(() -> "start " + self.incarnation() + " with shards " + disk.folders.keySet());
    shards.start();
    agent.start();
    clock.start();
    notes.start();
    schedule(chance.between(1, TICK_MICROS), this::tick);
  }

  /** Ends the process. Its scheduled actions do not run. */
  void end() {
    up = false;
    cluster.connections.onEnd(this);
  }

  void crash() {
    node.crash();
  }

  /** Ends the process gracefully, with everything on disk. */
  void close() {
    log(() -> "stop");
    shards.close();
    end();
    node.onClosed();
  }

  /** The cluster knows a newer process of this node, so this one ends. */
  void onOutdated(Registration.Standing standing) {
    log(() -> "ends: " + standing);
    node.onOutdated(this, standing);
  }

  /** The cluster refuses the process, because another one runs as this node. */
  void onRefused() {
    log(() -> "ends: refused");
    node.onRefused();
  }

  private void tick() {
    schedule(node.ofClock(TICK_MICROS), this::tick);
    agent.tick();
    wiring.tick();
    if (isListening()) {
      shards.replicas().forEach(RunningReplica::tick);
      shards.onTick();
    }
  }

  // Inputs

  void onMetadata(ClusterMetadata metadata) {
    if (agent.onMetadata(metadata)) {
      shards.onMetadata(metadata);
    }
  }

  /** Proposes the change of an operator who has called this node. */
  public void onChange(MetadataChange change) {
    moves.prepare(change, () -> wiring.propose(change));
  }

  /** Passes an input to all replicas. */
  void hear(Input input) {
    shards.replicas().forEach(replica -> replica.step(input));
  }

  /** Passes an input to the replica of a shard. It is lost if there is none. */
  void hear(int shard, Input input) {
    RunningReplica replica = shards.replicaOrNull(shard);
    if (replica != null) {
      replica.step(input);
    }
  }

  /** Passes a client's request to the replica that has its first key. */
  public void receive(Request request, Consumer<Response> client) {
    Consumer<Response> responses = response -> world.network.deliver(() -> client.accept(response));
    ClusterMetadata table = shards.table();
    ShardMetadata owner = table.shards().isEmpty() ? null : Keys.ownerOf(table, request.firstKey());
    RunningReplica replica = owner == null ? null : shards.replicaOrNull(owner.shard());
    if (replica == null || shutdown.isUnderWay()) {
      responses.accept(
          Response.notHere(nodeId(), owner == null ? NodeMetadata.NONE : owner.leader()));
    } else {
      replica.requests().receive(request, responses);
    }
  }
}
