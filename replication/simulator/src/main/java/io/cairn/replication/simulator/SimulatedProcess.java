package io.cairn.replication.simulator;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Registration;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A process of a node. It registers, opens or rebuilds its replica, and ends. All its work runs as
 * scheduled events, and it may crash before any of them.
 */
final class SimulatedProcess {
  private static final int TICK_MICROS = 50_000;

  final Simulation simulation;
  final Chance chance;
  private final Parts parts;
  private final SimulatedNode node;
  private final NodeDisk disk;
  private final ProcessId self;
  private final ReplicaOptions options;
  private final SimulatedLog log;
  private final MetadataAgent agent;
  private final SnapshotTransfer snapshots;
  private final Shutdown shutdown;
  private boolean up = true;

  // Replaced by a new instance when the replica is rebuilt
  private @Nullable RunningReplica replica;

  /** How often it has opened a replica. */
  private int timesOpened;

  SimulatedProcess(Simulation simulation, Parts parts, SimulatedNode node, NodeDisk disk) {
    this.simulation = simulation;
    this.chance = simulation.chance;
    this.parts = parts;
    this.node = node;
    this.disk = disk;
    long incarnation = parts.incarnation(++simulation.counts.starts, disk.starts);
    self = new ProcessId(node.id(), disk.storeId, incarnation);
    options = simulation.world.optionsOf(node.id(), node.starts());
    log = parts.log(disk.log);
    int patience = simulation.world.timeoutTicks();
    agent = new MetadataAgent(this, new Registration(self, disk.starts, patience));
    disk.starts.add(self.incarnation());
    snapshots = new SnapshotTransfer(this);
    shutdown = new Shutdown(this);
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

  SimulatedLog replicaLog() {
    return log;
  }

  MetadataAgent agent() {
    return agent;
  }

  Shutdown shutdown() {
    return shutdown;
  }

  /** Returns the node's clock for leases. */
  long nanos() {
    return node.nanos();
  }

  boolean isUp() {
    return up;
  }

  /** True if others can connect to it. */
  boolean isListening() {
    return up && replica != null;
  }

  private boolean isRecovered() {
    return replica != null && replica.isRecovered();
  }

  boolean isReady() {
    return up && isRecovered() && !shutdown.isUnderWay();
  }

  void log(Supplier<String> text) {
    simulation.log(() -> node.name() + " " + text.get());
  }

  /** Runs an action later, if the process still runs then. */
  void schedule(long afterMicros, Runnable action) {
    simulation.schedule(afterMicros, () -> run(action));
  }

  private void run(Runnable action) {
    if (!up) {
      return;
    }
    long paused = node.pausedForMicros();
    if (paused > 0) {
      simulation.schedule(paused, () -> run(action));
    } else if (chance.perHundredThousand(simulation.faults().crash())) {
      node.crash();
    } else {
      action.run();
    }
  }

  boolean stalls() {
    return chance.perMille(simulation.faults().stall());
  }

  // Start and end

  void start() {
    log(() -> "start " + self.incarnation() + " log " + log.startOffset() + ".." + log.endOffset());
    if (!disk.rebuilding) {
      disk.truth.onOpened(log);
    }
    agent.start();
    schedule(chance.between(1, TICK_MICROS), this::tick);
  }

  /** Ends the process. Its scheduled actions do not run. */
  void end() {
    up = false;
    simulation.network.onEnd(this);
  }

  void crash() {
    node.crash();
  }

  /** Ends the process gracefully, with everything on disk. */
  void close() {
    log(() -> "stop");
    log.close();
    disk.store.flush();
    disk.truth.onClosed(log.endOffset());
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

  void endFaults() {
    setSpace(LogSpace.AVAILABLE);
  }

  private void tick() {
    schedule(node.ofClock(TICK_MICROS), this::tick);
    agent.tick();
    if (replica != null) {
      simulation.network.dial(this);
      hear(new Input.Tick(node.nanos()));
      TransactionHost transactions = transactionsOrNull();
      if (transactions != null) {
        transactions.onTick();
      }
    }
  }

  void hint(ProcessId gone) {
    agent.hint(gone);
  }

  // Metadata

  void onMetadata(ClusterMetadata metadata) {
    if (!agent.onMetadata(metadata)) {
      return;
    }
    if (replica == null) {
      if (disk.rebuilding) {
        snapshots.begin();
      } else {
        open();
      }
    } else if (replica.isRecovered()) {
      tellMetadata();
    }
  }

  /**
   * Passes the newest metadata to the replica. If the shard was divided, the node first creates the
   * new shard from the old shard's log and store. Until then the replica must not see the new
   * metadata.
   */
  void tellMetadata() {
    for (ShardMetadata part : agent.known().dividedFrom(Simulation.SHARD)) {
      if (!disk.parts.contains(part.shard()) && !maybeMake(part)) {
        RunningReplica waiting = replica();
        schedule(
            chance.between(50, 2_000),
            () -> {
              if (replica == waiting && waiting.isRecovered()) {
                tellMetadata();
              }
            });
        return;
      }
    }
    replica().step(metadataChanged());
    ShardMetadata agreed = agent.known().shards().get(Simulation.SHARD);
    boolean isLeft = agreed != null && !agreed.involves(self.nodeId());
    if (isLeft && log.endOffset() > 0) {
      replica().step(new Input.Withdraw());
    }
  }

  /**
   * Creates the new shard after a split. Returns false if the replica or the store has not yet
   * reached the offset of the split.
   */
  private boolean maybeMake(ShardMetadata part) {
    ShardKeys.Origin origin = part.keys().originOrThrow();
    if (origin.isEndOf(log)) {
      if (replica().machine().status().durableEndOffset() < origin.endOffset()) {
        return false; // the report of the log is on its way
      }
      replica().step(new Input.Committed(origin.endOffset()));
      if (disk.store.appliedOffset() < origin.endOffset()) {
        return false;
      }
      disk.truth.checkStore(disk.store);
      simulation.counts.divisions++;
    } else {
      Failure.require(
          part.isr().stream().noneMatch(node::holds),
          "an in-sync replica cannot make the new shard: node {}",
          node.id());
    }
    disk.parts.add(part.shard());
    return true;
  }

  Input.MetadataChanged metadataChanged() {
    return new Input.MetadataChanged(agent.known(), wallMillis(), nanos());
  }

  Input.Propose propose(List<Proposal> proposals) {
    return new Input.Propose(proposals, wallMillis(), nanos());
  }

  private long wallMillis() {
    return 1_000_000 + simulation.nowMicros() / 1_000;
  }

  private boolean isOnlyReplica() {
    ShardMetadata shard = agent.known().shards().get(Simulation.SHARD);
    return shard != null
        && shard.replicas().equals(List.of(self.nodeId()))
        && shard.isr().contains(self.member());
  }

  private void open() {
    RunningReplica opened = new RunningReplica(this, isOnlyReplica(), timesOpened++);
    replica = opened;
    opened.start();
  }

  /** Replaces log and store by a snapshot of another replica. */
  void rebuild() {
    disk.rebuilding = true;
    simulation.counts.rebuilds++;
    snapshots.begin();
  }

  /** The snapshot has replaced log and store. */
  void onRebuilt() {
    open();
  }

  /**
   * Deletes log and store, because other nodes hold the shard now. Newer metadata may assign the
   * shard to this node again before the deletion runs.
   */
  void deleteReplica() {
    schedule(
        chance.between(100, 200_000),
        () -> {
          log(() -> "deletes its replica");
          try {
            log.reset(0, 0, 0);
          } catch (ReplicaLog.LogFailedException failed) {
            crash();
            return;
          }
          disk.truth.onInstalled(Snapshot.EMPTY);
          disk.store.install(Map.of(), 0, ShardClock.Mark.NONE);
          simulation.counts.deletions++;
          open();
        });
  }

  /** Returns a snapshot for another replica, or null if this replica has not recovered yet. */
  @Nullable Snapshot makeSnapshot() {
    return isRecovered() ? parts.snapshot(disk.store, log) : null;
  }

  /** Passes an input to the replica. It is lost if there is no replica yet. */
  void hear(Input input) {
    if (replica != null) {
      replica.step(input);
    }
  }

  void receive(Request request) {
    Proposal write = request.proposal();
    if (write != null
        && LogRecord.HEADER_BYTES + bytes(request, write) > options.maxRecordBytes()) {
      simulation.network.deliver(() -> request.client().onTooLarge(request.number()));
    } else if (replica != null && !shutdown.isUnderWay()) {
      replica.requests().receive(request);
    } else {
      refuse(request, WriteResult.Refusal.NOT_SERVING);
    }
  }

  /**
   * Returns the replica's host for transactions over several shards. Null if the process does not
   * serve now, or if the run has only one shard.
   */
  @Nullable TransactionHost transactionsOrNull() {
    return isReady() ? replica().transactionsOrNull() : null;
  }

  private static int bytes(Request request, Proposal write) {
    Request.Terms terms = request.terms();
    return terms == null
        ? write.operation().length
        : terms.operations().stream().mapToInt(operation -> operation.length).sum();
  }

  void refuse(Request request, WriteResult.Refusal reason) {
    Machine machine = machineOrNull();
    long seen = machine == null ? 0 : machine.seenOffset();
    int leader = machine == null ? NodeMetadata.NONE : machine.status().leader();
    Request.Answer answer =
        new Request.Answer(
            request.number(),
            new WriteResult.Refused(reason),
            seen,
            leader,
            nodeId(),
            disk.number,
            machine == null ? 0 : machine.status().epoch(),
            null,
            0);
    simulation.network.deliver(() -> request.client().onAnswer(answer));
  }

  void setSpace(LogSpace space) {
    disk.log.space = space;
    hear(new Input.LogSpaceChanged(space));
  }

  RunningReplica replica() {
    return Invariant.checkPresent(replica, "a replica");
  }

  @Nullable Machine machineOrNull() {
    return replica == null ? null : replica.machine();
  }

  Parts parts() {
    return parts;
  }
}
