package io.cairn.node.thread;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Limits the rate at which one thread reads or sends bytes. */
public final class ByteRateLimiter {
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final long bytesPerSecond;
  private final BooleanSupplier isOver;
  private long nextNanos = System.nanoTime();

  /**
   * @param isOver ends a wait early
   */
  public ByteRateLimiter(long bytesPerSecond, BooleanSupplier isOver) {
    this.bytesPerSecond = bytesPerSecond;
    this.isOver = isOver;
  }

  /** Waits until the rate limit allows for the bytes of the previous call. */
  public void take(long bytes) {
    long now = System.nanoTime();
    while (nextNanos - now > 0 && !isOver.getAsBoolean()) {
      LockSupport.parkNanos(this, Math.min(CHECK_NANOS, nextNanos - now));
      now = System.nanoTime();
    }
    nextNanos = now + (long) (bytes * 1e9 / bytesPerSecond);
  }
}
