package io.cairn.node.shard;

import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.OperationCursor;
import java.util.function.LongSupplier;

/**
 * Decides when a shard's committed records are applied to its store, if no call waits for that.
 * Until then readers find them in the pending tail. A batch costs a wake-up and a call of RocksDB,
 * so with many busy shards small batches wait for up to a second. A sustained <i>stream</i> of
 * writes gets large batches, which the store sorts, unless that would slow down scans. Used only by
 * the thread that runs the replica.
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

  /** Batches stay small for this long after a call has needed the store or the whole tail. */
  static final int READ_TICKS = 100;

  /** The longest time for which a committed record waits to be applied. */
  static final int MAX_TICKS = 20;

  /**
   * How long records are applied at every tick after a change of the shard, a range delete or a
   * write that expires soon. It covers the steps of a split or a merge, some of which wait for the
   * store.
   */
  static final int HURRY_TICKS = 60;

  /** The sweep must find a key this long before it expires. That is twice the longest wait. */
  static final long NEAR_MILLIS = 2 * MAX_TICKS * Shards.TICK_MILLIS;

  private final Appliers appliers;
  private final OperationCursor cursor = new OperationCursor();

  private final LongSupplier shardMillis;

  /** Set by the leader's expiry sweep, which finds keys only in the store. */
  private volatile boolean isSwept;

  /** The committed bytes that wait for the next batch. */
  private long bytes;

  private int waitedTicks;

  /** The ticks that remain of {@link #HURRY_TICKS}. */
  private int hurryTicks;

  /** The bytes committed since the last tick. */
  private long tickBytes;

  /** The ticks that remain of {@link #READ_TICKS}. */
  private int readTicks;

  private long batchBytes = BATCH_BYTES;
  private boolean isDue;

  ApplyRule(Appliers appliers, LongSupplier shardMillis) {
    this.appliers = appliers;
    this.shardMillis = shardMillis;
  }

  /** Tells whether keys are about to be deleted for their expiry. May be called from any thread. */
  void onSweep(boolean needsStore) {
    isSwept = needsStore;
  }

  void onCommitted(LogRecord record) {
    bytes += record.lengthBytes();
    tickBytes += record.lengthBytes();
    cursor.wrap(record);
    while (cursor.next()) {
      boolean expiresSoon =
          cursor.expiryMillis() != 0
              && !cursor.hasClock()
              && cursor.expiryMillis() - shardMillis.getAsLong() <= NEAR_MILLIS;
      // Only so many range deletes may be pending.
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

  void onRead() {
    readTicks = READ_TICKS;
    batchBytes = BATCH_BYTES;
  }

  void onTick() {
    boolean isStream =
        tickBytes >= STREAM_TICK_BYTES && readTicks == 0 && hurryTicks == 0 && !isSwept;
    long streamBytes = isStream ? Math.min(STREAM_BATCH_BYTES, appliers.takeStreamBytes()) : 0;
    batchBytes = Math.max(BATCH_BYTES, streamBytes);
    tickBytes = 0;
    readTicks = Math.max(0, readTicks - 1);
    if (bytes > 0) {
      isDue |=
          isSwept
              || hurryTicks > 0
              || ++waitedTicks >= MAX_TICKS
              || (!isStream && appliers.takeSmallBatch());
    }
    hurryTicks = Math.max(0, hurryTicks - 1);
  }

  /** Returns true if the records are to be applied now, and then starts the next batch. */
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
