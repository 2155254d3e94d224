package io.cairn.replication.core.replica;

import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.position.Frontier.Span;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.OperationCursor;
import io.cairn.replication.core.replica.PendingTail.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest state of some keys, read before proposing a write that depends on them. It lets the
 * replica decide on the write without reading the store.
 *
 * <p>The lookup reflects every operation below its end offset, which is the log end from just
 * before the keys were read. The replica finds the later operations in the pending tail, and brings
 * the lookup up to date with them. If some of them have been applied to the store meanwhile, and so
 * have left the tail, the write must {@linkplain WriteResult.LookAgain repeat its lookup}.
 *
 * <p>A transaction may also depend on key ranges that its client has scanned. For those, the lookup
 * holds no values, only whether anything in them has changed since the scan ({@link #compare}).
 *
 * <p>Not thread-safe. After the proposal it belongs to the replica, until the proposal has its
 * result.
 */
public final class KeyLookup {
  /** A range counts as changed if more operations than this were logged since it was read. */
  private static final long MAX_COMPARED = 1_000_000;

  /**
   * A range also counts as changed if it was read in more pieces than this, because each piece
   * takes time to compare.
   */
  private static final int MAX_SPANS = 1_000;

  private final long epoch;
  private long endOffset;
  private final Key[] keys;
  private final @Nullable Entry[] found;

  /** The ranges that a transaction has scanned, after {@link #compare}; otherwise null. */
  private @Nullable KeySelection ranges;

  private boolean rangeChanged;

  /**
   * @param epoch {@link ReplicaStatus#epoch} from before the lookup
   * @param endOffset {@link ReplicaStatus#logEndOffset} from before the lookup
   * @param found the newest state of each key; null if the key has no pending operation, so that it
   *     is in the store or does not exist
   */
  public KeyLookup(long epoch, long endOffset, Key[] keys, @Nullable Entry[] found) {
    this.epoch = epoch;
    this.endOffset = endOffset;
    this.keys = keys;
    this.found = found;
  }

  /**
   * Looks the keys up in the pending tail. If {@link #found} then returns null for a key, the
   * caller reads the store and adds the result with {@link #inStore}. Any thread may call it.
   */
  public static KeyLookup at(ReplicaStatus status, PendingTail tail, Key... keys) {
    KeyLookup lookup =
        new KeyLookup(
            status.epoch(), status.logEndOffset(), keys, new @Nullable Entry[keys.length]);
    for (int i = 0; i < keys.length; i++) {
      lookup.found[i] = tail.newestOrNull(keys[i]);
    }
    return lookup;
  }

  /** Returns a {@code KeyLookup} without keys, for a write that depends on the epoch alone. */
  public static KeyLookup atNothing(long epoch) {
    return new KeyLookup(epoch, Long.MAX_VALUE, new Key[0], new @Nullable Entry[0]);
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
   * Returns the newest state of a key, which may be a deletion. For a {@link WriteGuard.Evaluator}
   * it is null if the key does not exist.
   */
  public @Nullable Entry found(int index) {
    return found[index];
  }

  /**
   * Sets the state of the key with this index, and returns this lookup.
   *
   * @param stored null if the store does not have the key
   */
  public KeyLookup inStore(int index, @Nullable Entry stored) {
    found[index] = stored;
    return this;
  }

  /**
   * Searches the log for a change of the scanned keys since their scan, and notes the result for
   * {@link #isRangeChanged}. Reads from disk. The search ends at the end offset, or lowers the end
   * offset to where the log ends so far. The replica checks the later operations.
   *
   * <p>The log can only prove that the keys are unchanged if they were read in this shard, and have
   * been in it ever since. In every other case they count as changed.
   *
   * @param scanned the key ranges that the transaction depends on
   * @param read for each piece of those ranges, the shard and the log offset up to which its scan
   *     saw the changes
   * @param shard the number of this shard
   * @param log null if this node no longer has it
   */
  public void compare(KeySelection scanned, Frontier read, int shard, @Nullable ReplicaLog log) {
    ranges = scanned;
    Frontier own = read.within(scanned);
    List<Span> spans = new ArrayList<>(own.spans());
    spans.sort(Comparator.comparingLong(span -> span.bound().offset()));
    rangeChanged =
        log == null
            || spans.size() > MAX_SPANS
            || !own.keys().isSameAs(scanned)
            || !spans.stream().allMatch(span -> isInReach(span.bound(), shard))
            || (!spans.isEmpty() && isChanged(spans, log));
  }

  private boolean isInReach(Bound bound, int shard) {
    return bound.shard() == shard
        && bound.offset() <= endOffset
        && bound.offset() >= endOffset - MAX_COMPARED;
  }

  /**
   * Reads the log once, from the lowest offset of any span, and returns true at the first change. A
   * span's keys are watched only from the span's own offset on, because its scan saw the earlier
   * changes.
   *
   * @param spans in the order of their offsets
   */
  private boolean isChanged(List<Span> spans, ReplicaLog log) {
    long next = spans.getFirst().bound().offset();
    int reached = 0;
    KeySelection watched = KeySelection.of(List.of());
    try (ReplicaLog.Reader records = log.read(next)) {
      OperationCursor cursor = new OperationCursor();
      while (next < endOffset) {
        LogRecord record = records.nextOrNull();
        if (record == null) {
          break; // the rest has not reached the log yet; the replica has it
        }
        cursor.wrap(record);
        while (cursor.next()) {
          while (reached < spans.size() && spans.get(reached).bound().offset() <= cursor.offset()) {
            watched = watched.or(KeySelection.of(spans.get(reached++).keys()));
          }
          if (watched.isChangedBy(cursor)) {
            return true;
          }
        }
        KeySelection.Range kept = KeySelection.keptOrNull(record);
        if (kept != null && !KeySelection.of(kept).containsAll(watched)) {
          return true; // keys were split off, and may have changed before they were merged back
        }
        next = record.endOffset();
      }
    } catch (ReplicaLog.OffsetOutOfRangeException trimmed) {
      return true;
    }
    endOffset = Math.min(endOffset, next);
    return false;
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
