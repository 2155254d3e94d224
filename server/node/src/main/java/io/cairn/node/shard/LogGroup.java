package io.cairn.node.shard;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes the logs of many busy shards together: it appends to each what has gathered for it, and
 * makes all of that durable with one force. Otherwise each write would wake a thread of its own
 * shard, which takes longer than the rest of its work.
 *
 * <p>While only few logs are busy, their own threads force them side by side. They also do all that
 * takes long: large records, new files and cuts.
 */
final class LogGroup extends Worker<LogThread> {

  /** Logs are written together for this time after many of them were busy. */
  private static final long BUSY_NANOS = 20_000_000;

  /** For fewer logs it is not worth waking another thread. */
  private static final int LEAST_FOR_REPORTS = 4;

  private final int leastLogs;
  private final Engines engines;

  /** Reports a group while the next one is being written. */
  private final Worker<LogThread> reports;

  /**
   * Limits the logs that begin a file at the same time. After a failover all of them do. With
   * hundreds of threads at work, heartbeats would be late, and the next failover would follow.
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

  /** Ends its threads. Those of the logs must have ended before. */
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

  /** A log's own thread begins to write. */
  void onBegun() {
    noteBusy(working.incrementAndGet());
  }

  /** A log's own thread has written. */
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
