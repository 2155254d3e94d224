package io.cairn.node.shard;

import io.cairn.node.flow.Limit;
import io.cairn.node.flow.Throttle;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Applies backpressure to the writers of one shard, by delaying what its {@code ReplicaDriver}
 * would pass on at once. Used by the thread that runs the replica.
 *
 * <p>While the store's compactions fall behind, a leader delays its <i>confirmations</i>, the
 * responses to successful writes. A follower delays the report that its log is durable, and
 * therefore its <i>acknowledgements</i> to the leader. To the protocol these look like a slow
 * network and a slow disk. While the sweep that deletes expired keys is late, a leader also delays
 * the confirmations of new keys with a TTL. Each of the three delays has its own {@link Throttle},
 * a queue that lets its items out at a limited rate. A throttle is <i>open</i> while it has no
 * limit and holds nothing, and is then bypassed.
 */
final class Pacing {
  /**
   * The longest delay of a confirmation: well within the default deadline of clients, so that it
   * fails no call.
   */
  private static final long CONFIRMATION_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The longest delay of an acknowledgement. A split pauses the shard's writes for a limited time
   * and waits for all acknowledgements, so the delay must be well below that time.
   */
  private static final long ACKNOWLEDGEMENT_MILLIS = 200;

  private final BooleanSupplier isInSyncFollower;
  private final Consumer<PendingWrite> answers;
  private final Consumer<Input.LogDurable> replica;
  private final Throttle<PendingWrite> confirmations;
  private final Throttle<Input.LogDurable> acknowledgements;

  /** Confirmations of keys with a TTL. They pass through {@link #confirmations} afterwards. */
  private final Throttle<PendingWrite> expiring;

  /**
   * How many keys with a TTL may be confirmed per second, as the sweep has set it; 0 for no limit.
   */
  private volatile double expiringPerSecond;

  /**
   * The bytes given to the log since it last reported that it is durable. The throttle takes them
   * as the size of the next acknowledgement.
   */
  private long appendedBytes;

  /** True if the store's backlog was high enough for throttling at the last {@link #release}. */
  private boolean isSlowed;

  /**
   * @param delays counts each item that is held back
   * @param isInSyncFollower only an in-sync follower delays acknowledgements. No writer waits for
   *     the other followers, and they need to catch up.
   * @param answers receives each write when its response may be sent
   * @param replica receives each report of the log when it may be acknowledged
   */
  Pacing(
      long lagTimeoutMillis,
      Consumer<Limit> delays,
      BooleanSupplier isInSyncFollower,
      Consumer<PendingWrite> answers,
      Consumer<Input.LogDurable> replica) {
    this.isInSyncFollower = isInSyncFollower;
    this.answers = answers;
    this.replica = replica;
    confirmations =
        new Throttle<>(CONFIRMATION_NANOS, answers, () -> delays.accept(Limit.COMPACTION));
    expiring =
        new Throttle<>(CONFIRMATION_NANOS, this::onLeftExpiring, () -> delays.accept(Limit.EXPIRY));
    // A follower that lags for the lag timeout is removed from the in-sync replicas, so the delay
    // stays below a quarter of that timeout. A held item may leave up to one tick late.
    long staysInSyncMillis = lagTimeoutMillis / 4 - Shards.TICK_MILLIS;
    acknowledgements =
        new Throttle<>(
            TimeUnit.MILLISECONDS.toNanos(Math.min(ACKNOWLEDGEMENT_MILLIS, staysInSyncMillis)),
            replica,
            () -> delays.accept(Limit.COMPACTION));
  }

  /** Takes a write whose result is known. Only a confirmation may be delayed, never a failure. */
  void onComplete(Effect.CompleteWrite complete, PendingWrite write) {
    boolean isConfirmed = complete.result() instanceof WriteResult.Confirmed;
    long unreadKeys = expiring.isOpen() ? 0 : unreadExpiringKeys(complete.proposal());
    if (isConfirmed && unreadKeys > 0) {
      expiring.add(write, unreadKeys, System.nanoTime());
    } else if (confirmations.isOpen() || !isConfirmed) {
      answers.accept(write);
    } else {
      confirmations.add(
          write, WriteGuard.bytes(complete.proposal().operations()), System.nanoTime());
    }
  }

  private void onLeftExpiring(PendingWrite write) {
    if (confirmations.isOpen()) {
      answers.accept(write);
    } else {
      confirmations.add(write, write.queuedBytes, System.nanoTime());
    }
  }

  /**
   * Counts the keys with a TTL that are written without being read first. A write that reads its
   * key, such as the renewal of a lock, is no faster than the sweep anyway.
   */
  private static long unreadExpiringKeys(Proposal proposal) {
    WriteGuard guard = proposal.guard();
    return proposal.operations().stream().filter(Operation::isExpiring).count()
        - (guard == null ? 0 : guard.look().count());
  }

  /** May be called from any thread. A rate of 0 ends the limit. */
  void limitExpiring(double keysPerSecond) {
    expiringPerSecond = keysPerSecond;
  }

  /** Counts the bytes of the records that the replica gives to its log. */
  void onForLog(Effect.ForLog effect) {
    if (effect instanceof Effect.Append append) {
      appendedBytes += append.record().lengthBytes();
    }
  }

  /** Takes the log's report that records are durable, and passes it to the replica now or later. */
  void onDurable(Input.LogDurable durable, long nowNanos) {
    long bytes = appendedBytes;
    appendedBytes = 0;
    if (!acknowledgements.isOpen() && isInSyncFollower.getAsBoolean()) {
      acknowledgements.add(durable, bytes, nowNanos);
    } else {
      acknowledgements.releaseAll();
      replica.accept(durable);
    }
  }

  /**
   * Passes on what is due. Call it each time that the replica has processed its queued events.
   *
   * @param backlog the work that the store's flushes and compactions have left, in files of level 0
   */
  void release(int backlog, long nowNanos) {
    expiring.releaseAt(expiringPerSecond, nowNanos);
    if (backlog < Throttle.FIRST_BACKLOG && !isSlowed) {
      return;
    }
    isSlowed = backlog >= Throttle.FIRST_BACKLOG;
    if (!isInSyncFollower.getAsBoolean()) {
      acknowledgements.releaseAll();
    }
    acknowledgements.release(backlog, nowNanos);
    confirmations.release(backlog, nowNanos);
  }

  boolean isSlowed() {
    return isSlowed || !expiring.isOpen();
  }

  /** Passes on all confirmations, because the replica has ended. */
  void end() {
    expiring.releaseAll();
    confirmations.releaseAll();
  }
}
