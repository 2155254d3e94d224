package io.cairn.node.admin;

import io.cairn.api.FailureStatus;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.NodeIdentity;
import io.cairn.peer.v1.AccessQuestion;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.BackupsRequest;
import io.cairn.v1.NetworkStatus;
import io.cairn.v1.NodeHealth;
import io.cairn.v1.SecurityStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The facts about the node that the cluster service reports. Any thread. */
public interface NodeView {
  NodeConfig config();

  NodeIdentity identity();

  Path dataDirectory();

  NodeHealth health();

  /** Computes the problems from the present state. Does not wait for the disk. */
  NodeProblems findProblems();

  /** Returns why the nodes around this one refuse it as one of another cluster, or null. */
  @Nullable String misplacedOrNull();

  long uptimeMillis();

  SecurityStatus securityStatus();

  /** Returns the links to the other nodes; empty for a standalone node. */
  NetworkStatus networkStatus();

  /** Returns this node's notes about backups. Never waits. */
  BackupStatus backupStatus();

  /** Reads or changes these notes in the whole cluster, and later calls one of the callbacks. */
  void askBackups(
      BackupsRequest request, Consumer<BackupStatus> then, Consumer<FailureStatus> otherwise);

  /**
   * Has the members of the metadata quorum judge a caller's request, asks the nodes that must carry
   * out a change whether they can, and calls one of the callbacks.
   */
  void approve(AccessQuestion question, Runnable then, Consumer<FailureStatus> otherwise);

  /** The time until the feature level is raised automatically, or -1 if no raise is due. */
  long millisUntilLevelRises();

  /**
   * Why replicas or leaders are not where they should be, one sentence each. Empty unless this node
   * is the controller.
   */
  List<String> placementObstacles();

  /** Returns those obstacles that keep a replica on a node, each with that node's id. */
  Map<String, Integer> stuckReplicas();

  /** The metadata on which the cluster has agreed. */
  MetadataQuorum metadataQuorum();

  /** Checks and repairs this node's files of the metadata, and names the damaged ones. Blocks. */
  List<String> checkMetadata() throws IOException;
}
