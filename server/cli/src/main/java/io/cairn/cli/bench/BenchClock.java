package io.cairn.cli.bench;

import java.util.concurrent.locks.LockSupport;

/** The time source of a benchmark, which also parks and wakes the single sending thread. */
interface BenchClock {

  /** As {@link System#nanoTime}. Any thread. */
  long nanoTime();

  /**
   * Waits until that time or until {@link #wake}, or returns early for no reason. Sending thread
   * only.
   */
  void parkUntil(long nanos);

  /** Wakes the sending thread. If it is not waiting, its next wait returns at once. Any thread. */
  void wake();

  /** Returns the real clock, for the calling thread. */
  static BenchClock ofThisThread() {
    Thread sender = Thread.currentThread();
    return new BenchClock() {
      @Override
      public long nanoTime() {
        return System.nanoTime();
      }

      @Override
      public void parkUntil(long nanos) {
        LockSupport.parkNanos(this, nanos - System.nanoTime());
      }

      @Override
      public void wake() {
        LockSupport.unpark(sender);
      }
    };
  }
}
