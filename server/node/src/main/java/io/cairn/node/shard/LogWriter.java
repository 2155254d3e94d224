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
 * The node's log thread, which does a group commit across shards. It appends the queued records of
 * all shards to their logs, makes them durable with one fsync, and tells the replicas. That one
 * fsync is of the <i>journal</i>, a log of the whole node that gets a copy of the new records.
 * Records that come meanwhile form the next group.
 *
 * <p>Work that would hold up the other shards goes to a thread pool: large records, starting a new
 * log file, truncating a log's end, deleting its old files, and the wait for free space. A shard's
 * log has at most one task at a time, either for the log thread or for the pool, which bounds both
 * queues.
 */
final class LogWriter extends Worker<ShardLog> {
  /**
   * Limits the pool, because after a failover all logs need a new file at once. With hundreds of
   * threads at work, heartbeats would be late, and the next failover would follow.
   */
  private static final int POOL_THREADS = 16;

  private static final long POOL_IDLE_SECONDS = 10;
  private static final long CLOSE_SECONDS = 60;

  private final Engines engines;
  private final FailStop failStop;
  private final ScheduledThreadPoolExecutor pool;

  /** The shards of the current group. {@link #logs} has the log of each at the same index. */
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

  /**
   * Queues the log for the next group. The log thread is woken only when the calling thread has run
   * all replicas that it has work for (its {@link Round}), so that their records share an fsync.
   */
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

  /**
   * Lets each log of the group report that its records are durable. A log whose records the journal
   * did not take must first fsync its own file. If the group has several logs, that happens in the
   * pool, so that the fsyncs run in parallel.
   */
  private void finish() {
    for (int i = 0; i < appended.size(); i++) {
      ReplicaLog log = logs.get(i);
      if (appended.size() == 1 || log.durableEndOffset() == log.endOffset()) {
        appended.get(i).finishInGroup();
      } else {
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
