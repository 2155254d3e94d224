package io.cairn.node.shard;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.function.LongSupplier;

/**
 * Decides when a shard's committed records are applied to its store. Until then readers find them
 * in the <i>pending tail</i>, an in-memory index. A batch costs a wake-up and a call of RocksDB, so
 * waiting for a larger one saves CPU. Time is counted in ticks of 50 ms. Used only by the thread
 * that runs the replica.
 *
 * <ul>
 *   <li>Records are applied at once if a call waits for the store, or if they fill a batch.
 *   <li>They are applied at every tick while the shard is in a <i>hurry</i> ({@link #HURRY_TICKS}),
 *       or while the <i>sweep</i>, the leader's deletion of expired keys, needs them. The sweep
 *       finds keys only in the store.
 *   <li>A <i>stream</i>, a sustained flow of writes, gets large batches, which the store sorts.
 *       That is switched off after a scan, because a long pending tail slows scans down.
 *   <li>Otherwise a few of the node's shards may apply a small batch at each tick. With many busy
 *       shards, the others wait for up to a second.
 * </ul>
 */
final class ApplyRule {
  /** The usual batch size. This many committed bytes are applied without waiting for a tick. */
  static final int BATCH_BYTES = 64 << 10;

  /**
   * The batch size for a stream of writes; twice as much gains little more. With its last record,
   * such a batch fits a buffer of 1 MiB.
   */
  static final int STREAM_BATCH_BYTES = 768 << 10;

  /**
   * Writes count as a stream while each tick brings this many bytes, which in a second is enough to
   * be worth sorting.
   */
  static final int STREAM_TICK_BYTES = 1 << 10;

  /**
   * Batches stay small for this long after a call has waited for the store, or a scan has copied
   * the entries of the pending tail.
   */
  static final int READ_TICKS = 100;

  /** The longest time for which a committed record waits to be applied. */
  static final int MAX_TICKS = 20;

  /**
   * How long records are applied at every tick after a change of the shard, a range delete or a
   * write that expires soon. It covers the steps of a split or a merge, some of which wait for the
   * store.
   */
  static final int HURRY_TICKS = 60;

  /**
   * A key <i>expires soon</i> if it has at most this time left. It must then reach the store
   * quickly, so that the sweep finds it in time. This is twice the longest wait of a record.
   */
  static final long NEAR_MILLIS = 2 * MAX_TICKS * Shards.TICK_MILLIS;

  private final Appliers appliers;
  private final OperationCursor cursor = new OperationCursor();

  /** The shard's clock, on which expiry times are measured. */
  private final LongSupplier shardMillis;

  /** True while the sweep has keys to delete soon, and so needs the store to be up to date. */
  private volatile boolean sweepNeedsStore;

  /** The committed bytes that wait for the next batch. */
  private long bytes;

  /** The ticks for which those bytes have waited. */
  private int waitedTicks;

  /** The ticks that remain of {@link #HURRY_TICKS}. */
  private int hurryTicks;

  /** The bytes committed since the last tick. */
  private long tickBytes;

  /** The ticks that remain of {@link #READ_TICKS}. */
  private int readTicks;

  /** The size at which a batch is full now. It is larger during a stream. */
  private long batchBytes = BATCH_BYTES;

  /** True if the waiting records are to be applied even though the batch is not full. */
  private boolean isDue;

  ApplyRule(Appliers appliers, LongSupplier shardMillis) {
    this.appliers = appliers;
    this.shardMillis = shardMillis;
  }

  /** Tells whether keys are about to be deleted for their expiry. May be called from any thread. */
  void onSweep(boolean needsStore) {
    sweepNeedsStore = needsStore;
  }

  void onCommitted(LogRecord record) {
    bytes += record.lengthBytes();
    tickBytes += record.lengthBytes();
    cursor.wrap(record);
    while (cursor.next()) {
      // An operation that only records the shard's clock has that time in its expiry field.
      boolean expiresSoon =
          cursor.expiryMillis() != 0
              && !cursor.hasClock()
              && cursor.expiryMillis() - shardMillis.getAsLong() <= NEAR_MILLIS;
      // Range deletes hurry too, because the pending tail may hold only a limited number of them.
      if (expiresSoon || cursor.kind() == Operation.Kind.DELETE_RANGE) {
        hurryTicks = HURRY_TICKS;
      }
    }
  }

  /** The shard's leader, replicas or keys have changed, or are about to. */
  void onChange() {
    hurryTicks = HURRY_TICKS;
    isDue = true;
  }

  /** Called when a call has waited for the store, or a scan has copied the pending tail. */
  void onRead() {
    readTicks = READ_TICKS;
    batchBytes = BATCH_BYTES;
  }

  void onTick() {
    boolean isStream =
        tickBytes >= STREAM_TICK_BYTES && readTicks == 0 && hurryTicks == 0 && !sweepNeedsStore;
    long streamBytes = isStream ? Math.min(STREAM_BATCH_BYTES, appliers.takeStreamBytes()) : 0;
    batchBytes = Math.max(BATCH_BYTES, streamBytes);
    tickBytes = 0;
    readTicks = Math.max(0, readTicks - 1);
    if (bytes > 0) {
      isDue |=
          sweepNeedsStore
              || hurryTicks > 0
              || ++waitedTicks >= MAX_TICKS
              || (!isStream && appliers.takeSmallBatch());
    }
    hurryTicks = Math.max(0, hurryTicks - 1);
  }

  /**
   * Returns true if the records are to be applied now, and then starts the next batch.
   *
   * @param isAwaited true if something waits for the records to reach the store, or memory is short
   */
  boolean takeBatch(boolean isAwaited) {
    if (isAwaited) {
      onRead();
    }
    boolean takes = isAwaited || isDue || bytes >= batchBytes;
    if (takes) {
      bytes = 0;
      waitedTicks = 0;
      isDue = false;
    }
    return takes;
  }
}
