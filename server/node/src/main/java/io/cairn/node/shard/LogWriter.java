package io.cairn.node.shard;

import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Round;
import io.cairn.node.thread.Worker;
import io.cairn.replication.core.log.ReplicaLog;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The node's log thread. It appends the queued records of all shards, makes them durable with one
 * fsync of the journal, and tells the replicas. Records that come meanwhile form the next group.
 *
 * <p>Work that would hold up the other shards goes to a pool: large records, new files, cuts, trims
 * and the wait for free space. Each log is in at most one of the two queues, once.
 */
final class LogWriter extends Worker<ShardLog> {
  /**
   * After a failover all logs need a new file. With hundreds of threads at work, heartbeats would
   * be late, and the next failover would follow.
   */
  private static final int POOL_THREADS = 16;

  private static final long POOL_IDLE_SECONDS = 10;
  private static final long CLOSE_SECONDS = 60;

  private final Engines engines;
  private final FailStop failStop;
  private final ScheduledThreadPoolExecutor pool;
  private final List<ShardLog> appended = new ArrayList<>();
  private final List<ReplicaLog> logs = new ArrayList<>();
  private final Runnable wake = this::wake;
  private final Runnable finish = this::finish;

  LogWriter(Engines engines, FailStop failStop) {
    super("cairn-log", failStop);
    this.engines = engines;
    this.failStop = failStop;
    pool =
        new ScheduledThreadPoolExecutor(
            POOL_THREADS, NodeThread.factory("cairn-log-pool-%d", failStop));
    pool.setKeepAliveTime(POOL_IDLE_SECONDS, TimeUnit.SECONDS);
    pool.allowCoreThreadTimeOut(true);
  }

  /** Ends its threads. The logs must have been stopped. */
  void close() {
    stop();
    join();
    NodeThread.end(pool, CLOSE_SECONDS);
  }

  /** Appends the log's records, with those that other logs get in the caller's round. */
  void inGroup(ShardLog log) {
    put(log);
    Round.atEnd(wake);
  }

  /** Runs work of a single log in the pool. The work must handle its own failures. */
  @SuppressWarnings("FutureReturnValueIgnored")
  void inPool(Runnable work, long delayMillis) {
    pool.schedule(work, delayMillis, TimeUnit.MILLISECONDS);
  }

  @Override
  protected void work(List<ShardLog> due) {
    for (int i = 0; i < due.size(); i++) {
      if (due.get(i).appendInGroup()) {
        appended.add(due.get(i));
        logs.add(due.get(i).log());
      }
    }
    try {
      engines.fsync(logs);
    } catch (Throwable failure) {
      failStop.fail("Writing the journal failed", failure);
    }
    Round.run(finish);
  }

  private void finish() {
    for (int i = 0; i < appended.size(); i++) {
      ReplicaLog log = logs.get(i);
      if (appended.size() == 1 || log.durableEndOffset() == log.endOffset()) {
        appended.get(i).finishInGroup();
      } else { // the journal did not take them, so the files are fsynced side by side
        inPool(appended.get(i)::finishInGroup, 0);
      }
    }
    appended.clear();
    logs.clear();
  }

  /** After a failure of the node, the logs must still be able to close. */
  @Override
  protected void end(List<ShardLog> undone) {
    undone.forEach(log -> inPool(log::workAlone, 0));
  }
}
