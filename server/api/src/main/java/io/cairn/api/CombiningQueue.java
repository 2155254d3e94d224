package io.cairn.api;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Queues items for a stream to which only one thread at a time may write. The thread that adds an
 * item also writes what others add meanwhile, so no thread waits or hands over work. Items that
 * arrive while a message is built go into the next one. First in, first out. A <i>turn</i> is one
 * run of the task that writes.
 */
public final class CombiningQueue<T> {
  private final Runnable turn;
  private final Queue<T> items = new ConcurrentLinkedQueue<>();

  /** Number of requested turns. The thread that raises it from 0 runs them. */
  private final AtomicInteger wanted = new AtomicInteger();

  /**
   * @param turn polls and writes as much as it can. Never runs on two threads at once, and sees the
   *     effects of the turn before. Its exceptions reach the caller that ran it.
   */
  public CombiningQueue(Runnable turn) {
    this.turn = turn;
  }

  /**
   * Adds an item but does not write it, so a {@link #drain} must follow. May be called from any
   * thread.
   */
  public void add(T item) {
    items.add(item);
  }

  /**
   * Runs a turn. If another thread is running turns, that thread runs one more instead. May be
   * called from any thread.
   */
  public void drain() {
    if (wanted.getAndIncrement() == 0) {
      takeTurns();
    }
  }

  /**
   * Runs a task that may add and drain many times, then one turn for all of it. If another thread
   * is running turns, that thread runs the turn.
   */
  public void gather(Runnable task) {
    boolean mine = wanted.getAndIncrement() == 0;
    try {
      task.run();
    } finally {
      if (mine) {
        takeTurns();
      } else {
        drain();
      }
    }
  }

  private void takeTurns() {
    int seen;
    do {
      seen = wanted.get();
      try {
        turn.run();
      } catch (RuntimeException | Error failed) {
        wanted.set(0); // the next drain continues
        throw failed;
      }
    } while (wanted.addAndGet(-seen) != 0);
  }

  /** Only within a turn. */
  public @Nullable T peekOrNull() {
    return items.peek();
  }

  /** Only within a turn. */
  public @Nullable T pollOrNull() {
    return items.poll();
  }

  /**
   * The items that were added but not polled yet. They may change meanwhile. May be called from any
   * thread.
   */
  public Iterable<T> waiting() {
    return items;
  }
}
