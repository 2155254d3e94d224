package io.cairn.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps {@value #IN_FLIGHT} puts under way, and counts them for each second, because a mean over
 * ten seconds hides a stop. A failed put is counted, and the load continues. Runs once.
 */
final class SteadyPuts {
  static final int IN_FLIGHT = 256;

  /**
   * One second of the load. The last one may be shorter.
   *
   * @param longestStopNanos the longest time without a confirmation that ended in this second
   */
  record Second(int number, long nanos, long confirmed, long failed, long longestStopNanos) {
    long perSecond() {
      return Math.round(confirmed * 1e9 / nanos);
    }
  }

  private final LongFunction<CompletableFuture<?>> put;
  private final long puts;
  private final AtomicLong next = new AtomicLong();
  private final CountDownLatch running = new CountDownLatch(IN_FLIGHT);

  // Guarded by this

  private long confirmed;
  private long failed;
  private long longestStopNanos;
  private long confirmedAtNanos;
  private @Nullable Throwable firstFailure;

  /**
   * @param put starts the put with this number
   */
  SteadyPuts(long puts, LongFunction<CompletableFuture<?>> put) {
    this.puts = puts;
    this.put = put;
  }

  /** Runs until all puts have ended, but starts none after so many seconds. */
  List<Second> run(int mostSeconds, Consumer<Second> onSecond) throws InterruptedException {
    long began = System.nanoTime();
    synchronized (this) {
      confirmedAtNanos = began;
    }
    for (int i = 0; i < IN_FLIGHT; i++) {
      startNext();
    }
    List<Second> seconds = new ArrayList<>();
    long from = began;
    for (boolean ended = false; !ended; ) {
      int number = seconds.size() + 1;
      if (number >= mostSeconds + 1L) {
        next.set(puts);
      }
      long due = began + TimeUnit.SECONDS.toNanos(number);
      ended = running.await(due - System.nanoTime(), TimeUnit.NANOSECONDS);
      long now = System.nanoTime();
      seconds.add(endSecond(number, Math.max(1, now - from)));
      onSecond.accept(seconds.get(number - 1));
      from = now;
    }
    return seconds;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void startNext() {
    long number;
    while ((number = next.getAndIncrement()) < puts) {
      CompletableFuture<?> call = put.apply(number);
      if (!call.isDone()) {
        call.whenComplete(
            (answer, failure) -> {
              count(failure);
              startNext();
            });
        return;
      }
      call.whenComplete((answer, failure) -> count(failure));
    }
    running.countDown();
  }

  private synchronized void count(@Nullable Throwable failure) {
    if (failure == null) {
      long now = System.nanoTime();
      longestStopNanos = Math.max(longestStopNanos, now - confirmedAtNanos);
      confirmedAtNanos = now;
      confirmed++;
    } else {
      firstFailure = firstFailure == null ? failure : firstFailure;
      failed++;
    }
  }

  private synchronized Second endSecond(int number, long nanos) {
    Second second = new Second(number, nanos, confirmed, failed, longestStopNanos);
    confirmed = 0;
    failed = 0;
    longestStopNanos = 0;
    return second;
  }

  synchronized @Nullable Throwable firstFailureOrNull() {
    return firstFailure;
  }
}
