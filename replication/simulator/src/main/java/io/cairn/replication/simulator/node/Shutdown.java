package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.IsrChange.Transfer;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.replica.ReplicaStatus.Role;
import io.cairn.replication.simulator.world.Trait;
import java.util.List;

/**
 * Stops a process gracefully. The process refuses new requests, hands over its leadership, finishes
 * what is under way, and closes its files.
 */
public final class Shutdown {
  private static final int MAX_TRIES = 40;

  private final SimulatedProcess process;
  private boolean underWay;

  Shutdown(SimulatedProcess process) {
    this.process = process;
  }

  boolean isUnderWay() {
    return underWay;
  }

  public void begin() {
    if (underWay || !process.isReady()) {
      return;
    }
    underWay = true;
    if (process.world.shape.has(Trait.LASTING_FAULT)) { // the controller moves its leaders
      process.wiring().leave();
      process.schedule(process.chance.between(300_000, 600_000), () -> maybeClose(MAX_TRIES));
      return;
    }
    handOver();
    process.wiring().leave();
    process.schedule(process.chance.between(500, 30_000), () -> maybeClose(MAX_TRIES));
  }

  private void handOver() {
    for (ShardMetadata shard : process.agent().known().shards().values()) {
      for (IsrMember member : shard.isr()) {
        if (shard.leader() == process.nodeId() && member.nodeId() != process.nodeId()) {
          process.wiring().propose(new Transfer(shard.shard(), shard.epoch(), member.nodeId()));
        }
      }
    }
  }

  private void maybeClose(int tries) {
    List<RunningReplica> replicas = process.shards().replicas();
    if (replicas.stream().anyMatch(replica -> replica.status().role() == Role.HALTED)) {
      return; // it will crash soon
    }
    if (replicas.stream().allMatch(RunningReplica::isAtRest)) {
      process.close();
    } else if (tries == 0) {
      process.crash(); // it does not finish, and is killed
    } else {
      process.schedule(process.chance.between(500, 20_000), () -> maybeClose(tries - 1));
    }
  }
}
