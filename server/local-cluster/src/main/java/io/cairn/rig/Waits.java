package io.cairn.rig;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Waits for other processes. An interrupt ends each wait with an {@link IllegalStateException}. */
public final class Waits {
  private Waits() {}

  /** Polls the condition. Returns false if it does not hold within the limit. */
  public static boolean until(Duration limit, long pollMillis, BooleanSupplier condition) {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
      pauseMillis(pollMillis);
    }
    return true;
  }

  public static void pauseMillis(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
