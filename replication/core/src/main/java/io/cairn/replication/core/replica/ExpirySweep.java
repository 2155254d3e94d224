package io.cairn.replication.core.replica;

import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.ReplicaStatus.Due;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the expired keys of a shard, while this node leads it. The store lists the
 * <i>deadlines</i>, the expiry times with their keys, earliest first. For each key that is due, the
 * sweep proposes a conditional write that writes nothing. That is enough, because the replica
 * deletes an expired key before it evaluates any write's condition ({@link WriteGuard}).
 *
 * <p>The sweep works in passes. A pass fixes the time of the leader's last tick, and handles the
 * deadlines up to that time in one or more batches. Each call of {@link #turn} starts at most one
 * batch.
 *
 * <p>At the end of a pass, the sweep may log a <i>mark</i>, an operation that records the pass's
 * time ({@link Operation.Kind#CLOCK}). The stores then drop the deadlines up to that time,
 * including those of keys that were written again. The {@link ShardClock} also needs the marks, to
 * find the time again after a restart. So a mark is logged periodically while any deadline remains,
 * and whenever somebody sets the wall clock.
 *
 * <p>Not thread-safe.
 */
public final class ExpirySweep {

  /** A key that was put with an expiry. It may have been written again since. */
  public record Deadline(long millis, Key key) {}

  /** What the sweep needs from its node and its shard. */
  public interface Node {
    ReplicaStatus status();

    /**
     * Returns the next deadlines of the store, earliest first.
     *
     * @param after the last deadline that was handled; null to start with the earliest
     */
    List<Deadline> deadlines(@Nullable Deadline after, long untilMillis, int limit);

    /** True if the batch may take further keys, after it has taken so many. */
    default boolean mayExtend(int keys, long keyBytes) {
      return false;
    }

    /** Announces the next lookups, so that a slow disk can read their keys in parallel. */
    default void prefetch(List<Deadline> next) {}

    /** Looks up the newest state of a key, in the pending tail and the store. */
    KeyLookup look(Key key);

    /** Proposes a STRONG write without a write id. Gives its result later, on the same thread. */
    void propose(WriteGuard guard, Consumer<WriteResult> answer);

    /**
     * Called when a batch of expired keys has been handled.
     *
     * @param deadlines the number of handled deadlines, including those of renewed keys
     */
    void onBatch(int expired, int deadlines);
  }

  /**
   * After this many handled deadlines a CLOCK operation is logged, so that the stores can drop
   * them.
   */
  private static final int MARK_DEADLINES = 100_000;

  /** The wall clock counts as set if it moves this far against the monotonic clock. */
  private static final long WALL_STEP_MILLIS = 10;

  private final Node node;
  private final int batchKeys;
  private final long markMillis;

  /**
   * The end of the current pass; null between passes. It has the time up to which keys are deleted,
   * and the offset that the store must have applied before it lists all deadlines up to that time.
   */
  private @Nullable Due until;

  /** The epoch in which this node leads; 0 if it does not. */
  private long epoch;

  /** The last deadline that was handled; null if none was handled in this epoch. */
  private @Nullable Deadline lastHandled;

  /** The number of deadlines handled since the last mark (a CLOCK operation). */
  private long handledSinceMark;

  /**
   * When the last mark (a CLOCK operation) was made, on the shard's clock; 0 for none in this
   * epoch.
   */
  private long markedMillis;

  /**
   * True if the sweep skipped an expired key that an adjacent shard has copied here for a merge.
   * The key may belong to this shard in the next epoch. Its deadline must be kept, so no CLOCK
   * operation is logged until then.
   */
  private boolean hasSkipped;

  /** The wall clock minus the monotonic clock, as of the last time that the wall clock was set. */
  private @Nullable Long wallAheadMillis;

  /** True if the wall clock was set after the last mark. */
  private boolean isWallSet;

  /**
   * How far the sweep has come on the shard's clock: all earlier deadlines are handled. 0 if the
   * last batch found no deadline that was due.
   */
  private long reachedMillis;

  // The batch under way

  /** The number of unanswered proposals, plus one while more are being made. */
  private int unanswered;

  /** The keys of the batch for which a deletion was proposed. */
  private int expired;

  private final List<Deadline> batch = new ArrayList<>();
  private boolean hasMoreDue;

  /** True if a read or a proposal of the batch has failed, so that the batch must be repeated. */
  private boolean failed;

  /**
   * @param batchKeys how many keys a batch takes at a time
   * @param markMillis the longest time between two CLOCK operations in the log
   */
  public ExpirySweep(Node node, int batchKeys, long markMillis) {
    this.node = node;
    this.batchKeys = batchKeys;
    this.markMillis = markMillis;
  }

  /**
   * Takes a reading of the node's two clocks. Call it before each {@link #turn}. After a restart,
   * the shard's clock continues from the last mark, plus the wall time that has passed since that
   * mark. If somebody has set the wall clock forward by an hour in between, keys would expire an
   * hour early. So a wall clock that was set needs a new mark.
   *
   * @param nanos the monotonic clock
   * @return true if a mark is due, even if no key has a deadline
   */
  public boolean onClocks(long wallMillis, long nanos) {
    long ahead = wallMillis - nanos / 1_000_000;
    if (wallAheadMillis == null || Math.abs(ahead - wallAheadMillis) > WALL_STEP_MILLIS) {
      isWallSet = wallAheadMillis != null;
      wallAheadMillis = ahead;
    }
    return isWallSet;
  }

  /**
   * Starts deleting the next batch of expired keys, if this node leads and no batch is under way.
   */
  public void turn() {
    if (unanswered > 0) {
      return;
    }
    Due due = node.status().dueOrNull();
    long currentEpoch = due == null ? 0 : due.epoch();
    if (currentEpoch != epoch) {
      epoch = currentEpoch;
      until = null;
      lastHandled = null;
      handledSinceMark = 0;
      markedMillis = 0;
      hasSkipped = false;
      reachedMillis = 0;
    }
    if (due == null) {
      return;
    }
    Due end = until == null ? due : until;
    until = end;
    if (node.status().appliedOffset() >= end.endOffset()) {
      beginBatch(end);
    }
  }

  private void beginBatch(Due end) {
    batch.clear();
    unanswered = 1;
    expired = 0;
    failed = false;
    Runnable answered = () -> onAnswered(end);
    try {
      long keyBytes = 0;
      do {
        List<Deadline> next =
            node.deadlines(
                batch.isEmpty() ? lastHandled : batch.getLast(), end.millis(), batchKeys);
        hasMoreDue = next.size() == batchKeys;
        batch.addAll(next);
        reachedMillis = batch.isEmpty() ? 0 : batch.getFirst().millis();
        node.prefetch(next);
        for (Deadline deadline : next) {
          keyBytes += deadline.key().length();
          expire(deadline.key(), end, answered);
        }
      } while (hasMoreDue && node.mayExtend(batch.size(), keyBytes));
    } catch (RuntimeException notRead) {
      failed = true;
      throw notRead;
    } finally {
      answered.run();
    }
  }

  /**
   * Proposes the deletion of a due key. Does nothing if the key has been written again, so that it
   * expires later or never.
   */
  private void expire(Key key, Due end, Runnable answered) {
    KeyLookup lookup = node.look(key);
    PendingTail.Entry found = lookup.found(0);
    if (found == null || !found.isDue(end.millis())) {
      return;
    }
    unanswered++;
    expired++;
    node.propose(
        new WriteGuard(lookup, List.of(Operation.expire(key)), newest -> null),
        result -> {
          // The guard writes nothing, so NotMet means success. MOVED means that the key lies
          // outside the shard; see hasSkipped.
          boolean isOutside = result.equals(new WriteResult.Refused(WriteResult.Refusal.MOVED));
          hasSkipped |= isOutside;
          failed |= !isOutside && !(result instanceof WriteResult.NotMet);
          answered.run();
        });
  }

  private void onAnswered(Due end) {
    unanswered--;
    if (unanswered > 0 || failed) {
      return; // after a failure the next turn does the same batch again
    }
    handledSinceMark += batch.size();

    if (!batch.isEmpty()) {
      lastHandled = batch.getLast();
      reachedMillis = hasMoreDue ? lastHandled.millis() : end.millis();
    }
    if (!hasMoreDue) {
      until = null;
      maybeMark(end);
    }
    int deadlines = batch.size();
    batch.clear();
    node.onBatch(expired, deadlines);
  }

  /** True if this node leads, and keys are being deleted or are due within this time. */
  public boolean hasWorkWithin(long millis) {
    Due now = node.status().dueOrNull();
    return now != null
        && (reachedMillis != 0
            || isWallSet
            || !node.deadlines(lastHandled, now.millis() + millis, 1).isEmpty());
  }

  /** True if more keys were due than the last batch could take. */
  public boolean hasMore() {
    return hasMoreDue;
  }

  /** Returns how far the sweep is behind the present; 0 if this node does not lead. */
  public long lateMillis() {
    Due now = node.status().dueOrNull();
    return now == null || reachedMillis == 0 ? 0 : Math.max(0, now.millis() - reachedMillis);
  }

  /**
   * Logs a mark at the end of a pass, if the wall clock was set, or if a periodic mark is due and
   * the store has deadlines, handled or not.
   */
  private void maybeMark(Due end) {
    boolean isTime =
        markedMillis == 0
            || end.millis() - markedMillis >= markMillis
            || handledSinceMark >= MARK_DEADLINES;
    if (!hasSkipped
        && (isWallSet
            || (isTime
                && (handledSinceMark > 0
                    || !node.deadlines(lastHandled, Long.MAX_VALUE - 1, 1).isEmpty())))) {
      boolean wasWallSet = isWallSet;
      isWallSet = false;
      byte[] mark = Operation.clock(end.millis());
      // The CLOCK operation is valid only in this epoch, because another leader may have set
      // earlier deadlines.
      WriteGuard sameEpoch =
          new WriteGuard(KeyLookup.atNothing(end.epoch()), List.of(mark), newest -> List.of(mark));
      markedMillis = end.millis();
      handledSinceMark = 0;
      node.propose(
          sameEpoch,
          result -> {
            if (!(result instanceof WriteResult.Confirmed)) {
              markedMillis = 0;
              isWallSet |= wasWallSet;
            }
          });
    }
  }
}
