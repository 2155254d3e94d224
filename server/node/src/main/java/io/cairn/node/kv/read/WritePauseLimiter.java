package io.cairn.node.kv.read;

import io.cairn.node.flow.DutyCycle;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how much snapshot reads pause the writers of this node. A snapshot read over several
 * shards briefly pauses their writes, and must first wait here for its <i>turn</i>. One read at a
 * time has the turn, in the order of arrival.
 *
 * <p>All reads together may pause the writers for a tenth of the time. For example, a pause of 20
 * ms uses up 200 ms, and once the saved time is gone, the next turn begins only after those have
 * passed. Thread-safe; callbacks run without the lock.
 */
final class WritePauseLimiter {
  /** A scan that wants to pause writes. */
  interface Waiter {
    /** The waiter may pause writes now. It must {@link #leave} afterwards. */
    void onTurn();

    /** The turn has lasted too long. The waiter must {@link #leave}. */
    void onOverdue();
  }

  /** A pause uses up this many times its own length. */
  private static final int TIME_PER_PAUSE = 10;

  /** Unused time is saved for this long, so that a few scans in a row need not wait. */
  private static final long SAVED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A replica ends its pause by itself after this time. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The longest turn. A read keeps its turn here while it waits for its turn on other nodes, and
   * such a node may make it wait this long after a pause of the greatest length.
   */
  private static final long MAX_TURN_NANOS = TIME_PER_PAUSE * MAX_PAUSE_NANOS;

  private final LongSupplier nanoTime;

  // All guarded by this
  private final Deque<Waiter> waiting = new ArrayDeque<>();
  private @Nullable Waiter current;
  private long turnBeganNanos;

  /** Keeps the pauses to their tenth of the time, and knows when the next turn may begin. */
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

  /**
   * Ends the waiter's turn or its wait, if it has one. Call {@link #advance} afterwards.
   *
   * @param pausedNanos how long the waiter has paused writes
   */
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
