package io.cairn.compare.client;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a fixed number of operations in flight, one in each loop (a lane). A lane starts its next
 * operation on the thread that answers the previous one, so no other thread adds delay.
 */
final class Lanes {
  /** A lane ends after this number of failures, because calls to a dead server fail fast. */
  private static final int MAX_FAILURES_OF_A_LANE = 100;

  private final int count;
  private final Call call;
  private final Dataset data;
  private final IntSupplier nextKey;
  private final Recorder latencies;
  private final CountDownLatch running;
  private final AtomicLong failures = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();

  /**
   * Creates the lanes without starting them.
   *
   * @param nextKey returns the index of the next operation's key, or a negative number at the end
   * @param latencies latencies of the successful operations, in nanoseconds
   */
  Lanes(int count, Call call, Dataset data, IntSupplier nextKey, Recorder latencies) {
    this.count = count;
    this.call = call;
    this.data = data;
    this.nextKey = nextKey;
    this.latencies = latencies;
    this.running = new CountDownLatch(count);
  }

  void start() {
    for (int i = 0; i < count; i++) {
      new Lane().next();
    }
  }

  /** Waits until no key is left and all operations are answered. */
  void awaitEnd() throws InterruptedException {
    running.await();
  }

  long failures() {
    return failures.get();
  }

  @Nullable Throwable firstFailureOrNull() {
    return firstFailure.get();
  }

  private final class Lane implements Answer {
    /**
     * The number of operations to start. The thread that raises it from 0 starts them all, so an
     * answer that comes before {@code start} returns does not cause recursion.
     */
    private final AtomicInteger due = new AtomicInteger();

    private long startedNanos;
    private int failed;

    void next() {
      if (due.getAndIncrement() > 0) {
        return;
      }
      do {
        int index = failed < MAX_FAILURES_OF_A_LANE ? nextKey.getAsInt() : -1;
        if (index < 0) {
          running.countDown();
          return;
        }
        startedNanos = System.nanoTime();
        try {
          call.start(data.key(index), data.value(index), this);
        } catch (RuntimeException refused) {
          failed(refused);
        }
      } while (due.decrementAndGet() > 0);
    }

    @Override
    public void succeeded() {
      latencies.recordValue(System.nanoTime() - startedNanos);
      next();
    }

    @Override
    public void failed(Throwable cause) {
      failed++;
      failures.incrementAndGet();
      firstFailure.compareAndSet(null, cause);
      next();
    }
  }
}
