package io.cairn.node.flow;

import io.cairn.storage.KeyValueStore;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/**
 * Applies backpressure to the writers of a store whose compactions fall behind, by delaying the
 * acknowledgements of their writes. The rate falls smoothly as the {@link KeyValueStore#backlog}
 * grows, and so it settles where compactions keep up. The writes themselves are not delayed, so no
 * read, split or new leader waits for them.
 *
 * <p>It is a token bucket in front of a queue of <i>items</i>, the acknowledgements. Items leave in
 * their order, and after a limited time whatever the rate. That bounds the queue. Used by the
 * thread that runs the replica.
 */
public final class Throttle<T> {
  /** The backlog from which writers are slowed down, and their rate then. */
  public static final int FIRST_BACKLOG = 8;

  private static final double FIRST_BYTES_PER_SECOND = 128 << 20;

  /**
   * The rate halves with so many more files. One long compaction swings the backlog by about 20,
   * which must not be felt as a stop.
   */
  private static final double HALVING_FILES = 12;

  /** Unused rate is saved for this long. It must outlast the time between two ticks. */
  private static final double SAVED_SECONDS = 0.1;

  /** The longest time between two items, however large the first one was. */
  private static final double LONGEST_GAP_SECONDS = 0.25;

  private record Held<T>(T item, long bytes, long sinceNanos) {}

  private final long longestNanos;
  private final Consumer<T> out;
  private final Runnable onDelayed;
  private final ArrayDeque<Held<T>> held = new ArrayDeque<>();

  /** 0 for no limit. */
  private double bytesPerSecond;

  /** The number of items that were added since the last release. */
  private int added;

  /** The tokens in the bucket, in seconds at the current rate. Negative after a large item. */
  private double savedSeconds;

  private long savedAtNanos;

  /**
   * @param longestNanos the longest time for which an item is held
   * @param out gets the items that may leave
   * @param onDelayed runs once for each item that could not leave at once
   */
  public Throttle(long longestNanos, Consumer<T> out, Runnable onDelayed) {
    this.onDelayed = onDelayed;
    this.longestNanos = longestNanos;
    this.out = out;
  }

  /** Returns 0 for no limit. */
  static double bytesPerSecond(int backlog) {
    return backlog < FIRST_BACKLOG
        ? 0
        : FIRST_BYTES_PER_SECOND * Math.pow(0.5, (backlog - FIRST_BACKLOG) / HALVING_FILES);
  }

  /** True if nothing is throttled or queued, so that the caller may skip {@link #add}. */
  public boolean isOpen() {
    return bytesPerSecond == 0 && held.isEmpty();
  }

  public void add(T item, long bytes, long nowNanos) {
    held.add(new Held<>(item, bytes, nowNanos));
    added++;
  }

  /** Lets the items leave that are due. Call it after adding items, and with each tick. */
  public void release(int backlog, long nowNanos) {
    releaseAt(bytesPerSecond(backlog), nowNanos);
  }

  /** Like {@link #release}, at a rate in the unit of the items' sizes; 0 for no limit. */
  public void releaseAt(double perSecond, long nowNanos) {
    boolean wasLimited = bytesPerSecond > 0;
    bytesPerSecond = perSecond;
    if (bytesPerSecond == 0) {
      releaseAll();
      return;
    }
    double passedSeconds = wasLimited ? (nowNanos - savedAtNanos) / 1e9 : SAVED_SECONDS;
    savedSeconds = Math.min(SAVED_SECONDS, savedSeconds + passedSeconds);
    savedAtNanos = nowNanos;
    for (Held<T> first = held.peek();
        first != null && (savedSeconds > 0 || nowNanos - first.sinceNanos >= longestNanos);
        first = held.peek()) {
      held.remove();
      savedSeconds = Math.max(-LONGEST_GAP_SECONDS, savedSeconds - first.bytes / bytesPerSecond);
      out.accept(first.item);
    }
    for (int i = Math.min(added, held.size()); i > 0; i--) {
      onDelayed.run();
    }
    added = 0;
  }

  public void releaseAll() {
    added = 0;
    for (Held<T> first = held.poll(); first != null; first = held.poll()) {
      out.accept(first.item);
    }
  }
}
