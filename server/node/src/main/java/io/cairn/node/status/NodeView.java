package io.cairn.node.status;

import io.cairn.node.access.Security;
import io.cairn.node.cluster.ClusterNode;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeIdentity;
import io.cairn.node.shard.Shards;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.v1.BackupStatus;
import io.cairn.v1.NetworkStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * A read-only view of a running node, from which its status and its gauges are computed.
 * Thread-safe.
 *
 * @param warnings what the checks at the start have found, one sentence each
 * @param startedNanos by {@link System#nanoTime}
 */
public record NodeView(
    NodeConfig config,
    DataDirectory directory,
    Security security,
    ClusterNode cluster,
    Shards shards,
    PeriodicTasks upkeep,
    HealthReporter healthReporter,
    List<String> warnings,
    long startedNanos) {

  public NodeIdentity identity() {
    return directory.identity();
  }

  /** Computes the problems from the present state. Does not wait for the disk. */
  public NodeProblems findProblems() {
    List<String> problems = new ArrayList<>(healthReporter.livenessProblems());
    problems.addAll(shards.damage().problems());
    problems.addAll(upkeep.problems());
    problems.addAll(directory.setAside().problems());
    problems.addAll(directory.doubts().problems());
    problems.addAll(cluster.ownProblems());
    problems.addAll(cluster.accessFiles().problems());
    problems.addAll(security.problems());
    List<String> risks = new ArrayList<>(warnings);
    risks.addAll(cluster.risks());
    return new NodeProblems(problems, cluster.unreachable(), risks);
  }

  /** Returns the links to the other nodes; empty for a standalone node. */
  public NetworkStatus networkStatus() {
    return cluster.isAlone()
        ? NetworkStatus.getDefaultInstance()
        : NetworkDescription.of(
            identity().nodeId(),
            cluster.links(),
            cluster.metadataPorts(),
            cluster.quorum().current().version());
  }

  /** Returns this node's notes about backups. Never waits. */
  public BackupStatus backupStatus() {
    return cluster.backupNotes().status();
  }
}
