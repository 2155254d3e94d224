package io.cairn.node;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The parts of a node that are open. They are closed once, the newest first. */
final class OpenParts {
  private static final Logger LOG = LoggerFactory.getLogger(OpenParts.class);
  private static final long CHECK_MILLIS = 200;

  private final long drainTimeoutMillis;
  private final Deque<Runnable> toClose = new ArrayDeque<>();
  private final AtomicBoolean closing = new AtomicBoolean();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** End of the drain timeout, as {@code System.nanoTime()}. */
  private volatile long drainEndNanos;

  OpenParts(long drainTimeoutMillis) {
    this.drainTimeoutMillis = drainTimeoutMillis;
  }

  /** Registers the action that closes a part that has just been opened. */
  void add(Runnable close) {
    toClose.push(close);
  }

  /**
   * Closes all parts, once, on a thread of its own: an interrupt would cut short the waits for
   * other threads, and a store could be closed while in use. The caller waits for it even when
   * interrupted.
   *
   * @param before runs first
   * @param after runs last, even if something failed
   * @param givesUp ends the caller's wait; gets the milliseconds since the end of the drain timeout
   */
  void close(Runnable before, Runnable after, LongPredicate givesUp) {
    if (closing.compareAndSet(false, true)) {
      drainEndNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(drainTimeoutMillis);
      Thread thread =
          new Thread(
              () -> {
                try {
                  before.run();
                  closeAll();
                } finally {
                  after.run();
                  closed.countDown();
                }
              },
              "cairn-close");
      thread.setDaemon(false);
      thread.start();
    }
    while (!Uninterruptibles.awaitUninterruptibly(closed, CHECK_MILLIS, TimeUnit.MILLISECONDS)
        && !givesUp.test(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - drainEndNanos))) {}
  }

  private void closeAll() {
    while (!toClose.isEmpty()) {
      Runnable close = toClose.pop();
      try {
        close.run();
      } catch (RuntimeException | Error failed) {
        LOG.warn("A part of the node could not be closed in order", failed);
      }
    }
  }

  /** The time that is left to finish work in an orderly way, once the node is closing. */
  long drainMillisLeft() {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(drainEndNanos - System.nanoTime()));
  }
}
