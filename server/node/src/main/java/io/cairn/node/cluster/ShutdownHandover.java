package io.cairn.node.cluster;

import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.replica.ReplicaStatus;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Waits during a graceful shutdown until the cluster no longer needs this node. Its replicas keep
 * working meanwhile, because no write is committed without a replica that still counts as in sync.
 */
record ShutdownHandover(int self, Shards shards) {
  private static final long CHECK_MILLIS = 10;

  /** Waits until everything in the logs that this node leads is committed, or the timeout ends. */
  void awaitCommitted(long timeoutMillis) throws InterruptedException {
    awaitNone(
        status -> leads(status) && status.highWatermark() < status.logEndOffset(), timeoutMillis);
  }

  /**
   * Waits until the other nodes {@linkplain #needs need} none of this node's replicas, or the
   * timeout ends.
   */
  void awaitNotNeeded(long timeoutMillis) throws InterruptedException {
    awaitNone(status -> needs(status, self), timeoutMillis);
  }

  /** True if a node's replica leads, or is in the ISR of a leader, which waits for its acks. */
  static boolean needs(ReplicaStatus status, int nodeId) {
    return leads(status) || (status.leader() != NodeMetadata.NONE && status.isr().contains(nodeId));
  }

  private void awaitNone(Predicate<ReplicaStatus> condition, long timeoutMillis)
      throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    while (shards.all().stream().map(Shard::status).anyMatch(condition)
        && System.nanoTime() - deadline < 0
        && !shards.failStop().hasFailed()) {
      Thread.sleep(CHECK_MILLIS);
    }
  }

  private static boolean leads(ReplicaStatus status) {
    return status.role() == ReplicaStatus.Role.LEADER
        || status.role() == ReplicaStatus.Role.OPENING_EPOCH;
  }
}
