package io.cairn.client;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The locks that a client holds, or has just released. Thread-safe.
 *
 * <p>A waiter of release 01994544 is in no {@link LockQueue}, and asks up to 50 ms after a release.
 * It would never get a lock that others take back to back. So a client that does that leaves a gap
 * now and then, once the node has reported that somebody else has asked.
 */
final class Locks {
  static final long GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(60);

  /** A gap is due when the client has held the lock for this long since the last one. */
  private static final long STREAK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private record Streak(long heldNanos, long releasedNanos) {}

  // Guarded by this
  private final Map<ByteString, Lock> held = new HashMap<>();
  private final Map<ByteString, Streak> streaks = new LinkedHashMap<>(); // the oldest comes first

  synchronized void onTaken(Lock lock) {
    held.put(ByteString.copyFrom(lock.key()), lock);
  }

  synchronized boolean isHeldByThisThread(byte[] key) {
    Lock lock = held.get(ByteString.copyFrom(key));
    return lock != null && lock.isTakenByThisThread() && lock.isHeld();
  }

  /**
   * @param heldNanos the time for which the client has held the lock since the last gap; 0 if
   *     nobody else has asked
   */
  synchronized void onReleased(Lock lock, long heldNanos, long nowNanos) {
    ByteString key = ByteString.copyFrom(lock.key());
    held.remove(key, lock);
    forgetOld(nowNanos);
    streaks.remove(key);
    streaks.put(key, new Streak(heldNanos, nowNanos));
  }

  /** Returns for how long the client has held the lock since it last left a gap. */
  synchronized long streakNanos(byte[] key, long nowNanos) {
    forgetOld(nowNanos);
    Streak streak = streaks.get(ByteString.copyFrom(key));
    return streak == null ? 0 : streak.heldNanos;
  }

  static boolean isGapDue(long streakNanos) {
    return streakNanos >= STREAK_NANOS;
  }

  private void forgetOld(long nowNanos) {
    Iterator<Streak> oldest = streaks.values().iterator();
    while (oldest.hasNext() && nowNanos - oldest.next().releasedNanos > GAP_NANOS) {
      oldest.remove();
    }
  }
}
