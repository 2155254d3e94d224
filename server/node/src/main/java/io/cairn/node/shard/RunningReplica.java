package io.cairn.node.shard;

import io.cairn.node.data.DamagedReplica;
import io.cairn.node.metrics.ShardMetrics;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.thread.Worker;
import io.cairn.replication.core.feed.FeedSource;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.log.EpochHistory;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.CommitMark;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.NodeBudget;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaEvent;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.ScanRange;
import io.cairn.storage.StoreClosedException;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoreException;
import io.cairn.storage.StoredRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shard's replica while its log and store are open on this node. It connects the state machine
 * ({@link Replica}) with the three workers that run it on the node's shared threads: the {@link
 * ReplicaDriver} steps it, the {@link ShardLog} writes its log, and the {@link Applier} writes its
 * store. The {@code report} methods queue an input for the state machine.
 *
 * <p>It also does the replica's remaining I/O: reads the log for followers that are behind, reads
 * keys for a merge, copies and flushes the store, and collects damage. {@code ShardOpener} creates
 * it, and a {@code ReplicaSlot} holds it.
 */
final class RunningReplica {

  /**
   * The settings and services that a replica gets from its node.
   *
   * @param account its part of the node's memory
   * @param reopened number of times that this process has opened the shard before
   * @param onCommitted called when the high watermark has risen
   * @param onServing called when the replica leads and serves
   */
  record Dependencies(
      ReplicaRuntime node,
      int shard,
      NodeBudget.Account account,
      int reopened,
      ShardMetrics metrics,
      Runnable onCommitted,
      Runnable onServing) {}

  private static final Logger LOG = LoggerFactory.getLogger(RunningReplica.class);

  /** The most retries of a log read whose records the log thread has yet to append. */
  private static final int MAX_APPEND_RETRIES = 1_000;

  /** The pause before a log read is tried again while the follower's connection is congested. */
  private static final long CONGESTION_MILLIS = 10;

  /** Up to this many shards in the cluster, {@link #reportNews} wakes the replica at once. */
  private static final int FEW_SHARDS = 32;

  /** Shortly before a split, the store is flushed whenever the log has grown by this much. */
  private static final long PRE_SPLIT_FLUSH_BYTES = 4 << 20;

  private static final long SAVE_COMMITTED_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The pause between the retries of {@link #MAX_APPEND_RETRIES}. */
  private static final long APPEND_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  final Replica replica;
  final ReplicaLog log;
  final ReplicaDriver driver;
  final ApplyRule applyRule;

  /** How far the deletion of expired keys is behind; see {@link Shard#onSweep}. */
  volatile long expiryLateMillis;

  final FeedSource feedSource;

  private final Dependencies dependencies;
  private final ReplicaRuntime node;
  private final ReplicaStore store;
  private final ShardLog shardLog;
  final Applier applier;
  private final DiskFullHandover diskFullHandover = new DiskFullHandover();
  private volatile boolean started;

  /** The first damage that was reported through {@link #onDamage}, or null. */
  private volatile @Nullable RuntimeException damage;

  private volatile boolean closed; // set under the lock, so that no flush meets a closed store

  /** The end of the operations in the store's table files, as last reported to the replica. */
  private long reportedFlushedOffset;

  /** The log's count of appended bytes at the store's last flush. */
  private long appendedBytesAtFlush;

  private long committedSavedAtNanos = System.nanoTime();

  /**
   * @param replica a replica that has recovered the log
   */
  RunningReplica(Dependencies dependencies, Replica replica, ReplicaLog log, KeyValueStore opened) {
    this.dependencies = dependencies;
    node = dependencies.node();
    this.replica = replica;
    this.log = log;
    store = new ReplicaStore(dependencies.shard(), opened, log, node.engines);
    feedSource = new ReplicaFeedSource(replica.status(), log, store);
    applyRule = new ApplyRule(node.appliers, replica.clock()::atTick);
    int shard = dependencies.shard();
    ShardMetrics metrics = dependencies.metrics();
    shardLog =
        new ShardLog(shard, log, node.logs, node.engines, node.failStop, metrics, this::reportNow);
    shardLog.outlive(this::maybeRecordDamage);
    applier = new Applier(shard, store, node.appliers, node.failStop, metrics, this::reportNow);
    driver =
        new ReplicaDriver(
            dependencies,
            replica,
            shardLog,
            applier,
            applyRule,
            read -> threadFor(read).execute(() -> readLog(read, MAX_APPEND_RETRIES)),
            read -> node.catchUp.execute(() -> readKeys(read)));
  }

  /** See {@link ReplicaStore#current}. */
  KeyValueStore store() {
    return store.current();
  }

  void start() {
    started = true;
    driver.start();
  }

  boolean isClosed() {
    return closed;
  }

  boolean isStarted() {
    return started;
  }

  void report(Input input) {
    driver.put(input);
    driver.wake();
  }

  /**
   * Reports an input that all shards of the node may get at once. With many shards, the input waits
   * for the next tick. Waking a thread for each shard would delay the caller, which also sends or
   * reads heartbeats.
   */
  void reportNews(Input input, int shards) {
    driver.put(input);
    if (shards <= FEW_SHARDS) {
      driver.wake();
    }
  }

  /**
   * Runs the task on the thread that steps the replica, after the replica has processed all earlier
   * inputs. The task must not block.
   */
  void whenTaken(Runnable task) {
    driver.put(new ReplicaEvent.Task(task));
    driver.wake();
  }

  /**
   * Reports the input and steps the replica on the calling thread, unless another thread is doing
   * so: see {@link Worker#workOrWake}.
   */
  void reportNow(Input input) {
    driver.put(input);
    driver.workOrWake();
  }

  /** Reads keys for the neighbour that this shard is merged into. */
  private void readKeys(Effect.ReadKeys read) {
    List<byte[]> operations = new ArrayList<>();
    long bytes = 0;
    try (StoreCursor keys = store().scan(Shards.rangeOf(read.range()))) {
      while (keys.next()) {
        StoredRecord stored = keys.record();
        long ttlMillis = replica.clock().timeLeft(stored.expiryMillis(), System.nanoTime());
        byte[] operation =
            Operation.imported(
                keys.key(), stored.value(), stored.version(), stored.modifiedMillis(), ttlMillis);
        bytes += Operation.memoryBytes(operation); // the neighbour's limit is in memory bytes
        if (bytes > read.maxBytes() && !operations.isEmpty()) {
          break;
        }
        operations.add(operation);
      }
    } catch (StoreClosedException | StoreException failed) {
      LOG.info(
          "Shard {}: its keys cannot be copied now: {}", dependencies.shard(), failed.getMessage());
      return;
    }
    report(new Input.KeysRead(read, operations));
  }

  /** True if the store has no key. */
  boolean isEmpty() {
    try (StoreCursor keys = store().scan(ScanRange.all().withKeysOnly())) {
      return !keys.next();
    } catch (StoreClosedException | StoreException failed) {
      LOG.debug("Shard {}: its store is not read: {}", dependencies.shard(), failed.getMessage());
      return false;
    }
  }

  private NodeThread threadFor(Effect.ReadLog read) {
    return replica.status().isr().contains(read.to().nodeId()) ? node.inSyncReads : node.catchUp;
  }

  /**
   * Reads records for a follower that is behind. Tries again after a moment if the log thread has
   * yet to append them, or the connection is congested. The answer has no records if they have been
   * trimmed.
   */
  private void readLog(Effect.ReadLog read, int retriesLeft) {
    if (node.links.isCongested(read.to())) {
      threadFor(read).after(CONGESTION_MILLIS, () -> readLog(read, retriesLeft));
      return;
    }
    if (read.fromOffset() >= log.endOffset() && retriesLeft > 0) {
      LockSupport.parkNanos(this, APPEND_CHECK_NANOS);
      threadFor(read).execute(() -> readLog(read, retriesLeft - 1));
      return;
    }
    List<LogRecord> records = new ArrayList<>();
    long bytes = 0;
    try (ReplicaLog.Reader reader = log.read(read.fromOffset())) {
      LogRecord record = reader.nextOrNull();
      while (record != null && (records.isEmpty() || bytes < read.maxBytes())) {
        records.add(record);
        bytes += record.lengthBytes();
        record = bytes < read.maxBytes() ? reader.nextOrNull() : null;
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      LOG.debug("Shard {}: {}", dependencies.shard(), trimmed.getMessage());
    } catch (ReplicaLog.LogFailedException failed) {
      if (!maybeRecordDamage(failed)) {
        node.failStop.fail("Reading the log of shard " + dependencies.shard() + " failed", failed);
        return;
      }
    } catch (ReplicaLog.LogClosedException closed) {
      return; // the shard is being closed, and nobody waits for the records
    }
    reportNow(new Input.LogRead(read.to(), read.fromOffset(), records));
  }

  /**
   * Records the failure if it is damage that a copy from another node can repair. Returns true in
   * that case, in which the node keeps running.
   */
  private boolean maybeRecordDamage(RuntimeException failed) {
    boolean isReparable = node.config.cluster() != null && DamagedShards.isCauseOf(failed);
    if (isReparable) {
      onDamage(failed);
    }
    return isReparable;
  }

  void onDamage(RuntimeException met) {
    if (damage == null) {
      damage = met;
    }
  }

  /**
   * Returns the mark of the newest record that is known to be committed. May be called from any
   * thread.
   */
  CommitMark committed() {
    long highWatermark = replica.status().highWatermark();
    return new CommitMark(
        EpochHistory.epochBefore(log.epochHistory(), highWatermark), highWatermark);
  }

  /** Returns the first damage that anybody has met in the log or the store, or null. */
  @Nullable String damageOrNull() {
    if (replica.status().divergenceOrNull() != null && node.config.cluster() != null) {
      return DamagedReplica.DIVERGED;
    }
    RuntimeException repeated = store.takeRepeatedFailureOrNull();
    // The store has failed more than once. In a cluster that counts as damage whatever the cause,
    // so that a healthy replica takes over. On a standalone node only corruption counts.
    if (repeated != null && (node.config.cluster() != null || DamagedShards.isCauseOf(repeated))) {
      return repeated.getMessage();
    }
    try {
      RuntimeException met = store().damageOrNull();
      met = met == null ? log.damageOrNull() : met;
      met = met == null ? damage : met;
      return met == null ? null : met.getMessage();
    } catch (StoreClosedException replaced) {
      return null;
    }
  }

  /** Returns the end offset of each epoch of the log, by which replicas are compared. */
  ReplicaHistory history() {
    return node.engines.history(dependencies.shard(), log);
  }

  /** Keeps the log from deleting the records that a copy of the store needs. */
  LogPins.Pin pinLog() {
    return shardLog.pin();
  }

  /** Copies the store. The log must be pinned, so that it keeps the records after the copy. */
  Shard.Copy copyStore(Path directory) {
    long applied = store().checkpoint(directory);
    long epoch = EpochHistory.epochBefore(log.epochHistory(), applied);
    Shard.Copy copy = new Shard.Copy(applied, previousCrc(applied), epoch);
    dependencies.metrics().snapshotSent();
    return copy;
  }

  /**
   * Returns the CRC of the record that ends at this offset. If that is the log's last record, the
   * log knows its CRC, which is read twice to detect a concurrent append. Otherwise the next record
   * has it, because each record stores the CRC of its predecessor.
   */
  private int previousCrc(long offset) {
    while (true) {
      int last = log.lastRecordCrc();
      if (log.endOffset() == offset && log.lastRecordCrc() == last) {
        return last;
      }
      try (ReplicaLog.Reader reader = log.read(offset)) {
        LogRecord next = reader.nextOrNull();
        if (next != null) {
          return next.previousCrc();
        }
      }
    }
  }

  /** The current problems, one sentence each, without those of the disk. */
  List<String> problems() {
    int number = dependencies.shard();
    List<String> problems = new ArrayList<>();
    ReplicaStatus.Missing missing = replica.status().missingOrNull();
    if (missing != null
        && replica.status().followers().stream()
            .anyMatch(one -> one.nodeId() == missing.nodeId())) {
      problems.add(
          "Shard "
              + number
              + ": node "
              + missing.nodeId()
              + " has confirmed operations, up to offset "
              + missing.endOffset()
              + ", that its leader lacks, because a node runs on an old copy of its disk. Unless"
              + " that node sets its files aside, stop it and save their keys with `cairn backup"
              + " salvage`.");
    }
    return problems;
  }

  /** True if another replica may soon take over as leader, because this node's disk is full. */
  boolean mayHandOver(long nowNanos) {
    ReplicaStatus status = replica.status();
    return status.isr().size() > 1
        && diskFullHandover.isAwaited(status.epoch(), shardLog.spaceSinceNanos(), nowNanos);
  }

  /** True if an fsync of the log takes longer than {@code log.slow-sync}. */
  boolean isDiskStalled() {
    return syncingMillis() > node.config.log().slowSyncMillis();
  }

  long syncingMillis() {
    return TimeUnit.NANOSECONDS.toMillis(shardLog.syncingNanos());
  }

  @Nullable String storeProblemOrNull() {
    String stopped = stopReasonOrNull();
    return stopped == null ? applier.problemOrNull() : stopped;
  }

  /** Returns why the log or the store has stopped, without a full stop; null if both work. */
  @Nullable String stopReasonOrNull() {
    RuntimeException failure = logFailureOrNull();
    return failure == null
        ? store.problemOrNull()
        : "The log of shard " + dependencies.shard() + " has stopped: " + failure.getMessage();
  }

  /** Returns the damage that has stopped the log while the node keeps running, or null. */
  @Nullable RuntimeException logFailureOrNull() {
    return shardLog.outlivedOrNull();
  }

  /**
   * Flushes the store when the log has grown enough since the last flush, or is {@linkplain
   * ShardLog#isAtRest idle}. Then the log may delete the flushed records. Also saves the committed
   * offset once a minute. Called by one thread at a time; may take long.
   *
   * @param soonSplit true if the shard is about to be split. During the split, calls wait for a
   *     final flush, so the store is flushed more often beforehand.
   */
  synchronized void maybeFlush(boolean soonSplit) {
    if (!started || closed) {
      return;
    }
    shardLog.maybeWakeIdle();
    if (System.nanoTime() - committedSavedAtNanos > SAVE_COMMITTED_NANOS) {
      noteCommitted();
    }
    if (store.hasStopped() || store.backgroundErrorOrNull() != null) {
      applier.measure(); // reopens the store, also if nothing is written
      return;
    }
    long appliedOffset = replica.status().appliedOffset();
    if (appliedOffset == reportedFlushedOffset) {
      return;
    }
    long appendedBytes = shardLog.appendedBytes();
    long mostBytes = node.config.storage().flushAfterBytes();
    if (appendedBytes - appendedBytesAtFlush
            >= (soonSplit ? Math.min(PRE_SPLIT_FLUSH_BYTES, mostBytes) : mostBytes)
        || shardLog.isAtRest()) {
      store().flush();
      appendedBytesAtFlush = appendedBytes;
    }
    long flushedOffset = store().flushedOffset();
    if (flushedOffset > reportedFlushedOffset && appliedOffset >= flushedOffset) {
      reportedFlushedOffset = flushedOffset;
      appendedBytesAtFlush = appendedBytes; // also when the store has flushed by itself
      report(new Input.Flushed(flushedOffset));
    }
  }

  /** Ends the threads, which closes the log. Nothing is written to the store afterwards. */
  void stop() {
    if (!started) {
      dependencies.account().close();
      log.close();
      return;
    }
    driver.stop();
    driver.join();
    dependencies.account().close();
    shardLog.stop();
    applier.stop();
  }

  /** Flushes and closes the store. Called after {@link #stop}. */
  void close() {
    synchronized (this) {
      if (closed) {
        // The committed offset must not be saved again: a snapshot may have replaced the files.
        return;
      }
      closed = true;
    }
    FailStop.@Nullable Failure failure = node.failStop.failureOrNull();
    if (failure == null || failure.storeIsSound()) {
      store().close();
      noteCommitted();
    }
  }

  private void noteCommitted() {
    committedSavedAtNanos = System.nanoTime();
    try {
      node.engines.noteCommitted(dependencies.shard(), replica.status().appliedOffset());
    } catch (IOException failed) {
      // The offset that was saved earlier stays. It is lower, but still committed.
      LOG.warn(
          "Shard {}: its committed offset cannot be noted: {}",
          dependencies.shard(),
          failed.toString());
    }
  }
}
