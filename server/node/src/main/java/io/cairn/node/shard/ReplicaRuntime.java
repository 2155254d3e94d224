package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.NodeBudget;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The threads and the memory that all replicas of a node share. Opens replicas that run on them.
 * Thread-safe.
 */
final class ReplicaRuntime {
  final NodeConfig config;
  final Engines engines;
  final FailStop failStop;
  final ReplicaLinks links;
  final ProcessId self;
  final NodeBudget budget;
  final IdleTimers rest;
  final Appliers appliers;
  private final NodeMetrics metrics;

  /** Run a replica when no other thread has time for it. Each shard has one job here at most. */
  final ThreadPoolExecutor helpers;

  /** Writes the logs of all shards. */
  final LogWriter logs;

  /** Reads the log for followers that are behind. */
  final NodeThread catchUp;

  /**
   * Reads the log for in-sync followers. Commits wait for them, so they must not queue behind the
   * megabytes that another node lacks.
   */
  final NodeThread inSyncReads;

  ReplicaRuntime(
      HeapAccount heap,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    config = heap.budget().config();
    this.engines = engines;
    this.failStop = failStop;
    this.metrics = metrics;
    this.links = links;
    this.self = self;
    Account writes = heap.of(HeapAccount.Use.WRITES);
    budget =
        new NodeBudget(
            heap.budget().replicas(),
            writes.used(),
            writes::limit,
            heap.budget().replicationBytes());
    rest = new IdleTimers(config.replication());
    appliers = new Appliers(failStop, heap, engines::onApplied);
    helpers =
        NodeThread.pool(
            "cairn-replicas-%d", Math.max(2, Runtime.getRuntime().availableProcessors()), failStop);
    logs = new LogWriter(engines, failStop);
    catchUp = new NodeThread("cairn-catch-up", failStop);
    inSyncReads = new NodeThread("cairn-in-sync-reads", failStop);
  }

  /** See {@link ShardOpener#open}. */
  RunningReplica open(Shard shard) {
    return ShardOpener.open(
        new RunningReplica.Dependencies(
            this,
            shard.number(),
            budget.open(),
            shard.slot().countOpening(),
            metrics.shard(shard.number()),
            shard::onCommitted,
            shard.slot()::onServing));
  }

  void start() {
    logs.start();
  }

  void onTick() {
    appliers.onTick();
    rest.onTick();
  }

  /** Begins no further reads for followers that are behind. */
  void stopCatchUp() {
    catchUp.shutdown();
    inSyncReads.shutdown();
  }

  /** Ends the threads. Call it after all replicas have stopped. */
  void close() {
    helpers.shutdown();
    appliers.close();
    logs.close();
  }
}
