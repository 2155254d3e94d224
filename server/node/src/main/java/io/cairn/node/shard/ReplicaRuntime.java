package io.cairn.node.shard;

import io.cairn.node.config.NodeConfig;
import io.cairn.node.flow.Account;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.metrics.NodeMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.replica.NodeBudget;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The threads and the memory that all replicas of a node share. Opens replicas that run on them.
 * Any thread.
 */
final class ReplicaRuntime {
  private final NodeConfig config;
  private final Engines engines;
  private final FailStop failStop;
  private final NodeMetrics metrics;
  private final ReplicaLinks links;
  private final ProcessId self;
  private final NodeBudget budget;
  private final Rest rest;
  private final Appliers appliers;
  private final ThreadPoolExecutor helpers;
  private final LogWriter logs;
  private final NodeThread catchUp;
  private final NodeThread inSyncReads;
  private final Map<Integer, CountDownLatch> serving = new ConcurrentHashMap<>();

  /** The commit signals by shard number. A shard keeps its signal when it is reopened. */
  private final Map<Integer, CommitSignal> commits = new ConcurrentHashMap<>();

  /** The number of times that each shard was opened. */
  private final Map<Integer, Integer> opened = new ConcurrentHashMap<>();

  ReplicaRuntime(
      NodeConfig config,
      HeapAccount heap,
      Engines engines,
      FailStop failStop,
      NodeMetrics metrics,
      ReplicaLinks links,
      ProcessId self) {
    this.config = config;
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
    rest = new Rest(config.replication());
    appliers = new Appliers(failStop, heap, engines::onApplied);
    helpers =
        pool(
            "cairn-replicas-%d", Math.max(2, Runtime.getRuntime().availableProcessors()), failStop);
    logs = new LogWriter(engines, failStop);
    catchUp = new NodeThread("cairn-catch-up", failStop);
    inSyncReads = new NodeThread("cairn-in-sync-reads", failStop);
  }

  /** Returns threads that end when they have no work. Each shard has one job in it at most. */
  static ThreadPoolExecutor pool(String name, int threads, FailStop failStop) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            NodeThread.factory(name, failStop),
            new ThreadPoolExecutor.DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  Rest rest() {
    return rest;
  }

  NodeBudget budget() {
    return budget;
  }

  /** Makes a shard that gets the signals of all replicas that are opened for its number. */
  Shard newShard(int number) {
    return new Shard(number, self, latch(number), signal(number), links);
  }

  /** See {@link ShardOpener#open}. */
  RunningReplica open(int number) {
    RunningReplica.Surroundings around =
        new RunningReplica.Surroundings(
            self.nodeId(),
            number,
            budget.open(),
            opened.merge(number, 1, Integer::sum) - 1,
            config,
            engines,
            failStop,
            logs,
            appliers,
            helpers,
            metrics.shard(number),
            links,
            catchUp,
            inSyncReads,
            rest,
            signal(number),
            () -> latch(number).countDown());
    return ShardOpener.open(around, self);
  }

  private CountDownLatch latch(int number) {
    return serving.computeIfAbsent(number, unused -> new CountDownLatch(1));
  }

  private CommitSignal signal(int number) {
    return commits.computeIfAbsent(number, unused -> new CommitSignal());
  }

  void forget(Predicate<Integer> isGone) {
    for (Map<Integer, ?> byShard : List.<Map<Integer, ?>>of(serving, commits, opened)) {
      byShard.keySet().removeIf(isGone);
    }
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
