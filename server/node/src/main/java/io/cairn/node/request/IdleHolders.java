package io.cairn.node.request;

import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Keeps results that their clients do not read from displacing other calls. Such results count
 * beside the limit of the {@link Admission}, up to as much again if the heap has room. Beyond that
 * the streams that have been idle the longest are evicted.
 */
public final class IdleHolders {
  /** A stream can be evicted once its client has taken nothing for so long. */
  public static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** If the heap has no room beside the limit, unread results may keep one part in this many. */
  private static final int KEPT_PARTS = 4;

  /** A stream that holds bytes of the {@link Admission}. Any thread. */
  public interface Holder {
    /** How long its client has taken nothing although there is more; 0 if it is reading. */
    long idleNanos(long nowNanos);

    long heldBytes();

    /** Ends the stream, which frees its bytes soon. */
    void evict();
  }

  private record Idle(Holder holder, long nanos) {}

  private final Admission admission;
  private final List<Collection<? extends Holder>> kinds = new CopyOnWriteArrayList<>();

  IdleHolders(Admission admission) {
    this.admission = admission;
  }

  /**
   * @param open a live view of the streams of one kind
   */
  public void watch(Collection<? extends Holder> open) {
    kinds.add(open);
  }

  /** Counts the unread results, and evicts those that do not fit. Called by one thread. */
  public void onTick(long nowNanos) {
    List<Idle> newestFirst =
        kinds.stream()
            .flatMap(Collection::stream)
            .map(holder -> new Idle(holder, holder.idleNanos(nowNanos)))
            .filter(idle -> idle.nanos > 0)
            .sorted(Comparator.comparingLong(Idle::nanos))
            .toList();
    long allowedBytes = Math.max(admission.spareBytes(), admission.limitBytes() / KEPT_PARTS);
    long keptBytes = 0;
    long unreadBytes = 0;
    for (Idle idle : newestFirst) {
      long bytes = idle.holder.heldBytes();
      unreadBytes += bytes;
      if (idle.nanos < IDLE_NANOS || bytes == 0 || keptBytes + bytes <= allowedBytes) {
        keptBytes += bytes;
      } else {
        idle.holder.evict();
      }
    }
    admission.setUnreadBytes(unreadBytes);
  }
}
