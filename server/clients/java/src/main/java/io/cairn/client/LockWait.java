package io.cairn.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.protobuf.ByteString;
import io.cairn.api.Failure;
import io.cairn.client.internal.Call;
import io.cairn.client.internal.Route;
import io.cairn.client.internal.Rpc;
import io.cairn.client.internal.Write;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * One thread's wait for a {@link Lock}. The lock goes to the caller that creates its key with a
 * conditional put. The key's leader queues these puts, and answers each within a second. If the
 * answer is only a <i>ticket</i>, the waiter keeps its place by sending another put with it.
 *
 * <p>However the wait ends, it leaves no key behind. A put whose answer nobody waits for is undone
 * in the background.
 */
final class LockWait implements OpenResources.Resource {
  /** How long a call may take after the caller's wait has ended. */
  private static final long ANSWER_NANOS = MILLISECONDS.toNanos(2000);

  /** The pause after a failed call. */
  private static final long PAUSE_NANOS = MILLISECONDS.toNanos(200);

  /** The pause between two puts at a node of release 0.7, which has no queue. */
  private static final long POLL_NANOS = MILLISECONDS.toNanos(50);

  private final ClientState state;
  private final byte[] key;
  private final @Nullable String candidate;
  private final Duration ttl;
  private final long ttlMillis;
  private final boolean hasWaitLimit;
  private final long waitNanos;
  private final long beganNanos = System.nanoTime();

  /** Wakes the waiting thread after an answer or a stop. */
  private final Semaphore wakeUps = new Semaphore(0);

  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private volatile boolean isStopped;

  // The fields below are used only by the waiting thread.

  private long ticket;

  /** The background writes that undo the last put that was given up. */
  private CompletableFuture<?> undone = OpenResources.DONE;

  /** When the wait last made normal progress. Limits how long {@link #onLate} tries again. */
  private long lastProgressNanos = beganNanos;

  /** The retryable failure of the last call; null once a node has answered. */
  private @Nullable CairnException lastFailure;

  /**
   * @param candidate the waiter's name in an election; null for a plain lock
   * @param wait null to wait as long as the nodes answer
   */
  LockWait(
      ClientState state,
      byte[] name,
      @Nullable String candidate,
      Duration ttl,
      @Nullable Duration wait) {
    this.state = state;
    this.key = name.clone();
    this.candidate = candidate;
    this.ttl = ttl;
    ttlMillis = WriteOptions.ofStrong(WriteOption.expireAfter(ttl)).ttlMillis();
    hasWaitLimit = wait != null;
    waitNanos = wait == null ? Long.MAX_VALUE : Changes.nanosOf(wait);
  }

  /** Returns null if somebody else has the lock when the wait is over. */
  @Nullable Lock acquireOrNull() {
    state.callbacks().requireMayBlock();
    if (!hasWaitLimit && state.locks().isHeldByThisThread(key)) {
      throw new IllegalStateException(
          "This thread already holds the lock, so it would wait for itself: locks are not"
              + " reentrant.");
    }
    state.openResources().add(this);
    state.locks().onWaitBegun();
    try {
      requireNotStopped();
      return awaitOrNull();
    } finally {
      state.locks().onWaitEnded();
      state.openResources().remove(this);
      ended.complete(true);
      if (lastFailure == null) { // otherwise no node answers
        OpenResources.await(undone, ANSWER_NANOS);
      }
    }
  }

  private @Nullable Lock awaitOrNull() {
    while (true) {
      long leftNanos = leftNanos();
      try {
        Lock lock = takeOrNull(leftNanos);
        if (lock != null || leftNanos <= 0) {
          return lock;
        }
      } catch (CairnException failure) {
        boolean isRetryable = failure.reason().isRetryable();
        lastFailure = isRetryable ? failure : null;
        if (!isRetryable || !hasWaitLimit || leftNanos() <= 0) {
          throw failure;
        }
        pause(PAUSE_NANOS);
      }
    }
  }

  private long leftNanos() {
    return waitNanos - (System.nanoTime() - beganNanos);
  }

  /** Sends one put. Without time left it does not queue, and so takes a lock that is free. */
  private @Nullable Lock takeOrNull(long leftNanos) {
    byte[] owner = LockHolder.newValue(candidate);
    long sentNanos = state.timer().nanoTime();
    CompletableFuture<PutResponse> put = send(owner, leftNanos);
    try {
      PutResponse answer = answerOf(put);
      if (answer.getNotMet()) {
        onHeld(answer);
        return null;
      }
      Lock lock = new Lock(state, key, owner, ttl, answer.getVersion(), sentNanos);
      if (lock.isHeld()) {
        lock.begin();
        return lock;
      }
    } catch (CairnException failure) {
      undo(put, owner, leftNanos > 0 && !put.isDone());
      // The put is being undone, so the caller need not wonder whether it was applied.
      throw failure.outcomeUnknown()
          ? CairnException.of(failure.reason(), "No node has confirmed the lock in time.")
          : failure;
    }
    undo(put, owner, false);
    onLate();
    return null;
  }

  private CompletableFuture<PutResponse> send(byte[] owner, long leftNanos) {
    PutRequest.Builder put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFrom(key))
            .setValue(ByteString.copyFrom(owner))
            .setCondition(Condition.absent().toWire())
            .setTtlMillis(ttlMillis);
    if (leftNanos > 0) {
      int millis = Math.clamp(NANOSECONDS.toMillis(leftNanos) + 1, 1, Integer.MAX_VALUE);
      put.getLockWaitBuilder().setMillis(millis).setTicket(ticket);
    }
    return new Call<>(
            state,
            Rpc.PUT,
            Route.toShardOf(state, key, true),
            new Write(state, key.length, owner.length),
            id -> put.setWriteId(id).build(),
            state.timer().nanoTime())
        // Separate calls of all waiters would leave none for the holder's renewal.
        .inStream(state.locks().hasManyWaiters())
        .startUrgently();
  }

  private void onHeld(PutResponse answer) {
    if (answer.hasFound() && answer.getFound().getTtlMillis() == 0) {
      throw new IllegalStateException(
          "The key of the lock has a value that never expires, so it is not a lock: use another name,"
              + " or delete the key.");
    }
    lastProgressNanos = System.nanoTime();
    ticket = answer.getTicket();
    if (ticket == 0) {
      pause(POLL_NANOS);
    }
    requireNotStopped();
  }

  /**
   * Deletes the key if it has this put's value, as soon as the put has ended. Such a delete also
   * gives up the place in the queue.
   *
   * @param mayBeQueued true to send one more delete now, so that the node answers the put at once
   */
  private void undo(CompletableFuture<PutResponse> put, byte[] owner, boolean mayBeQueued) {
    CompletableFuture<?> left =
        mayBeQueued ? Lock.release(state, key, owner, ttl) : OpenResources.DONE;
    CompletableFuture<?> released =
        put.handle((_, failure) -> failure == null || mayApply(failure))
            .thenCompose(isNeeded ->
                isNeeded
                    ? Lock.release(state, key, owner, ttl)
                    : CompletableFuture.completedFuture(true));
    undone = state.openResources().finishBeforeEnd(CompletableFuture.allOf(left, released));
  }

  private static boolean mayApply(Throwable failure) {
    return failure instanceof OutcomeUnknownException || failure instanceof BelowLevelException;
  }

  /**
   * Handles a put whose answer took so long, perhaps over a failover, that the lock is already
   * lost. Waits for its release, and throws if such answers have used up the client's deadline.
   */
  private void onLate() {
    answerOf(undone);
    if (System.nanoTime() - lastProgressNanos > state.options().deadline().toNanos()) {
      throw CairnException.of(
          Failure.DEADLINE_EXCEEDED,
          "The lock expires before a node confirms it: give a time to live of more than "
              + ttlMillis
              + " ms.");
    }
  }

  /** Waits for the end of a call, which continues if this method gives up. */
  private <T extends @Nullable Object> T answerOf(CompletableFuture<T> call) {
    var _ = call.whenComplete((_, _) -> wakeUps.release()); // reported below
    long nanos = Math.clamp(leftNanos(), 0, Long.MAX_VALUE - ANSWER_NANOS) + ANSWER_NANOS;
    long sinceNanos = System.nanoTime();
    while (!call.isDone()) {
      long rest = nanos - (System.nanoTime() - sinceNanos);
      if (rest <= 0) {
        throw lastFailure != null
            ? lastFailure
            : CairnException.of(
                Failure.DEADLINE_EXCEEDED, "No node answered within the wait for the lock.");
      }
      awaitWakeUp(rest);
    }
    try {
      T result = call.join();
      lastFailure = null;
      return result;
    } catch (CompletionException failed) {
      RuntimeException thrown = CairnClient.thrownBy(failed);
      thrown.fillInStackTrace(); // shows the caller's stack instead of the event loop's
      throw thrown;
    }
  }

  private void pause(long nanos) {
    wakeUps.drainPermits();
    requireNotStopped();
    awaitWakeUp(Math.min(nanos, leftNanos()));
  }

  private void awaitWakeUp(long nanos) {
    try {
      var _ = wakeUps.tryAcquire(nanos, NANOSECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    requireNotStopped();
  }

  private void requireNotStopped() {
    if (isStopped) {
      throw CairnException.closedMeanwhile();
    }
    if (Thread.currentThread().isInterrupted()) {
      throw CairnException.of(
          Failure.CANCELLED, "The thread was interrupted while it waited for the lock.");
    }
  }

  @Override
  public CompletableFuture<?> stop() {
    isStopped = true;
    wakeUps.release();
    return ended;
  }
}
