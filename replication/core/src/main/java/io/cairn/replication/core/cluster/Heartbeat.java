package io.cairn.replication.core.cluster;

import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import java.util.List;

/**
 * A regular report of a process about itself and others, sent to the controller and to the nodes
 * that may replace it.
 *
 * @param ready true if the process is registered and has the cluster's shards
 * @param leaving true if it is about to stop
 * @param diskFull true if it refuses puts because its disk is full, or did so earlier and is still
 *     short of space
 * @param logEnds ends of its replicas' logs
 * @param knownVersion version of the metadata that it had before it read those ends
 * @param firstStarts start keys of the shards that this node proposes for a new cluster, by shard
 *     number; empty once the cluster has shards
 * @param suspects processes to which a connection broke or failed since its last heartbeat
 * @param usage the node's free space, and the size and load of its shards
 * @param disk the health of its disk
 */
public record Heartbeat(
    boolean ready,
    boolean leaving,
    boolean diskFull,
    List<LogEnd> logEnds,
    long knownVersion,
    List<Key> firstStarts,
    List<ProcessId> suspects,
    NodeUsage usage,
    DiskHealth.Report disk) {
  public Heartbeat {
    logEnds = List.copyOf(logEnds);
    firstStarts = List.copyOf(firstStarts);
    suspects = List.copyOf(suspects);
  }

  /** False if the sender is healthy and suspects no other process. */
  public boolean hasNews() {
    return !ready || leaving || diskFull || disk.sick() || !suspects.isEmpty();
  }
}
