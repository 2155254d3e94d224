package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.FailureDetector;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** How a process reaches the other nodes and the metadata quorum. Any message may get lost. */
sealed interface Wiring permits CentralWiring, ClusterMember {
  /**
   * What a process reports about itself.
   *
   * @param led the shards that it leads
   * @param knownVersion the version of its metadata; -1 if it has none
   */
  record Heartbeat(
      boolean ready,
      boolean diskFull,
      DiskHealth.Report disk,
      List<LogEnd> ends,
      Map<Integer, Placement.ShardUsage> led,
      long knownVersion) {

    void reportTo(FailureDetector detector, Placer placer, ProcessId from) {
      detector.onHeartbeat(
          from.nodeId(), from.storeId(), from.incarnation(), ready, ends, knownVersion);
      detector.onDiskFull(from.nodeId(), from.storeId(), from.incarnation(), diskFull);
      detector.sickDisks().onReport(from.nodeId(), disk);
      placer.onHeartbeat(from.nodeId(), led, detector.standAside().standsAside(from.nodeId()));
    }
  }

  void tick();

  /** Called while the process waits for its first metadata. */
  void askForMetadata();

  void onMetadata(ClusterMetadata metadata);

  /** Proposes a change whose result the caller will see in the metadata. */
  void propose(MetadataChange change);

  void propose(MetadataChange change, Consumer<ChangeResult> onAnswer);

  /** Returns what the node proposes when a leader asks for this ISR, or null for nothing. */
  @Nullable AlterIsr amendOrNull(AlterIsr change);

  void send(ProcessId to, int shard, PeerMessage message);

  /** Sends a message of a two-phase commit, which never arrives twice. */
  void sendOnce(SimulatedNode to, Runnable arrival);

  /** Calls another node. The request runs there, and gets the way back for its answer. */
  void call(SimulatedNode to, Consumer<Executor> request);
}
