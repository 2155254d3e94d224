package io.cairn.client;

import io.cairn.api.Failure;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One thread's wait for a {@link Lock}. The lock goes to the caller that creates its key with a
 * conditional put. Waiters take turns by a {@link LockQueue}: the first sends its put as soon as
 * the lock is free, the second if it is still free a second later, and so on. Until its turn, a
 * waiter reads the lock and the queue, and watches both for changes.
 *
 * <p>A client that ignores the queue may take the lock again and again. A waiter is <i>passed
 * over</i> if the lock changes hands although that waiter was first in the queue. It then
 * <i>insists</i>: it sends puts without a pause, and asks the node to hold each put until the lock
 * is released.
 *
 * <p>However the wait ends, it leaves no key behind. A put whose answer nobody waits for is undone
 * in the background.
 */
final class LockWait implements OpenResources.Resource {
  private static final SecureRandom RANDOM = new SecureRandom();

  /** A waiter that does not take a free lock within this time counts as dead. */
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * After this many unused turns all waiters try at once, so that many dead waiters cause no
   * further delay.
   */
  private static final int MAX_UNUSED_TURNS = 3;

  /** The shortest time that a call gets for its answer, even if the caller's wait ends sooner. */
  private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long a waiter that was passed over asks without a pause. */
  private static final long INSIST_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** How long each request of such a waiter waits at the node for the release. */
  private static final long AT_NODE_MILLIS = 250;

  /** The pause between two reads of the lock while a watch reports its release. */
  private static final long WATCHED_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The pause between two reads of the lock without a watch, and after a failed call. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final ClientState state;
  private final byte[] key;
  private final @Nullable String candidate;
  private final Duration ttl;
  private final WriteOption expires;
  private final boolean hasWaitLimit;
  private final long waitNanos;
  private final long beganNanos = System.nanoTime();

  /**
   * For how long this client has just held the lock back to back. After a long streak it leaves a
   * <i>gap</i>: it lets the lock stay free for a moment, so that waiters of an old release, which
   * do not queue, get a chance. See {@link Locks}.
   */
  private final long streakNanos;

  private final LockQueue queue;

  /** Wakes the waiting thread after an answer, an event of the watch, or a stop. */
  private final Semaphore wakeUps = new Semaphore(0);

  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private volatile boolean isStopped;

  // The fields below are used only by the waiting thread.

  /** The background writes that undo this wait's puts, or take it out of the queue. */
  private final List<CompletableFuture<?>> cleanups = new ArrayList<>();

  private @Nullable WatchStreams watch;

  /** True once the watch has begun, so that it misses no release. */
  private boolean isWatched;

  /** True if the lock was free when it was last seen. */
  private boolean isFree;

  /**
   * True once this waiter has been passed over. From then on, its puts for a held lock wait at the
   * node.
   */
  private boolean isPassedOver;

  /**
   * The time from which turns are counted: since the lock was seen free, or the waiters ahead last
   * changed.
   */
  private long freeSinceNanos;

  /**
   * The lock's value, which identifies its holder, as last seen while this waiter was first in the
   * queue; null if others are ahead. Seeing another holder next means being passed over.
   */
  private byte @Nullable [] predecessor;

  /** Until this time the waiter sends puts regardless of the queue. */
  private long insistUntilNanos = beganNanos;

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
    expires = WriteOption.expireAfter(ttl);
    hasWaitLimit = wait != null;
    waitNanos = wait == null ? Long.MAX_VALUE : Changes.nanosOf(wait);
    streakNanos = state.locks().streakNanos(key, state.timer().nanoTime());
    queue = new LockQueue(state.ownCalls(), key, HexFormat.of().toHexDigits(RANDOM.nextLong()));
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
    Lock lock = null;
    try {
      lock = awaitOrNull();
      return lock;
    } finally {
      end(lock);
    }
  }

  private @Nullable Lock awaitOrNull() {
    while (true) {
      requireNotStopped();
      boolean isLast = leftNanos() <= 0; // the last attempt does not respect the queue
      try {
        if (!isLast && !isMyTurn()) {
          lookAndWait();
          continue;
        }
        Lock lock = takeOrNull();
        if (lock != null || isLast) {
          return lock;
        }
      } catch (CairnException failure) {
        boolean isRetryable = failure.reason().isRetryable();
        lastFailure = isRetryable ? failure : null;
        if (!isRetryable || !hasWaitLimit || leftNanos() <= 0) {
          throw failure;
        }
        isFree = false;
        awaitWakeUp(Math.min(leftNanos(), PAUSE_NANOS));
      }
    }
  }

  private long leftNanos() {
    return waitNanos - (System.nanoTime() - beganNanos);
  }

  private boolean isMyTurn() {
    return insistUntilNanos - System.nanoTime() > 0 || (isFree && untilMyTurnNanos() <= 0);
  }

  /** Returns how long to leave the free lock to others. Valid only while the lock is free. */
  private long untilMyTurnNanos() {
    long nanos = Math.min(queue.ahead().size(), MAX_UNUSED_TURNS) * TURN_NANOS;
    nanos += Locks.isGapDue(streakNanos) ? Locks.GAP_NANOS : 0;
    return nanos - (System.nanoTime() - freeSinceNanos);
  }

  // Taking

  private @Nullable Lock takeOrNull() {
    byte[] owner = LockHolder.newValue(candidate);
    long sentNanos = state.timer().nanoTime();
    int waitMillis = millisAtNode();
    CompletableFuture<Written> put =
        state.ownCalls().putAfterDelete(key, owner, Condition.absent(), waitMillis, expires);
    try {
      Written written = answerOf(put);
      if (!written.done()) {
        long tookMillis = TimeUnit.NANOSECONDS.toMillis(state.timer().nanoTime() - sentNanos);
        // A slow answer suggests that the node has held the put back, which older nodes do not.
        // Insisting then costs only a few requests a second, so it may continue.
        if (waitMillis > 0 && tookMillis >= AT_NODE_MILLIS / 5) {
          insistUntilNanos = System.nanoTime() + INSIST_NANOS;
        }
        onHeld(written.found());
        return null;
      }
      long streak = Locks.isGapDue(streakNanos) ? 0 : streakNanos;
      Lock lock = new Lock(state, key, owner, ttl, written.version(), sentNanos, streak);
      if (lock.isHeld()) {
        lock.begin();
        return lock;
      }
    } catch (CairnException failure) {
      cleanups.add(undo(put, owner));
      throw failure;
    }
    onLate(undo(put, owner));
    return null;
  }

  /**
   * Returns how long the node should hold the put until the lock is released. The client counts the
   * lock's time to live from the request, so this wait may take only a small part of it.
   */
  private int millisAtNode() {
    if (!isPassedOver || isFree) {
      return 0;
    }
    long leftMillis = TimeUnit.NANOSECONDS.toMillis(Math.max(0, leftNanos()));
    return (int) Math.min(AT_NODE_MILLIS, Math.min(leftMillis, ttl.toMillis() / 8));
  }

  /**
   * Waits in the background for the end of a put, and releases the lock if it may have taken it.
   */
  private CompletableFuture<?> undo(CompletableFuture<Written> put, byte[] owner) {
    cleanups.removeIf(CompletableFuture::isDone);
    return state
        .openResources()
        .finishBeforeEnd(
            put.handle((written, failure) -> failure == null ? written.done() : mayApply(failure))
                .thenCompose(taken ->
                    taken
                        ? Lock.release(state, key, owner, ttl)
                        : CompletableFuture.completedFuture(true)));
  }

  private static boolean mayApply(Throwable failure) {
    return failure instanceof OutcomeUnknownException || failure instanceof BelowLevelException;
  }

  /**
   * Notes that somebody else holds the lock, and starts to insist if this waiter was passed over.
   * The client that got ahead does not use the queue, and asks again as soon as its release is
   * acknowledged. Only a put that already waits at the node is faster than that. An older node does
   * not hold puts back, so there the put must happen to arrive during the release.
   */
  private void onHeld(@Nullable VersionedValue found) {
    isFree = false;
    lastProgressNanos = System.nanoTime();
    byte[] owner = found == null ? null : requireLock(found).value();
    if (predecessor != null && !Arrays.equals(predecessor, owner)) {
      isPassedOver = true;
      insistUntilNanos = System.nanoTime() + INSIST_NANOS;
    }
    predecessor = queue.ahead().isEmpty() ? owner : null;
  }

  private static VersionedValue requireLock(VersionedValue value) {
    if (value.ttlMillis() == 0) {
      throw new IllegalStateException(
          "The key of the lock has a value that never expires, so it is not a lock: use another name,"
              + " or delete the key.");
    }
    return value;
  }

  /**
   * Handles a put whose answer took so long, perhaps over a failover, that the lock is already
   * lost. Waits for its release, and throws if such answers have used up the client's deadline.
   */
  private void onLate(CompletableFuture<?> release) {
    answerOf(release);
    if (System.nanoTime() - lastProgressNanos > state.options().deadline().toNanos()) {
      throw CairnException.of(
          Failure.DEADLINE_EXCEEDED,
          "The lock expires before a node confirms it: give a time to live of more than "
              + ttl.toMillis()
              + " ms.");
    }
  }

  // Waiting

  /**
   * Reads the lock and the queue. Unless it is then this waiter's turn, joins the queue and waits
   * for a change.
   */
  private void lookAndWait() {
    List<String> before = queue.ahead();
    CompletableFuture<?> queueRead = queue.read();
    VersionedValue found = answerOf(state.ownCalls().get(key, ConsistencyLevel.STRONG));
    answerOf(queueRead);
    if (!queue.ahead().equals(before)) {
      isFree = false; // a new turn has begun
    }
    if (found != null && found.ttlMillis() == 0) {
      // A value that never expires: either the key is not a lock, or the node is too old for locks.
      // Send a put, whose answer tells which. It writes nothing, because the key exists.
      insistUntilNanos = System.nanoTime() + INSIST_NANOS;
    } else if (found == null) {
      onFree();
    } else {
      onHeld(found);
    }
    if (!isMyTurn()) {
      answerOf(queue.join());
      predecessor = queue.ahead().isEmpty() ? predecessor : null; // others may have joined first
      long nanos =
          found == null
              ? untilMyTurnNanos()
              : Math.max(PAUSE_NANOS, TimeUnit.MILLISECONDS.toNanos(found.ttlMillis()));
      awaitChange(Math.min(nanos, leftNanos()));
    }
    lastProgressNanos = System.nanoTime();
  }

  private void onFree() {
    if (!isFree) {
      isFree = true;
      freeSinceNanos = System.nanoTime();
    }
  }

  /** Waits until there is a reason to look again. Without a watch, the waiter looks more often. */
  private void awaitChange(long longestNanos) {
    long nanos = Math.min(longestNanos, isWatched ? WATCHED_PAUSE_NANOS : PAUSE_NANOS);
    long sinceNanos = System.nanoTime();
    for (long rest = nanos; rest > 0; rest = nanos - (System.nanoTime() - sinceNanos)) {
      wakeUps.drainPermits(); // any event from now on releases a new permit
      requireNotStopped();
      if (hasChanged()) {
        return;
      }
      awaitWakeUp(rest);
    }
  }

  private boolean hasChanged() {
    WatchStreams open = watch == null ? openWatch() : watch;
    try {
      if (!isWatched) {
        isWatched = open.hasBegun();
        return isWatched; // a release may have come before it began
      }
      boolean any = false;
      for (ChangeBatch batch = open.pollOrNull(); batch != null; batch = open.pollOrNull()) {
        for (Change change : batch.changes()) {
          any |= onChange(change);
        }
      }
      return any;
    } catch (CairnException watchEnded) {
      if (isWatched) { // one that never began would fail again
        watch = null;
        isWatched = false;
      }
      return false;
    }
  }

  private WatchStreams openWatch() {
    WatchStreams opened =
        new WatchStreams(state, WatchOptions.key(key, queue.key()).keysOnly(), wakeUps::release);
    watch = opened;
    opened.start();
    return opened;
  }

  /** Returns true if the change may have made it this waiter's turn, or ended the present one. */
  private boolean onChange(Change change) {
    boolean wasFree = isFree;
    if (!change.concerns(key)) {
      // The queue has changed. That matters while turns are being counted, or if the only waiter
      // ahead may have left.
      return wasFree || queue.ahead().size() == 1;
    }
    if (change.isGone()) {
      onFree();
    } else {
      isFree = false;
    }
    return wasFree || isFree;
  }

  /** Waits for the end of a call, which continues if this method gives up. */
  private <T extends @Nullable Object> T answerOf(CompletableFuture<T> call) {
    var _ = call.whenComplete((result, failure) -> wakeUps.release()); // reported below
    long nanos = Math.max(leftNanos(), ANSWER_NANOS);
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

  private void awaitWakeUp(long nanos) {
    try {
      var _ = wakeUps.tryAcquire(nanos, TimeUnit.NANOSECONDS);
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

  // The end

  private void end(@Nullable Lock lock) {
    if (watch != null) {
      watch.close();
    }
    // If this waiter got the lock because those ahead let their turns pass, they count as dead, and
    // are removed from the queue with it.
    boolean skipped = lock != null && isFree && untilMyTurnNanos() <= 0;
    CompletableFuture<?> left =
        state.openResources().finishBeforeEnd(queue.leave(skipped ? queue.ahead() : List.of()));
    state.openResources().remove(this);
    ended.complete(true);
    if (lock != null) {
      lock.closeAfter(left);
    } else if (lastFailure == null) { // otherwise no node answers
      cleanups.add(left);
      OpenResources.await(OpenResources.allOf(cleanups), ANSWER_NANOS);
    }
  }

  @Override
  public CompletableFuture<?> stop() {
    isStopped = true;
    wakeUps.release();
    return ended;
  }
}
