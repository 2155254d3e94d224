package io.cairn.node.kv.read;

import io.cairn.api.FailureStatus;
import io.cairn.node.request.Answers;
import io.cairn.node.shard.OwnWrite;
import io.cairn.node.shard.PendingRead;
import io.cairn.node.shard.ReplyLane;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.KeyLookup;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the <i>overdue</i> keys that a read has met: keys that have expired, but that the
 * background sweep has not deleted yet. The read leaves them out, and a STRONG or session read
 * answers only after their deletion is committed. So no failover, clock or merge can bring such a
 * key back, and the log remains the only record of what has expired.
 *
 * <p>A clock alone cannot tell that a key has expired, because a write that <i>renewed</i> the key
 * in time, by giving it a later expiry, may still be on its way into the log. Reads therefore use a
 * <i>threshold</i> ({@code ReplicaStatus.Due}), which has a time and an end offset. Every write
 * that was accepted before the time lies below the offset. So in data that reaches the offset, keys
 * that expire by the time are overdue.
 */
record OverdueKeys(Shard shard, ReplyLane lane, Executor readers, Answers answers) {
  /** A STRONG read shows no key that expired this long ago. The manual promises a second. */
  private static final long LATE_MILLIS = 900;

  /**
   * Stands in for the end offset of a threshold that was taken from the clock alone. A key that is
   * overdue by such a threshold may have been renewed by a write that the read did not see.
   */
  private static final long UNPROVEN = -1;

  /** True if a key with this expiry time is not to be shown. */
  static boolean isOverdue(long expiryMillis, ReplicaStatus.Due overdue) {
    return expiryMillis != 0 && expiryMillis <= overdue.millis();
  }

  /**
   * Returns the threshold for a STRONG get. That is normally the one that the replica maintains.
   * But the replica's threshold stands still while the node is paused or its commits stall, and a
   * new epoch begins without one. If it is more than {@link #LATE_MILLIS} behind, the read takes an
   * {@link #UNPROVEN} threshold from the clock, and {@link #delete} confirms that the keys are
   * gone.
   *
   * @param known {@link ReplicaStatus#overdue} from before the read
   */
  static ReplicaStatus.Due forStrongRead(Shard shard, ReplicaStatus.Due known) {
    ReplicaStatus.Due late = forSnapshot(shard, System.nanoTime(), UNPROVEN);
    return known.millis() >= late.millis() ? known : late;
  }

  /**
   * Returns the threshold for a snapshot that the leader has granted: {@link #LATE_MILLIS} before
   * the snapshot was asked for. No key is overdue while the shard cannot be written, or while its
   * clock is only a guess after a restart.
   *
   * <p>No write outside the snapshot can have renewed a key that is overdue by this threshold. The
   * replica reads its clock at periodic <i>ticks</i>, and when it takes a read, its last tick is
   * never as old as {@link #LATE_MILLIS}. So the key had expired by that tick. The snapshot has all
   * writes from before the tick, and a write after the tick finds the key expired. What happens to
   * the key after the snapshot therefore does not matter.
   *
   * @param askedNanos a time before the leader was asked for the snapshot
   * @param endOffset the offset below which the snapshot has everything
   */
  static ReplicaStatus.Due forSnapshot(Shard shard, long askedNanos, long endOffset) {
    long epoch = shard.status().epoch();
    return !shard.status().isWritable() || shard.clock().isGuess()
        ? ReplicaStatus.NOTHING_OVERDUE
        : new ReplicaStatus.Due(epoch, shard.clock().at(askedNanos) - LATE_MILLIS, endOffset);
  }

  /**
   * Deletes the keys, without blocking. A key that was written again meanwhile stays.
   *
   * @param overdue the threshold by which the read found the keys overdue
   * @param then gets null when they are gone, or why the read must be refused; on any thread
   */
  void delete(List<Key> keys, ReplicaStatus.Due overdue, Consumer<@Nullable FailureStatus> then) {
    try {
      readers.execute(() -> propose(keys, overdue, then));
    } catch (RejectedExecutionException closed) {
      then.accept(answers.of(WriteResult.Refusal.NOT_SERVING, shard));
    }
  }

  private void propose(
      List<Key> keys, ReplicaStatus.Due overdue, Consumer<@Nullable FailureStatus> then) {
    KeyLookup lookup;
    try {
      lookup = Lookup.withoutValues(shard, keys.toArray(Key[]::new));
    } catch (RuntimeException failed) {
      then.accept(answers.ofUnread(failed));
      return;
    }
    // A guard is a conditional write. Before the replica evaluates one, it deletes each of the
    // guard's keys that had expired by its last tick. That is all that is needed here, so this
    // guard's condition always fails, and NotMet is the expected result.
    WriteGuard guard =
        new WriteGuard(lookup, List.of(Operation.expire(keys.get(0))), newest -> null);
    OwnWrite.propose(
        shard,
        lane,
        guard,
        result -> {
          switch (result) {
            case WriteResult.NotMet decided when decided.epoch() == overdue.epoch() -> {
              // The replica has updated the lookup, so these are the keys that still exist.
              List<PendingTail.Entry> left =
                  IntStream.range(0, lookup.count())
                      .mapToObj(lookup::found)
                      .filter(Objects::nonNull)
                      .toList();
              if (left.stream().anyMatch(entry -> entry.isDue(overdue.millis()))) {
                // A key is still there although it is due: a transaction has read and locked it.
                then.accept(answers.of(WriteResult.Refusal.LOCKED, shard));
              } else if (!left.isEmpty() && overdue.endOffset() == UNPROVEN) {
                // A key may have been renewed before it expired, so the read must be repeated.
                then.accept(answers.of(WriteResult.Refusal.NOT_SERVING, shard));
              } else {
                awaitCommit(decided, then);
              }
            }
            case WriteResult.LookAgain _ -> {
              // The lookup was too old when it reached the replica: newer writes had already left
              // the pending tail. Fewer keys are looked up faster, which makes that less likely.
              deleteInHalves(keys, overdue, then);
            }
            case WriteResult.Refused refused ->
                then.accept(answers.of(forARead(refused.reason()), shard));
            case WriteResult.NotMet _,
                WriteResult.Confirmed _,
                WriteResult.BelowLevel _,
                WriteResult.Unknown _ ->
                then.accept(answers.of(WriteResult.Refusal.NOT_SERVING, shard));
          }
        });
  }

  /**
   * Makes a refusal for a full disk retryable. The repeated read can succeed, because no key counts
   * as overdue while the shard cannot be written.
   */
  private static WriteResult.Refusal forARead(WriteResult.Refusal reason) {
    return reason == WriteResult.Refusal.DISK_FULL ? WriteResult.Refusal.NOT_SERVING : reason;
  }

  private void deleteInHalves(
      List<Key> keys, ReplicaStatus.Due overdue, Consumer<@Nullable FailureStatus> then) {
    int half = (keys.size() + 1) / 2;
    delete(
        keys.subList(0, half),
        overdue,
        failure -> {
          if (failure != null || half == keys.size()) {
            then.accept(failure);
          } else {
            delete(keys.subList(half, keys.size()), overdue, then);
          }
        });
  }

  private void awaitCommit(WriteResult.NotMet decided, Consumer<@Nullable FailureStatus> then) {
    shard.whenCommitted(
        decided.epoch(),
        decided.offset(),
        PendingRead.of(
            lane, () -> then.accept(null), reason -> then.accept(answers.of(reason, shard))));
  }
}
