package io.cairn.rig.load;

import java.util.BitSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the acknowledged writes of a load that writes each key once. It numbers the keys, and may
 * outlive many loops and clients. Thread-safe.
 */
public final class ConfirmedKeys {
  private final AtomicInteger next = new AtomicInteger();

  // Guarded by this
  private final BitSet confirmed = new BitSet();
  private long lastConfirmedNanos = System.nanoTime();
  private long longestGapNanos;
  private int failed;

  /**
   * Returns operations that each write the next key.
   *
   * @param put starts the write of the key with this number
   */
  public Operations puts(IntFunction<CompletionStage<?>> put) {
    return (numberInLoop, answer) -> {
      int number = next.getAndIncrement();
      CompletionStage<?> write;
      try {
        write = put.apply(number);
      } catch (RuntimeException refused) {
        write = CompletableFuture.failedFuture(refused);
      }
      answer.from(write.whenComplete((result, failure) -> onEnd(number, failure)));
    };
  }

  private synchronized void onEnd(int number, @Nullable Throwable failure) {
    if (failure != null) {
      failed++;

      return;
    }
    long now = System.nanoTime();
    if (!confirmed.isEmpty()) {
      longestGapNanos = Math.max(longestGapNanos, now - lastConfirmedNanos);
    }
    lastConfirmedNanos = now;
    confirmed.set(number);
  }

  public synchronized int count() {
    return confirmed.cardinality();
  }

  /**
   * Returns a copy of the confirmed numbers. Clear those that a store has, and the lost ones
   * remain.
   */
  public synchronized BitSet numbers() {
    return (BitSet) confirmed.clone();
  }

  public synchronized int failed() {
    return failed;
  }

  /** Returns the longest time between two confirmations since {@link #forgetGaps}. */
  public synchronized long longestGapNanos() {
    return longestGapNanos;
  }

  public synchronized void forgetGaps() {
    longestGapNanos = 0;
  }
}
