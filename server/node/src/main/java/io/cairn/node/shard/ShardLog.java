package io.cairn.node.shard;

import com.google.common.util.concurrent.Uninterruptibles;
import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.journal.SharedJournal;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out a replica's effects on its write-ahead log: appends, fsyncs, <i>cuts</i>, which
 * truncate the newest records, and <i>trims</i>, which delete the oldest. It reports back to the
 * replica how far the log is durable, and whether it has space.
 *
 * <p>It runs in short tasks, called <i>turns</i>, on the threads of the {@link LogWriter}. Small
 * appends run on the log thread ({@link #appendInGroup}), in a group commit with other shards: one
 * fsync of the node's <i>journal</i>, which gets a copy of their records, makes all of them
 * durable. Anything slower runs in the pool ({@link #workAlone}). Only one turn runs at a time, so
 * the state needs no lock.
 *
 * <p>A log without writes still gets turns for <i>upkeep</i>: it trims what is no longer needed,
 * and reports changes of free space. After a long idle time it <i>rests</i>, which means that it
 * releases the disk space that it has preallocated for future records.
 *
 * <p>Its queue holds at most {@code log.max-unsynced-records} records, and one trim for each flush
 * of the store. Any failure is final: it is not retried, and it stops the node, unless the replica
 * can be repaired ({@link #outlive}). A full disk is not a failure: the log waits for space, which
 * looks like a stalled disk to the rest of the node.
 */
final class ShardLog {
  private static final Logger LOG = LoggerFactory.getLogger(ShardLog.class);

  /** After this time without a record, a log rests. */
  private static final long REST_NANOS = TimeUnit.MINUTES.toNanos(1);

  /**
   * While puts are refused for lack of space, a log above {@link #LARGE_BYTES} rests after this
   * time.
   */
  private static final long EARLY_REST_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long LARGE_BYTES = 8 << 20;
  private static final long SPACE_CHECK_MILLIS = 200;

  private final int shard;
  private final ReplicaLog log;
  private final LogWriter writer;
  private final FailStop failStop;
  private final ShardMetrics metrics;
  private final Consumer<Input> reports;
  private final Engines engines;
  private final LostRecords lost;
  private final LogPins pins = new LogPins();
  private final Queue<Effect.ForLog> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();

  /** True from when a turn is scheduled until it ends, and for good once the log is closed. */
  private final AtomicBoolean hasTurn = new AtomicBoolean();

  /** The effects that were taken from the queue, and are not carried out yet. */
  private final List<Effect.ForLog> effects = new ArrayList<>();

  private final CountDownLatch closed = new CountDownLatch(1);

  /** Released when the task of {@link #keepLost} has ended, or if there is none. */
  private volatile CountDownLatch lostRecordsSaved = new CountDownLatch(0);

  private volatile boolean isStopping;
  private volatile boolean isUpkeepDue;
  private volatile LogSpace reportedSpace = LogSpace.AVAILABLE;
  private volatile long spaceSinceNanos = System.nanoTime();
  private final AtomicLong appendedBytes = new AtomicLong();

  /**
   * The number of cuts so far. Each report of the durable offset carries it, so that the replica
   * can tell a report from before a cut, which says nothing about the log after it.
   */
  private int cuts;

  /**
   * The log's last epoch when its <i>history</i>, the end offset of each epoch, was last saved. The
   * history is saved before a trim, which deletes the records from which it is derived.
   */
  private long savedEpoch;

  /** The value of {@link #cuts} when the current turn began to carry out its effects. */
  private int cutsBeforeTurn;

  /** The replica's latest decision about which records may be deleted. */
  private volatile Effect.TrimLog latestTrim = new Effect.TrimLog(0);

  /** True if the first of the {@link #effects} has found the disk full, and must be tried again. */
  private boolean isRetry;

  /** When the wait for free space began; 0 if the log does not wait. */
  private long fullSinceNanos;

  /**
   * True if pending log operations were dropped, because of a failure, or because the shard closed
   * while the disk was full. No later ones may be carried out.
   */
  private volatile boolean hasGivenUp;

  private Predicate<RuntimeException> isSurvivable = failed -> false;
  private volatile @Nullable RuntimeException survivedFailure;

  // The group that is being appended
  private int groupRecords;
  private int groupOperations;
  private long groupBytes;

  /** The log's first offset, as last reported to the replica. */
  private volatile long reportedStartOffset;

  /**
   * When the running fsync, or the wait for free space, began; 0 if there is neither. The lowest
   * bit of a real time is set, so that it is never 0.
   */
  private volatile long syncBeganNanos;

  private volatile long appendedAtNanos = System.nanoTime();
  private volatile boolean resting;

  /**
   * @param reports receives the inputs for the replica
   */
  ShardLog(
      int shard,
      ReplicaLog log,
      LogWriter writer,
      Engines engines,
      FailStop failStop,
      ShardMetrics metrics,
      Consumer<Input> reports) {
    this.shard = shard;
    this.log = log;
    this.writer = writer;
    this.failStop = failStop;
    this.metrics = metrics;
    this.reports = reports;
    this.engines = engines;
    lost = new LostRecords(shard, engines, metrics);
    reportedStartOffset = log.startOffset();
  }

  /**
   * Sets which failures end only this log and not the node, because the replica will be replaced by
   * a copy. Call it before the first turn.
   */
  void outlive(Predicate<RuntimeException> failures) {
    isSurvivable = failures;
  }

  ReplicaLog log() {
    return log;
  }

  /** Queues an effect. Call {@link #begin} after the last one. */
  void put(Effect.ForLog effect) {
    queuedBytes.addAndGet(bytesOf(effect));
    queue.add(effect);
  }

  private static int bytesOf(Effect.ForLog effect) {
    return effect instanceof Effect.Append append ? append.record().lengthBytes() : 0;
  }

  /** Schedules a turn if there is work, and the log has none. May be called from any thread. */
  void begin() {
    if ((queue.isEmpty() && !isUpkeepDue && !isStopping) || !hasTurn.compareAndSet(false, true)) {
      return;
    }
    if (isUpkeepDue || isStopping || queuedBytes.get() > SharedJournal.MAX_BYTES_OF_A_LOG) {
      writer.inPool(this::workAlone, 0);
    } else {
      writer.inGroup(this);
    }
  }

  /** Carries out what is queued, closes the log, and waits for that. */
  void stop() {
    isStopping = true;
    begin();
    Uninterruptibles.awaitUninterruptibly(closed);
    Uninterruptibles.awaitUninterruptibly(lostRecordsSaved);
  }

  /**
   * Begins a turn on the log thread, and appends the queued records.
   *
   * @return true if {@link #finishInGroup} must follow; false if the turn went to the pool
   */
  boolean appendInGroup() {
    take();
    if (!isQuick()) {
      writer.inPool(this::workAlone, 0);
      return false;
    }
    guarded(this::append);
    return true;
  }

  /** True if the effects only append, and little enough to be written and fsynced quickly. */
  private boolean isQuick() {
    long bytes = 0;
    for (int i = 0; i < effects.size(); i++) {
      if (effects.get(i) instanceof Effect.TrimLog trim && !log.canTrim(trimOffset(trim))) {
        // Such trims are frequent, because the window of writes that are kept to recognise retries
        // moves on with each tick. They seldom free a whole file, and cost nothing otherwise.
        continue;
      }
      if (!(effects.get(i) instanceof Effect.Append append) || !log.isQuick(append.record())) {
        return false;
      }
      bytes += append.record().lengthBytes();
    }
    return bytes <= SharedJournal.MAX_BYTES_OF_A_LOG;
  }

  /** Fsyncs the records unless the journal has done so, reports them, and ends the turn. */
  void finishInGroup() {
    guarded(this::fsync);
    endTurn();
  }

  /** Takes a whole turn in the pool. */
  void workAlone() {
    boolean isLast = isStopping;
    boolean doesUpkeep = isUpkeepDue;
    isUpkeepDue = false;
    if (isRetry) {
      guarded(this::maybeTrim);
    }
    if (!isRetry || isLast) {
      take();
    }
    guarded(this::append);
    guarded(this::fsync);
    if (isLast) {
      close();
      return;
    }
    if (doesUpkeep && !isRetry) {
      guarded(this::upkeep);
    }
    endTurn();
  }

  private void take() {
    for (Effect.ForLog effect = queue.poll(); effect != null; effect = queue.poll()) {
      queuedBytes.addAndGet(-bytesOf(effect));
      effects.add(effect);
    }
  }

  /** Gives up the turn. On a full disk the log keeps it, and tries again later. */
  private void endTurn() {
    if (isRetry && !hasGivenUp) {
      if (fullSinceNanos == 0) {
        LOG.warn(
            "Shard {}: its disk is full. Writes that were accepted wait for free space.", shard);
        fullSinceNanos = System.nanoTime() | 1;
      }
      syncBeganNanos = fullSinceNanos;
      writer.inPool(this::workAlone, SPACE_CHECK_MILLIS);
      return;
    }
    if (fullSinceNanos != 0 && !hasGivenUp) {
      LOG.info("Shard {}: its log is written again", shard);
    }
    fullSinceNanos = 0;
    syncBeganNanos = 0;
    isRetry = false;
    effects.clear();
    hasTurn.set(false);
    begin(); // what has come meanwhile
  }

  private void close() {
    try {
      if (isRetry) {
        LOG.warn(
            "Shard {} is closed on a full disk. Its log lacks the writes from offset {} on.",
            shard,
            log.endOffset());
      }
      log.close();
    } catch (Throwable failure) {
      fail(failure);
    } finally {
      syncBeganNanos = 0;
      closed.countDown();
    }
  }

  /**
   * Runs the work, and abandons the log if it throws. The log's contents are then uncertain, so it
   * must not be closed cleanly. Does nothing after a failure of the log or the node.
   */
  private void guarded(Runnable work) {
    if (hasGivenUp || failStop.hasFailed()) {
      hasGivenUp = true;
      return;
    }
    try {
      work.run();
    } catch (Throwable failure) {
      hasGivenUp = true;
      try {
        log.abandon();
      } catch (Throwable alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      if (failure instanceof ReplicaLog.LogFailedException failed && isSurvivable.test(failed)) {
        survivedFailure = failed;
      } else {
        fail(failure);
      }
    }
  }

  /**
   * Returns the damage that has ended this log, but not the node; else null. May be called from any
   * thread.
   */
  @Nullable RuntimeException outlivedOrNull() {
    return survivedFailure;
  }

  private void fail(Throwable failure) {
    failStop.fail("Writing the log of shard " + shard + " failed", failure);
  }

  /**
   * Schedules a turn if the log needs upkeep. Called regularly by another thread. Even without
   * writes, the log may fail, space may become free, or records may no longer be kept.
   */
  void maybeWakeIdle() {
    boolean isDue =
        log.space() != reportedSpace
            || log.canTrim(trimOffset(latestTrim))
            || mayRest()
            || hasFailed();
    if (isDue && !hasGivenUp) {
      isUpkeepDue = true;
      begin();
    }
  }

  /**
   * True if the log has been idle long enough to release its reserved space ({@link
   * ReplicaLog#rest}). On a nearly full disk it keeps that space, which a new leader may need. But
   * while puts are refused, a large log rests early, because its preallocated space may be all that
   * the puts need.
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

  /** True if nothing has been written for a while. May be called from any thread. */
  boolean isAtRest() {
    return resting;
  }

  private boolean hasFailed() {
    try {
      log.checkUsable();
      return false;
    } catch (RuntimeException failed) {
      return true; // the next turn meets the same failure, and handles it
    }
  }

  private void upkeep() {
    maybeTrim();
    if (mayRest()) {
      log.rest();
      resting = true;
    }
    if (log.startOffset() != reportedStartOffset) {
      reportDurable();
    }
  }

  /**
   * Carries out the effects. If the disk is full, sets {@link #isRetry} and leaves only the
   * remaining effects in the list.
   */
  private void append() {
    long began = System.nanoTime();
    cutsBeforeTurn = cuts;
    groupRecords = 0;
    groupOperations = 0;
    groupBytes = 0;
    for (int i = 0; i < effects.size(); i++) {
      try {
        carryOut(effects.get(i));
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

  /** Fsyncs the appended records, and reports them to the replica as durable. */
  private void fsync() {
    if (groupRecords > 0) {
      log.fsync();
      long synced = System.nanoTime() - syncBeganNanos;
      syncBeganNanos = 0;
      reportDurable();
      metrics.synced(synced);
      appendedBytes.addAndGet(groupBytes);
      metrics.group(groupRecords, groupOperations, groupBytes);
    } else if (cuts > cutsBeforeTurn || log.startOffset() != reportedStartOffset) {
      reportDurable();
    }
    checkLog();
  }

  private void carryOut(Effect.ForLog effect) {
    switch (effect) {
      case Effect.Append append -> onAppend(append);
      case Effect.TrimLog trim -> onTrimLog(trim);
      case Effect.CutLog cut -> onCutLog(cut);
      case Effect.OfferSettled settled -> lost.settle(settled);
      case Effect.InDoubt doubt -> lost.report(doubt);
    }
  }

  private void onAppend(Effect.Append append) {
    LogRecord record = append.record();
    log.append(record);
    groupRecords++;
    groupOperations += record.count();
    groupBytes += record.lengthBytes();
  }

  private void onTrimLog(Effect.TrimLog trim) {
    latestTrim = trim;
    maybeTrim();
  }

  private void maybeTrim() {
    long offset = trimOffset(latestTrim);
    if (savedEpoch != log.lastEpoch() && log.canTrim(offset) && engines.saveHistory(shard, log)) {
      savedEpoch = log.lastEpoch();
    }
    log.trim(offset);
  }

  /**
   * Returns the offset below which records may be deleted. While space is short, no records are
   * kept for followers that are out of sync, or for copies of the store that are already made.
   */
  private long trimOffset(Effect.TrimLog trim) {
    boolean isShort = log.isShortOfSpace();
    return Math.min(trim.beforeOffset(isShort), pins.heldOffset(isShort));
  }

  /** Keeps records for a copy of the store. May be called from any thread. */
  LogPins.Pin pin() {
    return pins.add();
  }

  private void onCutLog(Effect.CutLog cut) {
    if (!isRetry) { // the first attempt has already saved the records
      lost.keepBeforeCut(cut);
    }
    log.truncate(cut.endOffset());
    cuts++;
  }

  /**
   * Saves records that may never have been committed, before the log is deleted ({@link
   * LostRecords#keepBeforeDeletion}). Called once at most, by the thread that steps the replica.
   * That may be an event loop, so the pool does the work, and {@link #stop} waits for it.
   */
  void keepLost(List<LogRecord> records) {
    CountDownLatch done = new CountDownLatch(1);
    lostRecordsSaved = done;
    writer.inPool(
        () -> {
          try {
            lost.keepBeforeDeletion(records);
          } catch (Throwable failure) {
            fail(failure);
          } finally {
            done.countDown();
          }
        },
        0);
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

  /**
   * The time at which the log's free space last changed, by {@link System#nanoTime}. May be called
   * from any thread.
   */
  long spaceSinceNanos() {
    return spaceSinceNanos;
  }

  /** Bytes of records appended since the start. May be called from any thread. */
  long appendedBytes() {
    return appendedBytes.get();
  }

  /**
   * The time that the running fsync has taken so far; 0 if none runs. May be called from any
   * thread.
   */
  long syncingNanos() {
    long since = syncBeganNanos;
    return since == 0 ? 0 : System.nanoTime() - since;
  }
}
