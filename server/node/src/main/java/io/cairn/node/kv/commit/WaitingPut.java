package io.cairn.node.kv.commit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.cairn.v1.PutRequest;

/** One request of a client that waits for a lock, while a {@link LockQueue} has it. */
abstract class WaitingPut {
  /** The longest hold. After a second, clients suspect the node and look for another leader. */
  static final long HOLD_NANOS = MILLISECONDS.toNanos(900);

  /** See {@link #freshNanos}. */
  static final long FRESH_NANOS = MILLISECONDS.toNanos(250);

  final int valueHash;
  final long arrivedNanos;

  /** The ticket that the request has brought; 0 for none. */
  final long claimedTicket;

  /** True if the client only has {@code await_delete_millis}, and so cannot keep a ticket. */
  final boolean isAnonymous;

  /** True if an earlier attempt of this write may have taken the lock already. */
  final boolean isRetry;

  /** When the client stops waiting for the lock. */
  final long giveUpNanos;

  /**
   * Up to this age the request may get the lock. An older one does not prove that its client is
   * alive, and that client counts the lock's time to live from when it sent the request.
   */
  final long freshNanos;

  // Guarded by the queue

  /** When the request is answered if it has not got the lock. */
  long dueNanos;

  /** The ticket of its place in the queue. */
  long ticket;

  boolean isRunning;
  boolean hasWaited;

  /**
   * @param deadlineNanos of the call; {@link Long#MAX_VALUE} for none
   */
  WaitingPut(PutRequest request, long nowNanos, long deadlineNanos) {
    valueHash = request.getValue().hashCode();
    arrivedNanos = nowNanos;
    claimedTicket = request.getLockWait().getTicket();
    isAnonymous = !request.hasLockWait();
    isRetry = request.getWriteId().getAttempt() > 1;
    int millis = isAnonymous ? request.getAwaitDeleteMillis() : request.getLockWait().getMillis();
    long waitNanos = MILLISECONDS.toNanos(Integer.toUnsignedLong(millis));
    giveUpNanos = nowNanos + waitNanos;
    freshNanos =
        isAnonymous
            ? Long.MAX_VALUE
            : Math.min(FRESH_NANOS, MILLISECONDS.toNanos(request.getTtlMillis()) / 8);
    long callNanos = deadlineNanos == Long.MAX_VALUE ? HOLD_NANOS : (deadlineNanos - nowNanos) / 2;
    dueNanos = nowNanos + Math.min(waitNanos, Math.min(HOLD_NANOS, callNanos));
  }

  /** True if nobody waits for the answer any longer. */
  abstract boolean isGone();

  /** True if this node still leads the key's shard. */
  abstract boolean isAtLeader();

  /**
   * Runs the put, and reports the result to the queue.
   *
   * @param mayWrite false to only get an answer for the client, as if the lock were held
   */
  abstract void run(boolean mayWrite);
}
