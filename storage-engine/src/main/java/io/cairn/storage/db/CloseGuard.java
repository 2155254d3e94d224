package io.cairn.storage.db;

import io.cairn.storage.StoreClosedException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps native objects alive while calls use them. Calls enter and exit; the closing thread waits
 * until no call is inside. From then on, entering throws. Without this guard a late call would
 * crash the process.
 */
final class CloseGuard {
  private static final int CLOSED = Integer.MIN_VALUE;

  /** Number of calls inside, plus CLOSED after closing. */
  private final AtomicInteger state = new AtomicInteger();

  /** Gets a permit whenever no call is left inside after closing. */
  private final Semaphore emptied = new Semaphore(0);

  private final String what;

  /**
   * @param what names the guarded object in the exception's message
   */
  CloseGuard(String what) {
    this.what = what;
  }

  void enter() {
    if (!tryEnter()) {
      throw new StoreClosedException(what + " is closed");
    }
  }

  /** Returns false if closed. Otherwise the caller must call {@link #exit} later. */
  boolean tryEnter() {
    if (state.incrementAndGet() > 0) {
      return true;
    }
    exit();
    return false;
  }

  void exit() {
    if (state.decrementAndGet() == CLOSED) {
      emptied.release();
    }
  }

  /**
   * Refuses new calls and waits for those inside. An interrupt is restored after the wait.
   *
   * @return false if it is already closed or being closed
   */
  boolean closeAndWait() {
    int inside = state.getAndUpdate(calls -> calls | CLOSED);
    if (inside > 0) {
      emptied.acquireUninterruptibly();
    }
    return inside >= 0;
  }
}
