package io.cairn.node.kv.read;

import io.cairn.api.FailureStatus;
import io.cairn.node.metrics.Limit;
import io.cairn.node.request.Admission;
import io.cairn.node.request.IdleHolders;
import io.cairn.node.request.Share;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of open scans: each needs one of a few slots ({@link Place}). If all are taken,
 * a new scan takes over the slot of a scan whose client has not read for a second. Otherwise, scans
 * that a program forgot to close would block all others. Any thread.
 */
final class OpenScans {
  private final int limit;
  private final LongSupplier nanoTime;
  private final Semaphore free;
  private final Set<Place> taken = ConcurrentHashMap.newKeySet();

  OpenScans(int limit, LongSupplier nanoTime) {
    this.limit = limit;
    this.nanoTime = nanoTime;
    free = new Semaphore(limit);
  }

  int count() {
    return limit - free.availablePermits();
  }

  FailureStatus tooMany() {
    return Limit.MAX_SCANS.refusal(
        limit + " scans are being read, as many as limits.max-scans allows: try again later.");
  }

  /** Takes a slot for a new scan. Returns null if all are taken by scans that are being read. */
  @Nullable Place takeOrNull() {
    while (!free.tryAcquire()) {
      Place idle = longestIdleOrNull();
      if (idle == null) {
        return null;
      }
      if (idle.leave()) {
        idle.onLost.run();
        break;
      }
    }
    Place place = new Place();
    taken.add(place);
    return place;
  }

  /** Ends the scans that have not been read for this long. */
  void endIdle(long maxIdleNanos) {
    for (Place place : taken) {
      if (place.idleNanos(nanoTime.getAsLong()) >= maxIdleNanos) {
        place.evict();
      }
    }
  }

  /** Lets the node end idle scans that hold too much of its memory. */
  void yieldTo(Admission admission) {
    admission.idleHolders().watch(taken);
  }

  private @Nullable Place longestIdleOrNull() {
    long nowNanos = nanoTime.getAsLong();
    return taken.stream()
        .filter(place -> place.idleNanos(nowNanos) >= IdleHolders.IDLE_NANOS)
        .max(Comparator.comparingLong(place -> place.idleNanos(nowNanos)))
        .orElse(null);
  }

  /** The place of one scan. */
  final class Place implements IdleHolders.Holder {
    private final AtomicBoolean held = new AtomicBoolean(true);
    private volatile Runnable onLost = () -> {};
    private volatile LongSupplier heldBytes = () -> 0;
    private volatile boolean idle;
    private volatile long idleSinceNanos;

    /**
     * Sets the action to run if another scan takes over this slot. It runs once, on that scan's
     * thread.
     */
    void onLost(Runnable action) {
      onLost = action;
    }

    /** Names the memory that ending this scan would free. */
    void holds(Share share) {
      heldBytes = share::bytes;
    }

    boolean isLost() {
      return !held.get();
    }

    /** Called when the scan's client has stopped reading for now. */
    void onIdle() {
      if (!idle) {
        idleSinceNanos = nanoTime.getAsLong();
        idle = true;
      }
    }

    void onRead() {
      idle = false;
    }

    @Override
    public long heldBytes() {
      return heldBytes.getAsLong();
    }

    @Override
    public void evict() {
      giveBack();
      onLost.run();
    }

    @Override
    public long idleNanos(long nowNanos) {
      return idle ? nowNanos - idleSinceNanos : 0;
    }

    /** Releases this scan's slot. Returns false if it was already released. */
    private boolean leave() {
      return held.compareAndSet(true, false) && taken.remove(this);
    }

    void giveBack() {
      if (leave()) {
        free.release();
      }
    }
  }
}
