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
 * Deletes the <i>overdue</i> keys that a read has met: keys that have expired, but that the expiry
 * sweep has not deleted yet. The read leaves them out, and a STRONG or session read answers only
 * after their deletion is committed. So no failover, clock or merge can bring such a key back, and
 * the log remains the only record of what has expired.
 *
 * <p>A {@code ReplicaStatus.Due} is the threshold: keys that expire by its time are overdue.
 */
record OverdueKeys(Shard shard, ReplyLane lane, Executor readers, Answers answers) {
  /** A STRONG read shows no key that expired this long ago. The manual promises a second. */
  private static final long LATE_MILLIS = 900;

  /**
   * Replaces the end offset of a threshold that was taken from the clock. A write that renewed a
   * key before that time may still be on its way into the log.
   */
  private static final long UNPROVEN = -1;

  /** True if a key with this expiry time is not to be shown. */
  static boolean isOverdue(long expiryMillis, ReplicaStatus.Due overdue) {
    return expiryMillis != 0 && expiryMillis <= overdue.millis();
  }

  /**
   * Returns the threshold for a STRONG get. The replica's own threshold stands still while the node
   * is paused or its commits stall, and a new epoch begins without one. The read then goes by the
   * clock, and {@link #delete} confirms that the keys are gone.
   *
   * @param known {@link ReplicaStatus#overdue} from before the read
   */
  static ReplicaStatus.Due forStrongRead(Shard shard, ReplicaStatus.Due known) {
    ReplicaStatus.Due late = forSnapshot(shard, System.nanoTime(), UNPROVEN);
    return known.millis() >= late.millis() ? known : late;
  }

  /**
   * Returns the time by which keys are overdue in a snapshot that the leader has granted. It is
   * final: a replica's last tick is never as old as {@link #LATE_MILLIS} when it takes a read, the
   * snapshot has all writes from before that tick, and later ones find these keys expired. So what
   * happens to a key after the snapshot does not matter.
   *
   * @param askedNanos a time before the leader was asked for the snapshot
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
   * @param overdue by which the keys were found overdue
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
    // This guard writes nothing itself. Before the replica evaluates a guard, it deletes each of
    // the guard's keys that was due at its last tick.
    WriteGuard guard =
        new WriteGuard(lookup, List.of(Operation.expire(keys.get(0))), newest -> null);
    OwnWrite.propose(
        shard,
        lane,
        guard,
        result -> {
          switch (result) {
            case WriteResult.NotMet decided when decided.epoch() == overdue.epoch() -> {
              List<PendingTail.Entry> left =
                  IntStream.range(0, lookup.count())
                      .mapToObj(lookup::found)
                      .filter(Objects::nonNull)
                      .toList();
              if (left.stream().anyMatch(entry -> entry.isDue(overdue.millis()))) {
                // A transaction has read it.
                then.accept(answers.of(WriteResult.Refusal.LOCKED, shard));
              } else if (!left.isEmpty() && overdue.endOffset() == UNPROVEN) {
                // It may have been renewed in time, so the read must look again.
                then.accept(answers.of(WriteResult.Refusal.NOT_SERVING, shard));
              } else {
                awaitCommit(decided, then);
              }
            }
            case WriteResult.LookAgain _ -> {
              // Smaller lookups take less time, so that a busy store no longer overtakes them.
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
