package io.cairn.node.flow;

import java.util.Collection;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A stream that holds a part of a resource until its client reads, and can be evicted to free it.
 * Thread-safe.
 */
public interface Holder {
  /** A stream counts as idle once its client has taken nothing for this long. */
  long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long its client has taken nothing although there is more; 0 if it is reading. */
  long idleNanos(long nowNanos);

  /** Ends the stream, which soon frees what it holds. */
  void evict();

  /** Returns the holder that has to give way first; null if none is idle. */
  static <H extends Holder> @Nullable H idlestOrNull(Collection<H> holders, long nowNanos) {
    return idlestOrNull(holders, IDLE_NANOS, nowNanos);
  }

  /**
   * The same among those that have been idle for at least this long. Of equals, it is the first.
   */
  static <H extends Holder> @Nullable H idlestOrNull(
      Collection<H> holders, long leastNanos, long nowNanos) {
    H idlest = null;
    for (H holder : holders) {
      long nanos = holder.idleNanos(nowNanos);
      if (nanos >= leastNanos) {
        idlest = holder;
        leastNanos = nanos + 1;
      }
    }
    return idlest;
  }
}
