package io.cairn.node.flow;

import io.cairn.api.FailureStatus;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of open scans: each needs one of a few slots ({@link Place}). If all are taken,
 * a new scan takes over the slot of a scan whose client has not read for a second. Otherwise, scans
 * that a program forgot to close would block all others. Thread-safe.
 */
public final class OpenScans {
  private final Account slots;
  private final LongSupplier nanoTime;
  private final Set<Place> taken = ConcurrentHashMap.newKeySet();

  /**
   * @param admission may end idle scans that hold too much of its memory
   */
  public OpenScans(int limit, Admission admission, LongSupplier nanoTime) {
    slots = Account.fixed(limit);
    this.nanoTime = nanoTime;
    admission.watch(taken);
  }

  public long count() {
    return slots.used().get();
  }

  public FailureStatus tooMany() {
    return Limit.MAX_SCANS.refusal(
        slots.most()
            + " scans are being read, as many as limits.max-scans allows: try again later.");
  }

  /** Takes a slot for a new scan. Returns null if all are taken by scans that are being read. */
  public @Nullable Place takeOrNull() {
    while (!slots.tryTake(1)) {
      Place idlest = Holder.idlestOrNull(taken, nanoTime.getAsLong());
      if (idlest == null) {
        return null;
      }
      idlest.evict();
    }
    Place place = new Place();
    taken.add(place);
    return place;
  }

  /** Ends the scans that have not been read for this long. */
  public void endIdle(long maxIdleNanos) {
    for (Place place : taken) {
      if (place.idleNanos(nanoTime.getAsLong()) >= maxIdleNanos) {
        place.evict();
      }
    }
  }

  /** The slot of one scan. It tracks how long the scan's client has not read. */
  public final class Place implements Admission.Results {
    private volatile Runnable onLost = () -> {};
    private volatile LongSupplier heldBytes = () -> 0;
    private volatile boolean idle;
    private volatile long idleSinceNanos;

    /**
     * Sets the action to run if another scan takes over this slot. It runs once, on that scan's
     * thread.
     */
    public void onLost(Runnable action) {
      onLost = action;
    }

    /** Names the memory that ending this scan would free. */
    public void holds(Share share) {
      heldBytes = share::bytes;
    }

    public boolean isLost() {
      return !taken.contains(this);
    }

    /** Called when the scan's client has stopped reading for now. */
    public void onIdle() {
      if (!idle) {
        idleSinceNanos = nanoTime.getAsLong();
        idle = true;
      }
    }

    public void onRead() {
      idle = false;
    }

    @Override
    public long heldBytes() {
      return heldBytes.getAsLong();
    }

    @Override
    public void evict() {
      if (giveBack()) {
        onLost.run();
      }
    }

    @Override
    public long idleNanos(long nowNanos) {
      return idle ? nowNanos - idleSinceNanos : 0;
    }

    /** Releases this scan's slot. Returns false if it was already released. */
    public boolean giveBack() {
      boolean wasHeld = taken.remove(this);
      slots.giveBack(wasHeld ? 1 : 0);
      return wasHeld;
    }
  }
}
