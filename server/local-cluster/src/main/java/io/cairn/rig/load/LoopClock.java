package io.cairn.rig.load;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The time source of a {@link PacedLoop}, which also parks and wakes the single sending thread. */
public interface LoopClock {

  /** As {@link System#nanoTime}. May be called from any thread. */
  long nanoTime();

  /**
   * Waits until that time or until {@link #wake}, or returns early for no reason. Sending thread
   * only.
   */
  void parkUntil(long nanos);

  /**
   * Wakes the sending thread. If it is not waiting, its next wait returns at once. May be called
   * from any thread.
   */
  void wake();

  /** Returns the real clock, for one loop. */
  static LoopClock real() {
    Semaphore wakes = new Semaphore(0);
    return new LoopClock() {
      @Override
      public long nanoTime() {
        return System.nanoTime();
      }

      @Override
      public void parkUntil(long nanos) {
        try {
          var _ = wakes.tryAcquire(nanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }

      @Override
      public void wake() {
        wakes.release();
      }
    };
  }
}
