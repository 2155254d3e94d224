package io.cairn.node.request;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Takes the memory for requests back from streams that nobody reads, but only when other calls were
 * refused for want of it. Otherwise one stalled client could have all others refused for ever. Used
 * by one thread.
 */
public final class IdleHolders {
  /** A stream counts as idle once its client has taken nothing for so long. */
  public static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Idle streams of one kind may keep one part in this many. */
  private static final int KEPT_PARTS = 4;

  /** A stream that holds bytes of the {@link Admission}. Any thread. */
  public interface Holder {
    /** How long its client has taken nothing although there is more; 0 if it is reading. */
    long idleNanos(long nowNanos);

    long heldBytes();

    /** Ends the stream, which frees its bytes soon. */
    void evict();
  }

  private final Admission admission;
  private final Collection<? extends Holder> open;
  private long seenShortages;

  /**
   * @param open a live view of the streams
   */
  public IdleHolders(Admission admission, Collection<? extends Holder> open) {
    this.admission = admission;
    this.open = open;
  }

  /** Evicts the streams that have been idle the longest, if a call has lacked memory meanwhile. */
  public void onTick(long nowNanos) {
    long shortages = admission.shortages();
    if (shortages == seenShortages) {
      return;
    }
    seenShortages = shortages;
    List<Map.Entry<Holder, Long>> newestFirst =
        open.stream()
            .map(holder -> Map.<Holder, Long>entry(holder, holder.idleNanos(nowNanos)))
            .filter(idle -> idle.getValue() >= IDLE_NANOS)
            .sorted(Comparator.comparingLong(Map.Entry::getValue))
            .toList();
    long leftBytes = admission.limitBytes() / KEPT_PARTS;
    for (Map.Entry<Holder, Long> idle : newestFirst) {
      long bytes = idle.getKey().heldBytes();
      if (bytes <= leftBytes) {
        leftBytes -= bytes;
      } else {
        idle.getKey().evict();
      }
    }
  }
}
