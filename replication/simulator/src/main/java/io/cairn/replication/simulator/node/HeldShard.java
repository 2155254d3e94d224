package io.cairn.replication.simulator.node;

import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.simulator.world.SimulatedLog;
import io.cairn.replication.simulator.world.Snapshot;
import io.cairn.replication.simulator.world.Trait;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A shard whose folder a process has open. Its replica is replaced when a snapshot is installed.
 */
final class HeldShard {
  final int number;
  final Folder folder;
  final SimulatedLog log;

  /**
   * The newest metadata that was passed to the shard. A replica that is opened again begins with
   * it.
   */
  ClusterMetadata told = ClusterMetadata.empty();

  private final SimulatedProcess process;
  private @Nullable RunningReplica replica;

  HeldShard(SimulatedProcess process, int number, Folder folder) {
    this.process = process;
    this.number = number;
    this.folder = folder;
    if (folder.staged != null) {
      folder.install(folder.staged);
      process.disk().damaged.remove(number);
    }
    log = process.cluster.parts.log(folder.log);
    folder.truth.onOpened(log);
  }

  /** Returns null until the process opens its replicas. */
  @Nullable RunningReplica replicaOrNull() {
    return replica;
  }

  RunningReplica open() {
    RunningReplica opened = new RunningReplica(process, this, isOnlyReplica());
    replica = opened;
    opened.start();
    return opened;
  }

  private boolean isOnlyReplica() {
    ShardMetadata agreed = process.agent().known().shards().get(number);
    return agreed != null
        && process.agent().isRegistered()
        && agreed.replicas().equals(List.of(process.nodeId()))
        && agreed.isr().contains(process.self().member());
  }

  /**
   * Returns a copy of the store for another replica, or null if this replica does not run or is
   * damaged.
   */
  @Nullable Snapshot snapshotOrNull() {
    if (replica == null || !replica.isRecovered()) {
      return null;
    }
    Snapshot copy = process.cluster.parts.snapshot(folder.store, log);
    if (folder.rot == Folder.Rot.NONE) {
      return process.world.shape.has(Trait.BIT_ROT) ? copy.with(history()) : copy;
    }
    process.disk().damaged.add(number);
    return process.cluster.parts.verifiesCopies() ? null : copy.rotten();
  }

  ReplicaHistory history() {
    return process.cluster.parts.history(folder.epochs, log);
  }

  void close() {
    log.close();
    folder.store.flush();
    folder.truth.onClosed(log.endOffset());
  }
}
