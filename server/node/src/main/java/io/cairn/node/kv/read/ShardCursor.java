package io.cairn.node.kv.read;

import io.cairn.node.shard.Shard;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.ShardClock;
import io.cairn.storage.StoreCursor;
import io.cairn.storage.StoredRecord;
import io.cairn.v1.Value;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over one shard in key order, for a scan. It shows a snapshot of the store. For an
 * EVENTUAL scan, it merges in the operations that were in the pending tail when the scan began,
 * which override the store. Reads nothing before the first step, so that nothing can fail before
 * the caller is able to close it. Not thread-safe.
 */
final class ShardCursor implements AutoCloseable {
  private final boolean reverse;
  private final StoreCursor stored;
  private final Shard shard;
  private final ShardClock clock;

  /**
   * The offset that is added to an expiry time to get wall-clock time. Expiry times are on the
   * shard's own clock, which is monotonic: setting a wall clock does not move it.
   */
  private final long wallOffsetMillis;

  /**
   * Entries that expire by this time are <i>overdue</i>: they count as expired, although they have
   * not been deleted yet.
   */
  private final ReplicaStatus.Due overdue;

  private final @Nullable TailCopy tail;

  /** The entries of the pending tail that the cursor has not passed yet, in the scan's order. */
  private final Deque<TailCopy.Pending> pending;

  private LongSupplier nanoTime = System::nanoTime;

  /**
   * True if the store's current record has been consumed. The store's cursor advances only on
   * demand, so that a paused scan holds no value.
   */
  private boolean mustStep = true;

  /** The current entry, if it is not from the store. */
  private TailCopy.@Nullable Pending currentPending;

  private boolean storeHasRecord;
  private byte[] key = new byte[0];
  private @Nullable Value value;
  private long expiryMillis;

  /**
   * @param overdue {@link ReplicaStatus#overdue} from before the tail was copied
   * @param tail null to show only the store; otherwise copied before the snapshot was made.
   *     Operations that reached the store in between are in both, and are recognised by their
   *     offsets.
   */
  ShardCursor(
      boolean reverse,
      StoreCursor stored,
      Shard shard,
      ReplicaStatus.Due overdue,
      @Nullable TailCopy tail) {
    this.shard = shard;
    clock = shard.clock();
    wallOffsetMillis = shard.wallMillis() - clock.at(System.nanoTime());
    // A write below overdue.endOffset() may have given a key a later expiry. A cursor that could
    // lack such a write must not treat any key as overdue.
    boolean hasAllRenewals = tail != null || stored.appliedOffset() >= overdue.endOffset();
    this.overdue = hasAllRenewals ? overdue : ReplicaStatus.NOTHING_OVERDUE;
    this.reverse = reverse;
    this.stored = stored;
    this.tail = tail;
    if (tail == null) {
      pending = new ArrayDeque<>();
    } else {
      tail.forgetBelow(stored.appliedOffset());
      pending = tail.entries();
    }
  }

  /**
   * Makes the cursor report each key's remaining TTL as of this {@link System#nanoTime}, so that a
   * snapshot read shows all keys at one point in time.
   */
  void stopClockAt(long nanos) {
    nanoTime = () -> nanos;
  }

  /** Everything below this offset is in the snapshot. */
  long appliedOffset() {
    return stored.appliedOffset();
  }

  /** Steps to the next entry; false at the end. */
  boolean next() {
    while (true) {
      if (mustStep) {
        storeHasRecord = stored.next();
        mustStep = false;
      }
      TailCopy.Pending newer = pending.peekFirst();
      if (newer == null && !storeHasRecord) {
        return false;
      }
      // Negative if the pending operation comes first, and 0 if it replaces the stored record.
      int order = newer == null ? 1 : storeHasRecord ? compare(newer.key(), stored.key()) : -1;
      if (order <= 0 && newer != null) {
        currentPending = pending.removeFirst();
        mustStep = order == 0;
        value = newer.value();
        if (value != null) {
          key = newer.key();
          expiryMillis = newer.expiryMillis();
          return true;
        }
      } else if (takeStored()) {
        return true;
      }
    }
  }

  /** Makes the next step return the current entry again. */
  void stepBack() {
    if (currentPending == null) {
      stored.stepBack();
    } else {
      pending.addFirst(currentPending);
    }
  }

  private boolean takeStored() {
    currentPending = null;
    key = stored.key();
    boolean deleted = tail != null && tail.isDeleted(key, Long.MIN_VALUE);
    if (!deleted) {
      StoredRecord record = stored.record();
      value = Lookup.value(record, clock, nanoTime);
      expiryMillis = record.expiryMillis();
    }
    mustStep = true;
    return !deleted;
  }

  /** Frees the current entry's memory, so that a scan holds none while it waits for its client. */
  void release() {
    value = null;
    currentPending = null;
    if (mustStep) {
      stored.release();
    }
  }

  private int compare(byte[] a, byte[] b) {
    int order = Arrays.compareUnsigned(a, b);
    return reverse ? -order : order;
  }

  /** True if the entry's time had passed when the scan reached this shard. */
  boolean isOverdue() {
    return OverdueKeys.isOverdue(expiryMillis, overdue);
  }

  ReplicaStatus.Due overdue() {
    return overdue;
  }

  Shard shard() {
    return shard;
  }

  byte[] key() {
    return key;
  }

  Value value() {
    return value == null ? Value.getDefaultInstance() : value;
  }

  /** When the entry expires, in milliseconds since 1970 on the cluster's clock; 0 for never. */
  long expiresMillis() {
    return expiryMillis == 0 ? 0 : expiryMillis + wallOffsetMillis;
  }

  @Override
  public void close() {
    stored.close();
  }
}
