package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.PendingTail.Entry;
import org.jspecify.annotations.Nullable;

/**
 * The newest state of some keys, read before proposing a write that depends on them. It lets the
 * replica decide on the write without reading the store.
 *
 * <p>It covers every operation below its end offset. The replica finds those at or above it in the
 * pending tail, and brings the look up to date with them. If some of them have left the tail
 * meanwhile, the write must {@linkplain WriteResult.LookAgain look again}.
 *
 * <p>One thread at a time. After the proposal it belongs to the replica, until the proposal has its
 * result.
 */
public final class Look {
  /** A range counts as changed if more operations than this were logged since it was read. */
  private static final long MAX_COMPARED = 1_000_000;

  private final long epoch;
  private long endOffset;
  private final Key[] keys;
  private final @Nullable Entry[] found;
  private @Nullable KeySelection ranges;
  private boolean rangeChanged;

  /**
   * @param epoch {@link ReplicaStatus#epoch} from before the look
   * @param endOffset {@link ReplicaStatus#logEndOffset} from before the look
   * @param found the newest state of each key; null if the key has no pending operation, so that it
   *     is in the store or does not exist
   */
  public Look(long epoch, long endOffset, Key[] keys, @Nullable Entry[] found) {
    this.epoch = epoch;
    this.endOffset = endOffset;
    this.keys = keys;
    this.found = found;
  }

  /**
   * Looks the keys up in the pending tail. If {@link #found} then returns null for a key, the
   * caller reads the store and adds the result with {@link #inStore}. Any thread may call it.
   */
  public static Look at(ReplicaStatus status, PendingTail tail, Key... keys) {
    Look look =
        new Look(status.epoch(), status.logEndOffset(), keys, new @Nullable Entry[keys.length]);
    for (int i = 0; i < keys.length; i++) {
      look.found[i] = tail.newestOrNull(keys[i]);
    }
    return look;
  }

  /** Returns a {@code Look} without keys, for a write that depends on the epoch alone. */
  public static Look atNothing(long epoch) {
    return new Look(epoch, Long.MAX_VALUE, new Key[0], new @Nullable Entry[0]);
  }

  public long epoch() {
    return epoch;
  }

  public long endOffset() {
    return endOffset;
  }

  public int count() {
    return keys.length;
  }

  public Key key(int index) {
    return keys[index];
  }

  /**
   * Returns the newest state of a key, which may be a deletion. For a {@link Guard.Judge} it is
   * null if the key does not exist.
   */
  public @Nullable Entry found(int index) {
    return found[index];
  }

  /**
   * @param stored null if the store does not have the key
   */
  public Look inStore(int index, @Nullable Entry stored) {
    found[index] = stored;
    return this;
  }

  /**
   * Checks in the log whether the ranges have changed since they were read. Reads from disk.
   *
   * @param sinceOffset the read of the ranges saw every operation below this offset
   */
  public void compare(KeySelection unchanged, long sinceOffset, ReplicaLog log) {
    ranges = unchanged;
    rangeChanged = endOffset - sinceOffset > MAX_COMPARED;
    long next = sinceOffset;
    try (ReplicaLog.Reader records = log.read(sinceOffset)) {
      OperationCursor cursor = new OperationCursor();
      while (next < endOffset && !rangeChanged) {
        LogRecord record = records.nextOrNull();
        if (record == null) {
          break; // the rest has not reached the log yet; the replica has it
        }
        cursor.wrap(record);
        while (cursor.next()) {
          rangeChanged |= cursor.offset() >= sinceOffset && unchanged.isChangedBy(cursor);
        }
        next = record.endOffset();
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      rangeChanged = true; // unknown, so assume a change
    }
    if (!rangeChanged) {
      endOffset = Math.min(endOffset, next);
    }
  }

  /** Returns the ranges that were compared; null if there are none. */
  @Nullable KeySelection rangesOrNull() {
    return ranges;
  }

  /** True if one of the ranges has changed since it was read. */
  public boolean isRangeChanged() {
    return rangeChanged;
  }

  void onRangeChanged() {
    rangeChanged = true;
  }
}
