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
 * <p>Released locks are remembered so that older clients do not starve. A client of Cairn 0.2 does
 * not join the {@link LockQueue}. It polls, and may notice a free lock up to 50 ms late, so it
 * would never get a lock that this client releases and takes again at once.
 *
 * <p>Once the node has reported that somebody else wants a lock, this client therefore adds up how
 * long it holds the lock without a break: its <i>streak</i>. After a streak of 200 ms, it leaves
 * the lock free for a <i>gap</i> of 60 ms before it takes the lock again.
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
   * Forgets a released lock, but remembers its streak in case the client takes it again at once.
   *
   * @param heldNanos the time for which the client has held the lock since the last gap; 0 if
   *     nobody else has tried to take the lock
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
