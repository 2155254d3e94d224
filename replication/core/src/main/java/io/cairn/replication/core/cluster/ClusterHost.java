package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ProcessId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The clock, state and messaging that a {@link ClusterMember} needs from its node. */
public interface ClusterHost extends ControllerHost {

  /** Returns the monotonic clock, which also runs while the process is paused. */
  long nanos();

  /** True if this process is registered and has the cluster's shards. */
  boolean isReady();

  List<LogEnd> logEnds();

  /** True if a log refuses puts for lack of space. */
  boolean isDiskFull();

  /** True if a log's disk has less than twice {@code log.disk-reserve} free. */
  boolean isShortOfSpace();

  NodeUsage usage();

  DiskHealth.Report diskHealth();

  /** Sends a heartbeat, unless there is no connection to that node. */
  void sendHeartbeat(int nodeId, Heartbeat heartbeat);

  /**
   * Sends the controller's heartbeat to a node whose Raft member has fallen behind. It tells the
   * receiver's {@link MetadataGossip} that the sender is the controller.
   *
   * @param newer the metadata to send along; null if the receiver already has the newest version
   */
  void sendGossip(int nodeId, Heartbeat heartbeat, @Nullable ClusterMetadata newer);

  /**
   * Passes committed metadata on to the {@link MetadataGossip} of a process that may hear from
   * neither Raft nor the controller.
   */
  void relay(ProcessId to, ClusterMetadata metadata);
}
