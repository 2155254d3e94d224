package io.cairn.node.kv.commit;

import static io.cairn.node.kv.commit.WaitingPut.FRESH_NANOS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The waiters of one lock in arrival order, in the memory of the node that leads the lock's key.
 * The queue only chooses which put runs next. That put's condition decides who holds the lock, so
 * no fault here can give the lock to two clients.
 *
 * <p>Each waiter has a <i>place</i>, which its <i>ticket</i> names, and sends one {@link
 * WaitingPut} after the other. A put that does not get the lock is <i>dismissed</i> within a
 * second: it is answered with the ticket, and the place is kept for the next put. So dead waiters
 * all drop out together, however many there are. A ticket is a time of arrival, from which a new
 * leader restores the order.
 *
 * <p>A release wakes only the first waiter. If the lock changes hands quickly, that waiter's put
 * runs right behind the delete, and shares its fsync. Otherwise the put is dismissed, and the
 * waiter proves that it is alive by sending the next.
 *
 * <p>Not thread-safe, and without a clock. The caller runs the {@link #takeRuns runs} that an input
 * has caused.
 */
final class LockQueue {
  /** How long a place is kept between two puts. */
  static final long KEEP_NANOS = MILLISECONDS.toNanos(1000);

  /** The shortest hold of a put that waits for the holder's key to expire. */
  private static final long EXPIRY_POLL_NANOS = MILLISECONDS.toNanos(40);

  /** Larger tickets are ignored unless this queue gave them, so that counting cannot overflow. */
  private static final long MAX_TICKET = 1L << 62;

  /** A put that is to be run. */
  record Run(WaitingPut put, boolean mayWrite) {}

  private static final class Place {
    /** Null between two puts. */
    @Nullable WaitingPut put;

    /**
     * The hash of the last put's value, by which the waiter can leave. The value itself may be
     * large, and no memory budget covers it between two puts. After a collision, the other waiter
     * returns with its ticket.
     */
    int valueHash;

    long keptUntilNanos;

    /**
     * True once the waiter was woken for its turn. If a client that does not queue was faster, the
     * waiter's put is kept fresh from then on, so that it runs right behind the next release.
     */
    boolean wasWoken;
  }

  private final TreeMap<Long, Place> places = new TreeMap<>();
  private List<Run> runs = new ArrayList<>();

  /** The one place that all anonymous puts share. Nobody waits for it while it is vacant. */
  private long sharedTicket;

  private long lastTicket;

  /** The put that is trying to take the lock. */
  private @Nullable WaitingPut taking;

  /** True if no put has found the lock held since the last sign of a release. */
  private boolean mayBeFree = true;

  private boolean isContended;

  /** Until this time the lock counts as changing hands quickly. */
  private long quickUntilNanos;

  LockQueue(long nowNanos) {
    quickUntilNanos = nowNanos;
  }

  /**
   * @param wallMicros the time of day, from which a new ticket is made
   */
  void onPut(WaitingPut put, long wallMicros) {
    put.ticket = ticketOf(put, wallMicros);
    Place place = places.computeIfAbsent(put.ticket, _ -> new Place());
    if (put.isAnonymous && place.put != null) {
      dismiss(put);
      return;
    }
    maybeDismiss(place.put);
    place.put = put;
    place.valueHash = put.valueHash;
    if (taking == null && place.equals(firstOrNull())) {
      take(put);
    } else if (put.isRetry) {
      dismiss(put); // its client may be the holder, for whom all others wait
    } else {
      put.hasWaited = isContended = true;
    }
  }

  private long ticketOf(WaitingPut put, long wallMicros) {
    if (put.isAnonymous && places.containsKey(sharedTicket)) {
      return sharedTicket;
    }
    if (put.claimedTicket > 0 && put.claimedTicket <= Math.max(lastTicket, MAX_TICKET)) {
      lastTicket = Math.max(lastTicket, put.claimedTicket);
      return put.claimedTicket;
    }
    lastTicket = Math.max(lastTicket + 1, wallMicros);
    sharedTicket = put.isAnonymous ? lastTicket : sharedTicket;
    return lastTicket;
  }

  /** A conditional delete of the key has been proposed. */
  void onReleasing(long nowNanos) {
    Place first = firstOrNull();
    WaitingPut put = heldOrNull(first);
    if (taking == null && first != null && put != null && mayTake(first, put, nowNanos)) {
      take(put);
    }
  }

  /** The key has been deleted. */
  void onReleased(long nowNanos) {
    mayBeFree = true;
    maybeHandOver(nowNanos);
  }

  /** A delete has not found this value in the key. A waiter with that value has given up. */
  void onLeft(ByteString value, long nowNanos) {
    for (Iterator<Place> all = places.values().iterator(); all.hasNext(); ) {
      Place place = all.next();
      if (place.valueHash == value.hashCode()) {
        all.remove();
        maybeDismiss(place.put);
      }
    }
    maybeHandOver(nowNanos);
  }

  /** A put has taken the lock. */
  void onTaken(WaitingPut put, long nowNanos) {
    remove(put);
    mayBeFree = false;
    if (isQuick(nowNanos)) {
      // In a long queue, the puts are no longer fresh at their turn. Ask for a new one in time.
      WaitingPut soon = heldOrNull(places.values().stream().skip(2).findFirst().orElse(null));
      if (soon != null && nowNanos - soon.arrivedNanos > soon.freshNanos / 8 * 7) {
        dismiss(soon);
      }
    }
    quickUntilNanos = nowNanos + FRESH_NANOS;
  }

  /** A put has failed, or found that the key is not a lock. The next tick goes on. */
  void onFailed(WaitingPut put) {
    mayBeFree |= put.equals(taking);
    remove(put);
  }

  private void remove(WaitingPut put) {
    taking = put.equals(taking) ? null : taking;
    Place place = places.get(put.ticket);
    if (place != null && put.equals(place.put)) {
      places.remove(put.ticket);
    }
  }

  /**
   * A put has written nothing. Returns true if it is held again, and false if it must be answered.
   *
   * @param expiresInNanos the time that the holder's key has left; 0 if it never expires
   */
  boolean onRefused(WaitingPut put, long expiresInNanos, long nowNanos) {
    boolean wasTaking = put.equals(taking);
    taking = wasTaking ? null : taking;
    put.isRunning = false;
    put.hasWaited = isContended = true;
    Place place = places.get(put.ticket);
    boolean isCurrent = place != null && put.equals(place.put);
    // The refusal of a retry is logged under its write id, so it could never succeed later.
    boolean isHeld = isCurrent && wasTaking && !put.isRetry && put.dueNanos - nowNanos > 0;
    if (isHeld && expiresInNanos > 0) {
      long holdNanos = Math.max(expiresInNanos, EXPIRY_POLL_NANOS);
      put.dueNanos = nowNanos + Math.min(put.dueNanos - nowNanos, holdNanos);
    } else if (!isHeld && place != null && isCurrent) {
      long keptNanos = put.isAnonymous ? KEEP_NANOS : put.giveUpNanos - nowNanos;
      place.put = null;
      place.keptUntilNanos = nowNanos + Math.min(KEEP_NANOS, keptNanos);
      if (keptNanos <= 0) {
        places.remove(put.ticket);
      }
    }
    // Otherwise the next tick goes on. A dismissal is answered on its caller's stack, so each must
    // not cause the next.
    if (wasTaking) {
      maybeHandOver(nowNanos);
    }
    return isHeld;
  }

  void onTick(long nowNanos) {
    places.values().removeIf(place -> place.put == null && nowNanos - place.keptUntilNanos >= 0);
    Boolean isAtLeader = null;
    for (Place place : places.values()) {
      WaitingPut put = heldOrNull(place);
      if (put != null) {
        isAtLeader = isAtLeader == null ? put.isAtLeader() : isAtLeader;
        boolean isAging = place.wasWoken && nowNanos - put.arrivedNanos > put.freshNanos / 2;
        if (!isAtLeader || isAging || put.isGone() || nowNanos - put.dueNanos >= 0) {
          dismiss(put);
        }
      }
    }
    maybeHandOver(nowNanos);
  }

  private void maybeHandOver(long nowNanos) {
    Place first = mayBeFree && taking == null ? firstOrNull() : null;
    WaitingPut put = heldOrNull(first);
    if (first == null || put == null) {
      return;
    }
    if (mayTake(first, put, nowNanos)) {
      take(put);
    } else {
      first.wasWoken = true;
      dismiss(put);
    }
  }

  private boolean mayTake(Place first, WaitingPut put, long nowNanos) {
    boolean isFresh = nowNanos - put.arrivedNanos < put.freshNanos;
    return put.isAnonymous || (isFresh && (first.wasWoken || isQuick(nowNanos)));
  }

  private boolean isQuick(long nowNanos) {
    return quickUntilNanos - nowNanos > 0;
  }

  private @Nullable Place firstOrNull() {
    Place shared = places.get(sharedTicket);
    for (Place place : places.values()) {
      if (place.put == null ? !place.equals(shared) : !place.put.isGone()) {
        return place;
      }
    }
    return null;
  }

  private static @Nullable WaitingPut heldOrNull(@Nullable Place place) {
    WaitingPut put = place == null ? null : place.put;
    return put == null || put.isRunning ? null : put;
  }

  private void take(WaitingPut put) {
    taking = put;
    mayBeFree = false;
    put.isRunning = true;
    runs.add(new Run(put, true));
  }

  private void maybeDismiss(@Nullable WaitingPut put) {
    if (put != null && !put.isRunning) {
      dismiss(put);
    }
  }

  /** An anonymous put was only promised a delay, so its own condition must decide. */
  private void dismiss(WaitingPut put) {
    put.isRunning = true;
    runs.add(new Run(put, put.isAnonymous));
  }

  /** Returns the puts to run, and forgets them. */
  List<Run> takeRuns() {
    if (runs.isEmpty()) {
      return List.of();
    }
    List<Run> taken = runs;
    runs = new ArrayList<>();
    return taken;
  }

  int waiters() {
    return places.size();
  }

  /** True if the queue can be dropped. A busy lock keeps it between two waiters. */
  boolean isIdle(long nowNanos) {
    return places.isEmpty() && taking == null && !(isContended && isQuick(nowNanos));
  }

  /** True once a put has had to wait. */
  boolean isContended() {
    return isContended;
  }
}
