package io.cairn.node.kv.read;

import io.cairn.node.flow.DutyCycle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how much snapshot reads pause the writers of this node. One read at a time may pause them,
 * in the order of arrival, and all reads together for a tenth of the time. Thread-safe; callbacks
 * run without the lock.
 */
final class WritePauseLimiter {
  /** A scan that wants to pause writes. */
  interface Waiter {
    void onTurn();

    /** The turn has lasted too long. The waiter must {@link #leave}. */
    void onOverdue();
  }

  private static final int TIME_PER_PAUSE = 10;

  /** Unused time is saved for this long, so that a few scans in a row need not wait. */
  private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A replica ends its pause by itself after this time. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A turn includes the wait for other nodes, which may have to make up for the longest pause. */
  private static final long MAX_TURN_NANOS = TIME_PER_PAUSE * MAX_PAUSE_NANOS;

  private final LongSupplier nanoTime;

  // All guarded by this
  private final Deque<Waiter> waiting = new ArrayDeque<>();
  private @Nullable Waiter current;
  private long turnBeganNanos;
  private final DutyCycle share;

  WritePauseLimiter(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    share = new DutyCycle(TIME_PER_PAUSE, SAVED_NANOS, MAX_PAUSE_NANOS, nanoTime.getAsLong());
  }

  void enter(Waiter waiter) {
    synchronized (this) {
      waiting.add(waiter);
    }
    advance();
  }

  /** Ends the waiter's turn or its wait, if it has one. Call {@link #advance} afterwards. */
  synchronized void leave(Waiter waiter, long pausedNanos) {
    if (!waiter.equals(current)) {
      waiting.remove(waiter);
      return;
    }
    current = null;
    share.onWork(nanoTime.getAsLong() - pausedNanos, pausedNanos);
  }

  /** Begins the next turn if it is due, or ends one that is overdue. Also called at each tick. */
  void advance() {
    Runnable callback = dueOrNull();
    if (callback != null) {
      callback.run();
    }
  }

  private synchronized @Nullable Runnable dueOrNull() {
    long nowNanos = nanoTime.getAsLong();
    if (current != null) {
      return nowNanos - turnBeganNanos > MAX_TURN_NANOS ? current::onOverdue : null;
    }
    if (waiting.isEmpty() || !share.isDue(nowNanos)) {
      return null;
    }
    current = waiting.remove();
    turnBeganNanos = nowNanos;
    return current::onTurn;
  }
}
