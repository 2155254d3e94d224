package io.cairn.node.shard;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes the logs of many busy shards together: it appends each log's queued records, and makes
 * them all durable with one force. Otherwise each write would wake a thread of its own shard, which
 * takes longer than the rest of its work.
 *
 * <p>While only a few logs are busy, their own threads force them in parallel. Those threads also
 * do all slow work: large records, new files and truncations.
 */
final class LogGroup extends Worker<LogThread> {

  /** How long logs are still written together after many of them were last busy. */
  private static final long BUSY_NANOS = 20_000_000;

  /** The fewest logs in a group for which it is worth waking the {@link #reports} thread. */
  private static final int LEAST_FOR_REPORTS = 4;

  private final int leastLogs;
  private final Engines engines;

  /**
   * The thread that tells the replicas that their logs were written, while the next group of logs
   * is being written.
   */
  private final Worker<LogThread> reports;

  /**
   * Limits how many logs start a new file at the same time. After a failover all of them need one.
   * With hundreds of threads at work, heartbeats would be late, and the next failover would follow.
   */
  private final Semaphore newFiles = new Semaphore(16, true);

  private final AtomicInteger working = new AtomicInteger();
  private volatile long busyUntilNanos = System.nanoTime();
  private final List<LogThread> written = new ArrayList<>();
  private final List<ReplicaLog> logs = new ArrayList<>();

  /**
   * @param leastLogs number of logs that must be busy at the same time
   */
  LogGroup(int leastLogs, Engines engines, FailStop failStop) {
    super("cairn-logs", failStop);
    this.leastLogs = leastLogs;
    this.engines = engines;
    reports =
        new Worker<>("cairn-log-reports", failStop) {
          @Override
          void work(List<LogThread> logs) {
            logs.forEach(LogThread::endInGroup);
          }

          @Override
          void end(List<LogThread> undone) {
            undone.forEach(LogThread::endInGroup);
          }
        };
  }

  /** Starts its threads. */
  void open() {
    reports.start();
    start();
  }

  /** Ends its threads. The logs' own threads must have ended first. */
  void close() {
    stop();
    join();
    reports.stop();
    reports.join();
  }

  /** Schedules the work of a log, on its own thread or together with others. */
  void begin(LogThread log) {
    if (System.nanoTime() - busyUntilNanos >= 0) {
      log.wake();
      return;
    }
    if (log.enterGroup()) {
      put(log);
    }
    wake();
  }

  /** Appends a record. If it needs a new file, the calling thread may have to wait for its turn. */
  void append(ReplicaLog log, LogRecord record) {
    if (log.isQuick(record)) {
      log.append(record);
      return;
    }
    newFiles.acquireUninterruptibly();
    try {
      log.append(record);
    } finally {
      newFiles.release();
    }
  }

  /** Called when a log's own thread starts writing. */
  void onBegun() {
    noteBusy(working.incrementAndGet());
  }

  /** Called when a log's own thread has finished writing. */
  void onDone() {
    working.decrementAndGet();
  }

  private void noteBusy(int count) {
    if (count >= leastLogs) {
      busyUntilNanos = System.nanoTime() + BUSY_NANOS;
    }
  }

  @Override
  void work(List<LogThread> due) {
    for (int i = 0; i < due.size(); i++) {
      if (due.get(i).beginInGroup()) {
        written.add(due.get(i));
        logs.add(due.get(i).log());
      }
    }
    try {
      noteBusy(written.size());
      engines.force(logs);
    } finally {
      if (written.size() < LEAST_FOR_REPORTS) {
        written.forEach(LogThread::endInGroup);
      } else {
        written.forEach(reports::put);
        reports.wake();
      }
      written.clear();
      logs.clear();
    }
  }

  /** The logs' own threads do what is left. */
  @Override
  void end(List<LogThread> undone) {
    undone.forEach(LogThread::wake);
  }
}
