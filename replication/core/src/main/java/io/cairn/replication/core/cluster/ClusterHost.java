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

  /** True if less than twice the reserve is free. */
  boolean isShortOfSpace();

  NodeUsage usage();

  DiskHealth.Report diskHealth();

  /** Sends a heartbeat, unless there is no connection to that node. */
  void sendHeartbeat(int nodeId, Heartbeat heartbeat);

  /**
   * Sends a heartbeat that also tells the node's {@link MetadataGossip} that this one is the
   * controller.
   *
   * @param newer null if the node has the newest metadata
   */
  void sendGossip(int nodeId, Heartbeat heartbeat, @Nullable ClusterMetadata newer);

  /** Sends agreed metadata to the {@link MetadataGossip} of a process. */
  void relay(ProcessId to, ClusterMetadata metadata);
}
