package io.cairn.node.shard;

import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.CorruptRecordException;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of a running replica, which is reopened when an error has stopped it.
 *
 * <p>After one failed read or write of a flush or a compaction, RocksDB refuses all writes until it
 * is opened again. That loses its write buffers, so the log is replayed, as after a crash. The
 * replica keeps its role and its log, and only sees a store that was busy. So the same rule serves
 * a standalone node and any number of replicas.
 *
 * <p>Readers get the new store only when it has all that the old one had. Until then they read the
 * old one, or find it closed. A failed fsync is never survived: it stops the node.
 *
 * <p>Only the {@link Applier} changes it. Any thread may ask it.
 */
final class ReplicaStore {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStore.class);

  /** The longest time that a replay waits for a store that is full or busy. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final int shard;
  private final ReplicaLog log;
  private final Engines engines;
  private final ReopenBackoff backoff = new ReopenBackoff(System.nanoTime());
  private volatile KeyValueStore store;
  private final AtomicReference<@Nullable RuntimeException> repeatedFailure =
      new AtomicReference<>();

  /** The error that has stopped the store; null while the store works. */
  private volatile @Nullable RuntimeException failure;

  private boolean hasFailedBefore;

  ReplicaStore(int shard, KeyValueStore store, ReplicaLog log, Engines engines) {
    this.shard = shard;
    this.store = store;
    this.log = log;
    this.engines = engines;
  }

  /** Returns the newest store. It is closed while it is being reopened. */
  KeyValueStore current() {
    return store;
  }

  /** Returns the error of a flush or a compaction that only reopening ends, or null. */
  @Nullable StoreException backgroundErrorOrNull() {
    StoreException error = store.backgroundErrorOrNull();
    return error == null || StoreWriter.mayPass(error) ? null : error;
  }

  /**
   * Notes that the store must be reopened.
   *
   * @throws RuntimeException the same error, if it is a failed fsync
   */
  void onFailure(RuntimeException error) {
    if (error instanceof StoreException refused && refused.isSyncError()) {
      throw error;
    }
    LOG.warn("Shard {}: its store has stopped, and is reopened: {}", shard, error.getMessage());
    backoff.onFailure(System.nanoTime());
    // A full disk may keep a store from reopening, but does not mean that the disk is faulty.
    if (hasFailedBefore && !(error instanceof StoreException full && StoreWriter.mayPass(full))) {
      repeatedFailure.set(error);
    }
    hasFailedBefore = true;
    failure = error;
  }

  boolean hasStopped() {
    return failure != null;
  }

  /**
   * Reopens a stopped store, unless the last attempt was too recent. May take long.
   *
   * @param appliedOffset the offset that the stopped store had reached
   * @return true if the store works again
   */
  boolean tryReopen(long appliedOffset, BooleanSupplier isCancelled) {
    if (!backoff.isOver(System.nanoTime()) || isCancelled.getAsBoolean()) {
      return false;
    }
    RuntimeException error = null;
    try {
      store.close();
      store =
          engines.reopenStore(
              shard, log.startOffset(), opened -> replay(opened, appliedOffset, isCancelled));
    } catch (ReplicaLog.LogClosedException stopping) {
      return false;
    } catch (StoreException
        | ReplicaLog.LogFailedException
        | ReplicaLog.OffsetOutOfRangeException
        | CorruptRecordException failed) {
      error = failed;
    }
    backoff.onAttemptEnded(System.nanoTime());
    if (error != null) {
      onFailure(error);
      return false;
    }
    LOG.info("Shard {}: its store was reopened at offset {}", shard, appliedOffset);
    failure = null;
    return true;
  }

  private void replay(KeyValueStore into, long endOffset, BooleanSupplier isCancelled) {
    try (StoreWriter writer = new StoreWriter(shard, into);
        ReplicaLog.Reader reader = log.read(writer.endOffset())) {
      while (writer.endOffset() < endOffset) {
        LogRecord record = reader.nextOrNull();
        writer.add(Invariant.checkPresent(record, "I5: the log has all that its store had"));
        if (writer.isFull() || writer.endOffset() >= endOffset) {
          apply(writer, isCancelled);
        }
      }
    }
  }

  private void apply(StoreWriter writer, BooleanSupplier isCancelled) {
    long began = System.nanoTime();
    if (isCancelled.getAsBoolean()
        || !writer.apply(
            () -> isCancelled.getAsBoolean() || System.nanoTime() - began > TIMEOUT_NANOS)) {
      throw new StoreException(
          StoreException.Category.BUSY, "the replay of its log could not be finished");
    }
  }

  /** Returns why the store is stopped, as a sentence without its full stop; null if it works. */
  @Nullable String problemOrNull() {
    RuntimeException error = failure;
    return error == null
        ? null
        : "The store of shard "
            + shard
            + " has stopped, and is being reopened: "
            + error.getMessage();
  }

  /**
   * Returns the newest error since the last call, unless it was this replica's first. A single
   * error may be transient, but a second one points to a faulty disk.
   */
  @Nullable RuntimeException takeRepeatedFailureOrNull() {
    return repeatedFailure.getAndSet(null);
  }
}
