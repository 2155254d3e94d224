package io.cairn.replication.journal;

import io.cairn.replication.core.log.ShardQuotas;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background work that the write-ahead logs of all shards of a node share. It has the threads
 * on which each log's {@link SegmentAllocator} prepares and deletes files, and it measures the
 * disk's free space. Thread-safe.
 *
 * <p>It also divides two budgets among the logs. The <i>retention</i> is the bytes of old records
 * that the logs may keep for replicas and watches that are behind ({@link LogRetention}). The space
 * <i>ahead</i> is the disk space that the logs preallocate after their last records.
 *
 * <p>It ticks five times a second. A tick measures the free space, lets each log check for work,
 * and divides the retention anew.
 */
final class LogMaintenance implements AutoCloseable {
  static final String THREAD_PREFIX = "cairn-log-files-";
  private static final Logger LOG = LoggerFactory.getLogger(LogMaintenance.class);
  private static final long TICK_MILLIS = 200;

  /** Few, because after a failover hundreds of logs have work, and heartbeats need a processor. */
  private static final int THREADS = 3;

  /**
   * A log's part of the retention, as the last tick has set it. The log keeps that many bytes, and
   * everything that it has written since.
   *
   * @param end where the log ended at that tick, or when it was added
   * @param bytes how many bytes before that end the log may keep
   */
  private record Claim(SegmentList.End end, long bytes) {}

  private final Path directory;
  private final Disk.FreeSpace freeSpace;
  private final LogRetention<ChronicleLog> retention; // guarded by itself

  private final ScheduledThreadPoolExecutor threads;

  /**
   * Ticks on its own thread, because a timer in a pool of several threads wakes two of them each
   * time.
   */
  private final ScheduledThreadPoolExecutor clock =
      new ScheduledThreadPoolExecutor(
          1, work -> newThread(work, "cairn-log-clock"), new ThreadPoolExecutor.DiscardPolicy());

  private final AtomicInteger threadCount = new AtomicInteger();
  private final AtomicBoolean isTicking = new AtomicBoolean();
  private final Map<ChronicleLog, Claim> logs = new ConcurrentHashMap<>();
  private volatile long usableBytes;
  private boolean spaceUnknown; // guarded by this

  /** Divides preallocated space and memory among the logs, by how much they write. */
  private final ShardQuotas shares = new ShardQuotas();

  /**
   * The space that all logs have preallocated or are about to, without the small minimum that each
   * log always gets.
   */
  private final AtomicLong aheadBytes = new AtomicLong();

  /**
   * Starts no thread until a log is added.
   *
   * @param directory an existing one on the disk of the logs
   * @param retentionBytes for all logs together
   */
  LogMaintenance(Path directory, long retentionBytes, Disk disk) throws IOException {
    this.directory = directory;
    retention = new LogRetention<>(retentionBytes);
    Directories.warnOfCopyOnWrite(directory);
    freeSpace = disk.freeSpace(directory);
    usableBytes = freeSpace.usableBytes();
    threads =
        new ScheduledThreadPoolExecutor(
            THREADS,
            work -> newThread(work, THREAD_PREFIX + threadCount.getAndIncrement()),
            new ThreadPoolExecutor.DiscardPolicy());
  }

  private static Thread newThread(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setContextClassLoader(LogMaintenance.class.getClassLoader());
    thread.setDaemon(true);
    return thread;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a tick reports its failure to the logs
  void add(ChronicleLog log) {
    SegmentList segments = log.segmentList();
    synchronized (retention) {
      logs.put(log, new Claim(segments.end(), segments.bytes()));
      retention.onOpened(log, segments.bytes());
    }
    if (isTicking.compareAndSet(false, true)) {
      clock.scheduleWithFixedDelay(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  void remove(ChronicleLog log) {
    synchronized (retention) {
      logs.remove(log);
      retention.onClosed(log);
    }
  }

  /**
   * Returns a new log's share of the memory for recent records and of the minimum preallocated
   * space. The share grows with the bytes that the log has recently appended.
   */
  ShardQuotas.Share join() {
    return shares.join();
  }

  /**
   * Returns how many bytes a log may preallocate. A node's only log may use the whole limit.
   * Otherwise a log gets a quarter of what the other logs leave: with a limit of 64 MiB, of which
   * the others have taken 24 MiB, it gets 10 MiB.
   *
   * @param limitBytes the limit for all logs together
   * @param ownBytes what this log itself has registered with {@link #addAhead}
   */
  long roomAhead(long limitBytes, long ownBytes) {
    return shares.count() == 1 ? limitBytes : (limitBytes - aheadBytes.get() + ownBytes) / 4;
  }

  /** Registers a change of a log's preallocated space, which is negative if it gives space up. */
  void addAhead(long bytes) {
    aheadBytes.addAndGet(bytes);
  }

  /** Runs the work soon. It must handle its own failures. */
  void execute(Runnable work) {
    threads.execute(work);
  }

  void tick() {
    try {
      measureSpace();
      logs.keySet().forEach(ChronicleLog::onTick);
      divideRetention();
    } catch (Throwable e) {
      logs.keySet().forEach(log -> log.failInBackground(e));
    }
  }

  /**
   * Tells the retention what each log has written since the last tick, lets it give up the oldest
   * bytes, and then sets each log's new {@link Claim}.
   */
  private void divideRetention() {
    synchronized (retention) {
      logs.replaceAll((log, claim) -> {
        SegmentList segments = log.segmentList();
        SegmentList.End end = segments.end();
        long written = segments.bytesBetween(claim.end, end);
        retention.onWritten(log, written);
        return new Claim(end, claim.bytes + written);
      });
      retention.age();
      logs.replaceAll((log, claim) -> new Claim(claim.end, retention.bytesOf(log)));
    }
  }

  /** Returns the log's part of the {@link LogRetention}. */
  long retentionBytes(ChronicleLog log) {
    Claim claim = logs.get(log);
    SegmentList segments = log.segmentList();
    return claim == null
        ? Long.MAX_VALUE
        : claim.bytes + segments.bytesBetween(claim.end, segments.end());
  }

  /** The free space at the last measurement. Never waits for the disk. */
  long usableBytes() {
    return usableBytes;
  }

  /**
   * Measures the free space. Keeps the last value if the query fails, because that need not mean a
   * broken disk.
   */
  synchronized long measureSpace() {
    try {
      usableBytes = freeSpace.usableBytes();
      spaceUnknown = false;
    } catch (IOException e) {
      if (!spaceUnknown) {
        LOG.warn("cannot tell how much space is free for {}: {}", directory, e.toString());
      }
      spaceUnknown = true;
    }
    return usableBytes;
  }

  /** Waits until the queued work is done, even if the caller is interrupted. */
  @Override
  public void close() {
    end(clock);
    end(threads);
  }

  private static void end(ScheduledThreadPoolExecutor threads) {
    threads.shutdown();
    boolean interrupted = false;
    while (!threads.isTerminated()) {
      try {
        threads.awaitTermination(1, TimeUnit.DAYS);
      } catch (InterruptedException noted) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
