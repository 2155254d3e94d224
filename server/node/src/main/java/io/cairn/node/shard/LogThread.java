package io.cairn.node.shard;

import io.cairn.node.metrics.ShardMetrics;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends all queued records to a shard's log and forces them to disk together. Records that come
 * meanwhile form the next group.
 *
 * <p>Its queue holds at most {@code log.max-unsynced-records} records, and one trim for each flush
 * of the store. Any failure is final: it is not retried, and it stops the node. A full disk is not
 * a failure: the thread waits for space, which looks like a stalled disk to the rest of the node.
 */
final class LogThread extends Worker<Effect.ForLog> implements Effect.LogHandler {
  private static final Logger LOG = LoggerFactory.getLogger(LogThread.class);

  /** After this time without a record, a log releases its reserved space. */
  private static final long REST_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long EARLY_REST_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long LARGE_BYTES = 8 << 20;

  /**
   * The most bytes that {@link LogGroup} writes for this log at once. A larger batch is left to
   * this log's own thread, because other logs would have to wait.
   */
  private static final int MOST_TOGETHER_BYTES = 64 << 10;

  private static final long SPACE_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final int shard;
  private final ReplicaLog log;
  private final LogGroup others;
  private final Engines engines;
  private final FailStop failStop;
  private final ShardMetrics metrics;
  private final Consumer<Input> reports;
  private volatile LogSpace reportedSpace = LogSpace.AVAILABLE;
  private volatile long spaceSinceNanos = System.nanoTime();
  private final AtomicLong appendedBytes = new AtomicLong();
  private final List<Pin> pins = new CopyOnWriteArrayList<>();
  private int cuts;

  /** The number of truncations ({@link #cuts}) before the group that is being appended. */
  private int cutsReported;

  /** This replica no longer needs the records below this offset. */
  private volatile long neededOffset;

  /** True if the first pending log operation is being retried after it found the disk full. */
  private boolean isRetry;

  /**
   * True if pending log operations were dropped, because a cut met damage, or the shard closed
   * while the disk was full. No later ones may be carried out.
   */
  private volatile boolean hasGivenUp;

  private Predicate<RuntimeException> outlives = failed -> false;

  // The group that is being appended
  private int groupRecords;
  private int groupOperations;
  private long groupBytes;

  private volatile long reportedStartOffset;
  private volatile long syncBeganNanos;
  private volatile long appendedAtNanos = System.nanoTime();
  private volatile boolean resting;

  /** True while this log is queued in the {@link LogGroup}. */
  private final AtomicBoolean isInGroup = new AtomicBoolean();

  /**
   * @param others writes the logs of the node together
   * @param reports receives the inputs for the replica
   */
  LogThread(
      int shard,
      ReplicaLog log,
      LogGroup others,
      Engines engines,
      FailStop failStop,
      ShardMetrics metrics,
      Consumer<Input> reports) {
    super("cairn-log-" + shard, failStop);
    this.shard = shard;
    this.log = log;
    this.others = others;
    this.engines = engines;
    this.failStop = failStop;
    reportedStartOffset = log.startOffset();
    this.metrics = metrics;
    this.reports = reports;
  }

  /** Names the failures that end only this log, because its replica is replaced. Call it first. */
  void outlive(Predicate<RuntimeException> failures) {
    outlives = failures;
  }

  /** Schedules the writing of the queued records. */
  void begin() {
    if (hasWork()) {
      others.begin(this);
    }
  }

  @Override
  void work(List<Effect.ForLog> effects) {
    if (hasGivenUp) {
      return;
    }
    others.onBegun();
    try {
      orAbandon(
          () -> {
            append(effects);
            force();
            if (isRetry) {
              awaitSpace(effects);
            }
          });
    } catch (ReplicaLog.LogFailedException failed) {
      if (!outlives.test(failed)) {
        throw failed;
      }
      hasGivenUp = true;
    } finally {
      others.onDone();
    }
  }

  /** Repeats the effects until the disk has had space for all, or the shard is closed. */
  private void awaitSpace(List<Effect.ForLog> effects) {
    LOG.warn("Shard {}: its disk is full. Writes that were accepted wait for free space.", shard);
    long began = System.nanoTime() | 1;
    while (isRetry && !isStopping() && !failStop.hasFailed()) {
      syncBeganNanos = began;
      LockSupport.parkNanos(this, SPACE_CHECK_NANOS);
      maybeTrim();
      append(effects);
      force();
    }
    syncBeganNanos = 0;
    hasGivenUp = isRetry;
    if (hasGivenUp) {
      LOG.warn(
          "Shard {} is closed on a full disk. Its log lacks the writes from offset {} on.",
          shard,
          log.endOffset());
    } else {
      LOG.info("Shard {}: its log is written again", shard);
    }
  }

  // Together with other logs

  /** Marks this log as queued in the {@link LogGroup}. Returns false if it already was. */
  boolean enterGroup() {
    return isInGroup.compareAndSet(false, true);
  }

  /**
   * Appends the queued records on the {@link LogGroup}'s thread. Then {@link #endInGroup} must be
   * called.
   *
   * @return false if there is nothing to force, or if the work is left to this log's own thread
   */
  boolean beginInGroup() {
    isInGroup.set(false);
    if (!beginTurn()) {
      return false;
    }
    List<Effect.ForLog> effects = take();
    if (isRetry || hasGivenUp || !isQuick(effects)) {
      handBack();
      return false;
    }
    try {
      orAbandon(() -> append(effects));
      if (!isRetry) {
        return true;
      }
      orAbandon(this::force);
      handBack(); // the other logs must not wait for space with this one
      return false;
    } catch (Throwable failure) {
      endTurn(failure);
      return false;
    }
  }

  /**
   * Forces any records that the {@link LogGroup}'s shared force did not cover, and reports them all
   * to the replica as durable.
   */
  void endInGroup() {
    Throwable failed = null;
    try {
      orAbandon(this::force);
    } catch (Throwable failure) {
      failed = failure;
    }
    endTurn(failed);
    begin(); // what has come meanwhile
  }

  ReplicaLog log() {
    return log;
  }

  /** True if all effects are appends, and are small enough to be written and forced quickly. */
  private boolean isQuick(List<Effect.ForLog> effects) {
    long bytes = 0;
    for (Effect.ForLog effect : effects) {
      if (!(effect instanceof Effect.Append append) || !log.isQuick(append.record())) {
        return false;
      }
      bytes += append.record().lengthBytes();
    }
    return bytes <= MOST_TOGETHER_BYTES;
  }

  /**
   * Wakes the idle log thread if it has housekeeping to do. Called regularly by another thread.
   * Even without writes, the log may fail or space may become free. And when the disk fills up, the
   * log must release the records that it keeps for change feeds.
   */
  void maybeWakeIdle() {
    boolean isDue =
        log.space() != reportedSpace
            || log.isShortOfSpace()
            || log.canTrim(neededOffset)
            || !pins.isEmpty()
            || mayRest()
            || hasFailed();
    if (isDue) {
      wakeIdle();
    }
  }

  /**
   * True if the log has been idle long enough to release its reserved space ({@link
   * ReplicaLog#rest}). On a nearly full disk it keeps that space, which a new leader may need. But
   * while puts are refused, a large log rests early: what it has filled ahead may be all they lack.
   */
  private boolean mayRest() {
    long idleNanos = System.nanoTime() - appendedAtNanos;
    if (resting || idleNanos < EARLY_REST_NANOS) {
      return false;
    }
    return log.space() == LogSpace.DELETES_ONLY
        ? log.sizeBytes() > LARGE_BYTES
        : idleNanos > REST_NANOS && !log.isShortOfSpace();
  }

  /** True if nothing has been written for a while. Any thread. */
  boolean isAtRest() {
    return resting;
  }

  private boolean hasFailed() {
    try {
      log.checkUsable();
      return false;
    } catch (RuntimeException failed) {
      return true; // the thread of the log gets it, too, and stops the node
    }
  }

  @Override
  void idle() {
    if (hasGivenUp) {
      return;
    }
    orAbandon(
        () -> {
          checkLog();
          maybeTrim();
          if (mayRest()) {
            log.rest();
            resting = true;
          }
          if (log.startOffset() != reportedStartOffset) {
            reportDurable();
          }
        });
  }

  /**
   * Runs the work, and abandons the log if it throws. The log's contents are then uncertain, so it
   * must not be closed cleanly.
   */
  private void orAbandon(Runnable work) {
    try {
      work.run();
    } catch (Throwable failure) {
      try {
        log.abandon();
      } catch (RuntimeException alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
  }

  /**
   * Carries out the effects. If the disk is full, sets {@link #isRetry} and leaves only the
   * remaining effects in the list.
   */
  private void append(List<Effect.ForLog> effects) {
    long began = System.nanoTime();
    cutsReported = cuts;
    groupRecords = 0;
    groupOperations = 0;
    groupBytes = 0;
    for (int i = 0; i < effects.size(); i++) {
      try {
        effects.get(i).handTo(this);
        isRetry = false;
      } catch (ReplicaLog.LogFullException full) {
        effects.subList(0, i).clear();
        isRetry = true;
        break;
      }
    }
    if (groupRecords > 0) {
      appendedAtNanos = began;
      resting = false;
      long appended = System.nanoTime();
      metrics.appended(appended - began);
      syncBeganNanos = appended | 1; // 0 means that no sync runs
    }
  }

  /** Forces the appended records to disk, and reports them to the replica as durable. */
  private void force() {
    if (groupRecords > 0) {
      log.force();
      long synced = System.nanoTime() - syncBeganNanos;
      syncBeganNanos = 0;
      reportDurable();
      metrics.synced(synced);
      appendedBytes.addAndGet(groupBytes);
      metrics.group(groupRecords, groupOperations, groupBytes);
    } else if (cuts > cutsReported || log.startOffset() != reportedStartOffset) {
      reportDurable();
    }
    checkLog();
  }

  @Override
  public void onAppend(Effect.Append append) {
    LogRecord record = append.record();
    others.append(log, record);
    groupRecords++;
    groupOperations += record.count();
    groupBytes += record.lengthBytes();
  }

  @Override
  public void onTrimLog(Effect.TrimLog trim) {
    neededOffset = trim.beforeOffset();
    maybeTrim();
  }

  private void maybeTrim() {
    long now = System.nanoTime();
    pins.removeIf(pin -> pin.isOver(now));
    if (pins.isEmpty()) {
      log.trim(neededOffset);
    }
  }

  /** Prevents the log from being trimmed. Any thread. */
  Shard.LogPin pin() {
    Pin pin = new Pin();
    pins.add(pin);
    return pin;
  }

  /** A reason not to trim the log. */
  private static final class Pin implements Shard.LogPin {
    private static final long FOR_RECEIVER_NANOS = TimeUnit.SECONDS.toNanos(30);

    private volatile boolean closed;
    private volatile long keptUntilNanos = System.nanoTime();

    @Override
    public void keepForReceiver() {
      keptUntilNanos = System.nanoTime() + FOR_RECEIVER_NANOS;
    }

    @Override
    public void close() {
      closed = true;
    }

    boolean isOver(long nowNanos) {
      return closed && nowNanos - keptUntilNanos >= 0;
    }
  }

  @Override
  public void onCutLog(Effect.CutLog cut) {
    if (!isRetry) {
      String where = keep(cut.lost());
      LOG.warn(
          "Shard {}: {} operations from offset {} on were never committed, and the leader lacks"
              + " them. They are cut off and kept in {}. The EVENTUAL ones are offered to the leader.",
          shard,
          count(cut.lost()),
          cut.endOffset(),
          where);
    }
    log.truncate(cut.endOffset());
    cuts++;
  }

  /**
   * Keeps records that may never have been committed, before the log is deleted. Called by the
   * thread that steps the replica.
   */
  void keepLost(List<LogRecord> lost) {
    if (!lost.isEmpty()) {
      LOG.warn(
          "Shard {}: {} operations from offset {} on may never have been committed. They are kept"
              + " in {}, because the log is about to be deleted.",
          shard,
          count(lost),
          lost.get(0).baseOffset(),
          keep(lost));
    }
  }

  private String keep(List<LogRecord> lost) {
    metrics.cutOff(count(lost));
    try {
      return engines.keepCutOff(shard, lost);
    } catch (IOException full) {
      return "nowhere, because of " + full;
    }
  }

  private static int count(List<LogRecord> records) {
    return records.stream().mapToInt(LogRecord::count).sum();
  }

  @Override
  public void onOfferSettled(Effect.OfferSettled settled) {
    LOG.info(
        "Shard {}: of the operations that were cut off, the leader has committed {} again. {} were"
            + " older than its own changes. For {} it no longer knows what is newer.",
        shard,
        settled.placed().size(),
        settled.superseded().size(),
        settled.outOfReach().size());
    metrics.offered(settled);
    try {
      engines.settleCutOff(shard, settled);
    } catch (IOException full) {
      LOG.warn(
          "Shard {}: the outcome of the operations that were cut off cannot be kept", shard, full);
    }
  }

  private void reportDurable() {
    reportedStartOffset = log.startOffset();
    reports.accept(new Input.LogDurable(cuts, log.durableEndOffset(), reportedStartOffset));
  }

  /** Throws if the log has failed in the background. Reports a change of its free space. */
  private void checkLog() {
    log.checkUsable();
    LogSpace space = log.space();
    if (space != reportedSpace) {
      reportedSpace = space;
      spaceSinceNanos = System.nanoTime();
      reports.accept(new Input.LogSpaceChanged(space));
    }
  }

  @Override
  void end(List<Effect.ForLog> undone) {
    log.close();
  }

  /**
   * The time at which the log's free space last changed, by {@link System#nanoTime}. Any thread.
   */
  long spaceSinceNanos() {
    return spaceSinceNanos;
  }

  /** Bytes of records appended since the start. Any thread. */
  long appendedBytes() {
    return appendedBytes.get();
  }

  /** The time that the running sync has taken so far; 0 if none runs. Any thread. */
  long syncingNanos() {
    long since = syncBeganNanos;
    return since == 0 ? 0 : System.nanoTime() - since;
  }
}
