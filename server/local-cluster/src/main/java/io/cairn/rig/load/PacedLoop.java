package io.cairn.rig.load;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A load generator that sends operations from one thread, at the times that a {@link Schedule}
 * sets. Their answers arrive on other threads. The number of operations in flight is limited, and
 * an operation beyond the limit waits. An instance runs once.
 */
public final class PacedLoop {
  /** Sends the operations, on the loop's thread. */
  public interface Sender {
    /** Starts an operation without blocking. Calls {@code onEnd} once, after it has ended. */
    void send(long number, long dueNanos, Runnable onEnd);

    /** False if the next operation must wait until another one has ended. */
    default boolean isReady() {
      return true;
    }
  }

  /** Longer than any run, and short enough for differences of times. */
  private static final long FOREVER_NANOS = Long.MAX_VALUE / 2;

  private final Schedule schedule;
  private final int maxInFlight;
  private final LoopClock clock;
  private final AtomicInteger underWay = new AtomicInteger();
  private final CountDownLatch finished = new CountDownLatch(1);

  /** True while the sending thread waits for an answer. Otherwise answers need not wake it. */
  private final AtomicBoolean waiting = new AtomicBoolean();

  private volatile boolean stopped;

  public PacedLoop(Schedule schedule, int maxInFlight, LoopClock clock) {
    this.schedule = schedule;
    this.maxInFlight = maxInFlight;
    this.clock = clock;
  }

  /**
   * Sends from a new thread until the loop is stopped.
   *
   * @return the result, which is complete after {@link #finish}. A latency counts from the time at
   *     which its operation was due.
   */
  public Timeline start(String threadName, Operations operations) {
    long startNanos = clock.nanoTime();
    Timeline timeline = new Timeline(startNanos);
    Sender sender =
        (number, dueNanos, onEnd) -> {
          Answer answer = new TimedAnswer(clock, timeline, dueNanos, onEnd);
          try {
            operations.start(number, answer);
          } catch (RuntimeException refused) {
            answer.failed(refused);
          }
        };
    Thread thread =
        new Thread(
            () -> {
              try {
                send(startNanos, startNanos + FOREVER_NANOS, sender);
                awaitAnswers();
                timeline.end(clock.nanoTime());
              } finally {
                finished.countDown();
              }
            },
            threadName);
    thread.setDaemon(true);
    thread.start();
    return timeline;
  }

  private record TimedAnswer(LoopClock clock, Timeline timeline, long dueNanos, Runnable onEnd)
      implements Answer {
    @Override
    public void succeeded() {
      long now = clock.nanoTime();
      timeline.onAnswer(now, now - dueNanos);
      onEnd.run();
    }

    @Override
    public void failed(Throwable cause) {
      timeline.onFailure(clock.nanoTime(), cause);
      onEnd.run();
    }
  }

  /** Stops the thread of {@link #start}, and waits for all answers. */
  public void finish() throws InterruptedException {
    stop();
    finished.await();
  }

  /** Sends from this thread until the end or {@link #stop}. Returns how many were sent. */
  public long send(long startNanos, long endNanos, Sender sender) {
    Runnable onEnd = this::makeRoom;
    long sent = 0;
    while (awaitRoom(sender, endNanos)) {
      long due = schedule.dueNanos(sent, startNanos, clock.nanoTime());
      if (due - endNanos >= 0 || !awaitTime(due)) {
        break;
      }
      underWay.incrementAndGet();
      sender.send(sent++, due, onEnd);
    }
    awaitTime(endNanos);
    return sent;
  }

  /** Waits until the next operation may be sent; false if the run ends first. */
  private boolean awaitRoom(Sender sender, long endNanos) {
    while (!stopped && endNanos - clock.nanoTime() > 0) {
      if (hasRoom(sender)) {
        return true;
      }
      waiting.set(true);
      if (!hasRoom(sender)) { // an answer may have come before the flag was set
        clock.parkUntil(endNanos);
      }
      waiting.set(false);
    }
    return false;
  }

  private boolean hasRoom(Sender sender) {
    return underWay.get() < maxInFlight && sender.isReady();
  }

  /** Waits until this time; false if the run is stopped first. */
  private boolean awaitTime(long nanos) {
    while (!stopped && nanos - clock.nanoTime() > 0) {
      clock.parkUntil(nanos);
    }
    return !stopped;
  }

  private void makeRoom() {
    underWay.decrementAndGet();
    if (waiting.get() && waiting.compareAndSet(true, false)) {
      clock.wake();
    }
  }

  /** Waits until all operations have ended. For the thread that called {@link #send}. */
  public void awaitAnswers() {
    while (underWay.get() > 0) {
      waiting.set(true);
      if (underWay.get() > 0) {
        clock.parkUntil(clock.nanoTime() + FOREVER_NANOS);
      }
      waiting.set(false);
    }
  }

  /** Ends the sending early. May be called from any thread. */
  public void stop() {
    stopped = true;
    clock.wake();
  }

  public boolean isStopped() {
    return stopped;
  }
}
