package io.cairn.client;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the answer to a blocking call. Waking an idle processor takes longer than a get from a
 * nearby node, so a thread that makes one call after the other polls briefly before it sleeps.
 *
 * <p>Polling costs processor time, and pays only in that case. So a thread sleeps at once if it has
 * paused since its last call, if other threads wait too, or if recent answers came too late.
 * Thread-safe.
 */
final class AnswerPolling {
  /** The one instance, because the processors belong to the process and not to a client. */
  static final AnswerPolling OF_PROCESS = new AnswerPolling(System::nanoTime, Thread::yield);

  /** For a slower answer, the wake-up is too small a part of the call. */
  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  /** Calls that are further apart than this are not a loop. */
  private static final long PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  private static final int MOST_SKIPPED_CALLS = 255;

  private final LongSupplier nanoTime;
  private final Runnable yieldProcessor;
  private final AtomicInteger waitingThreads = new AtomicInteger();

  // Used only by the thread that has raised waitingThreads from 0
  private long endedNanos;
  private int callsToSkip;

  /** The calls that were skipped after the last poll. It doubles while polls fail. */
  private int backoffCalls;

  AnswerPolling(LongSupplier nanoTime, Runnable yieldProcessor) {
    this.nanoTime = nanoTime;
    this.yieldProcessor = yieldProcessor;
    endedNanos = nanoTime.getAsLong() - PAUSE_NANOS;
  }

  /** Does what {@link Future#get()} does. */
  <T extends @Nullable Object> T get(Future<T> answer)
      throws InterruptedException, ExecutionException {
    if (answer.isDone() || Thread.currentThread().isVirtual()) {
      return answer.get();
    }
    boolean isAlone = waitingThreads.getAndIncrement() == 0;
    try {
      if (isAlone) {
        maybePoll(answer);
      }
      return answer.get();
    } finally {
      if (isAlone) {
        endedNanos = nanoTime.getAsLong();
      }
      waitingThreads.decrementAndGet();
    }
  }

  private void maybePoll(Future<?> answer) {
    long beganNanos = nanoTime.getAsLong();
    if (beganNanos - endedNanos >= PAUSE_NANOS) {
      return;
    }
    if (callsToSkip > 0) {
      callsToSkip--;
      return;
    }
    boolean pays = true;
    while (pays && !answer.isDone()) {
      yieldProcessor.run(); // the network thread may need this processor
      pays = nanoTime.getAsLong() - beganNanos < POLL_NANOS && waitingThreads.get() == 1;
    }
    callsToSkip = pays ? 0 : backoffCalls;
    backoffCalls = pays ? 0 : Math.min(MOST_SKIPPED_CALLS, 2 * backoffCalls + 1);
  }
}
