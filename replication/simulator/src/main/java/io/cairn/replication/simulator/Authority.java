package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.IsrChange.ForceLeader;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange.Register;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ReplicaChange.RemoveReplica;
import java.util.List;
import java.util.function.Consumer;

/**
 * The metadata quorum and its controller, simulated as one network endpoint. It orders and persists
 * changes, notifies the nodes, and decides which nodes have failed. While the controller is away it
 * does nothing.
 */
final class Authority {
  private static final int TICK_MICROS = 50_000;

  private final Simulation simulation;
  private final Parts parts;
  private final World world;
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private final FailureDetector detector;
  private long awayUntilMicros;
  private boolean away;

  Authority(Simulation simulation, Parts parts, World world) {
    this.simulation = simulation;
    this.parts = parts;
    this.world = world;
    detector = new FailureDetector(world.timeoutTicks(), world.hintTicks());
  }

  ClusterMetadata metadata() {
    return metadata;
  }

  void start() {
    simulation.schedule(simulation.chance.between(1, TICK_MICROS), this::tick);
  }

  /** Makes the controller unavailable for the given time. */
  void goAway(long micros) {
    away = true;
    awayUntilMicros = Math.max(awayUntilMicros, simulation.nowMicros() + micros);
    simulation.log(() -> "controller is away");
  }

  void endFaults() {
    awayUntilMicros = 0;
  }

  private boolean isAway() {
    if (away && simulation.nowMicros() >= awayUntilMicros) {
      away = false;
      simulation.log(() -> "a controller is there");
      detector.onController(metadata);
    }
    return away;
  }

  private void tick() {
    simulation.schedule(TICK_MICROS, this::tick);
    if (!isAway()) {
      for (MetadataChange change : detector.tick()) {
        apply(change);
      }
    }
  }

  // Messages from nodes

  void onProposal(MetadataChange change, Consumer<ChangeResult> answer) {
    if (!isAway()) {
      answer.accept(apply(change));
    }
  }

  void onHeartbeat(
      SimulatedProcess process,
      boolean ready,
      boolean diskFull,
      List<LogEnd> ends,
      long knownVersion) {
    ProcessId from = process.self();
    detector.onHeartbeat(from.nodeId(), from.storeId(), from.incarnation(), ready, ends);
    detector.onDiskFull(from.nodeId(), from.storeId(), from.incarnation(), diskFull);
    if (!isAway() && knownVersion < metadata.version()) {
      tell(process.node());
    }
  }

  void onHint(int reporter, ProcessId of) {
    detector.onHint(reporter, of.nodeId(), of.storeId(), of.incarnation());
  }

  void onLeaving(ProcessId from) {
    detector.onLeaving(from.nodeId(), from.storeId(), from.incarnation());
  }

  ChangeResult apply(MetadataChange change) {
    ChangeResult result = parts.apply(metadata, change);
    if (change instanceof Register register
        && result instanceof ChangeResult.Applied
        && simulation.operatorFaults.isHarmfulCopy(register)) {
      return new ChangeResult.Refused(ChangeResult.Refusal.NODE_RUNS, "an operator has noticed");
    }
    if (change instanceof RemoveReplica
        && result instanceof ChangeResult.Applied removed
        && !world.givesUp()
        && !hasADisk(removed.metadata())) {
      return result; // no operator would remove the last replica with an intact disk
    }
    if (result instanceof ChangeResult.Applied applied
        && applied.metadata().version() > metadata.version()) {
      if (change instanceof Register register) {
        simulation.operatorFaults.onRegistered(register, metadata.nodes().get(register.nodeId()));
      }
      metadata = applied.metadata();
      simulation.log(() -> "agreed " + change + ": " + Descriptions.metadata(metadata));
      simulation.truth.onMetadata(metadata);
      if (change instanceof ForceLeader force) {
        simulation.counts.forced++;
        simulation.truth.onForced(simulation.node(force.target()).disk().truth);
      }
      detector.onMetadata(metadata);
      simulation.operatorFaults.machines().forEach(this::tell);
    } else if (result instanceof ChangeResult.Refused refused && !(change instanceof AlterIsr)) {
      simulation.log(() -> "refused " + change + ": " + refused.refusal());
    }
    return result;
  }

  /** True if an in-sync replica still has its disk. */
  private boolean hasADisk(ClusterMetadata after) {
    return after.shards().values().stream()
        .filter(shard -> shard.shard() == Simulation.SHARD)
        .flatMap(shard -> shard.isr().stream())
        .anyMatch(member -> simulation.node(member.nodeId()).holds(member));
  }

  private void tell(SimulatedNode node) {
    ClusterMetadata newest = metadata;
    simulation.network.deliver(Network.AUTHORITY, node.place(), () -> node.onMetadata(newest));
  }
}
