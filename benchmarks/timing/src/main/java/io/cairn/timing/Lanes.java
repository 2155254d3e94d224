package io.cairn.timing;

import io.cairn.rig.load.Answer;
import io.cairn.rig.load.Operations;
import io.cairn.rig.load.Timeline;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The closed loop: keeps a fixed number of operations in flight, one in each lane. A lane starts
 * its next operation on the thread that answers the previous one, so no other thread adds delay.
 * Runs once.
 */
public final class Lanes {
  /** A lane ends after this many failures in a row, because calls to a dead server fail fast. */
  private static final int MAX_FAILURES_IN_A_ROW = 100;

  private final int count;
  private final LongPredicate isWanted;
  private final Operations operations;
  private final CountDownLatch running;
  private final AtomicLong nextNumber = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private volatile @Nullable Timeline timeline;
  private volatile boolean stopped;
  private boolean stopsAtFailure;

  /**
   * Creates the lanes without starting them.
   *
   * @param isWanted gets the number of each operation before its start, on any thread, and must not
   *     block. False ends the lane.
   */
  public Lanes(int count, LongPredicate isWanted, Operations operations) {
    this.count = count;
    this.isWanted = isWanted;
    this.operations = operations;
    this.running = new CountDownLatch(count);
  }

  /**
   * Runs so many operations, and waits for the last. Allocates nothing for an operation, so JMH can
   * count bytes around it.
   *
   * @throws IllegalStateException if one fails; no more are started then
   */
  public static void run(int count, long total, Operations operations) throws InterruptedException {
    Lanes lanes = new Lanes(count, number -> number < total, operations);
    lanes.stopsAtFailure = true;
    lanes.start().awaitEnd();
    if (lanes.failures() > 0) {
      throw new IllegalStateException("an operation failed", lanes.firstFailureOrNull());
    }
  }

  /** Like {@link #runWhile}, for this time. */
  public static Timeline runFor(int count, Duration time, Operations operations)
      throws InterruptedException {
    long endNanos = System.nanoTime() + time.toNanos();
    return runWhile(count, number -> System.nanoTime() - endNanos < 0, operations);
  }

  /**
   * Starts operations while they are wanted, and measures until the last has ended. Failures are
   * counted.
   */
  public static Timeline runWhile(int count, LongPredicate isWanted, Operations operations)
      throws InterruptedException {
    Lanes lanes = new Lanes(count, isWanted, operations);
    Timeline timeline = lanes.measure();
    try {
      lanes.start().awaitEnd();
    } finally {
      lanes.stop();
    }
    timeline.end(System.nanoTime());
    return timeline;
  }

  /** Returns a timeline that gets all outcomes from now on. The caller sets its end. */
  public Timeline measure() {
    Timeline fresh = new Timeline(System.nanoTime());
    timeline = fresh;
    return fresh;
  }

  /** Returns when each lane waits for an answer or has ended. */
  public Lanes start() {
    for (int i = 0; i < count; i++) {
      new Lane().next();
    }
    return this;
  }

  /** Starts no more operations. May be called from any thread. */
  public void stop() {
    stopped = true;
  }

  /** Waits until no operation is left and all are answered. */
  public void awaitEnd() throws InterruptedException {
    running.await();
  }

  /** Like {@link #awaitEnd()}, but returns false after this time. */
  public boolean awaitEnd(Duration limit) throws InterruptedException {
    return running.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Returns the number of failures since the start, measured or not. */
  public long failures() {
    return failures.get();
  }

  public @Nullable Throwable firstFailureOrNull() {
    return firstFailure.get();
  }

  private final class Lane implements Answer {
    /**
     * The number of operations to start. The thread that raises it from 0 starts them all, so an
     * answer that comes before {@code start} returns does not cause recursion.
     */
    private final AtomicInteger due = new AtomicInteger();

    private long startedNanos;
    private int failedInARow;

    void next() {
      if (due.getAndIncrement() > 0) {
        return;
      }
      do {
        long number = nextNumber.getAndIncrement();
        if (stopped || failedInARow == MAX_FAILURES_IN_A_ROW || !isWanted.test(number)) {
          running.countDown();
          return;
        }
        startedNanos = System.nanoTime();
        try {
          operations.start(number, this);
        } catch (RuntimeException refused) {
          failed(refused);
        }
      } while (due.decrementAndGet() > 0);
    }

    @Override
    public void succeeded() {
      failedInARow = 0;
      Timeline measured = timeline;
      if (measured != null) {
        long now = System.nanoTime();
        measured.onAnswer(now, now - startedNanos);
      }
      next();
    }

    @Override
    public void failed(Throwable cause) {
      failedInARow++;
      failures.incrementAndGet();
      firstFailure.compareAndSet(null, cause);
      Timeline measured = timeline;
      if (measured != null) {
        measured.onFailure(System.nanoTime(), cause);
      }
      if (stopsAtFailure) {
        stop();
      }
      next();
    }
  }
}
