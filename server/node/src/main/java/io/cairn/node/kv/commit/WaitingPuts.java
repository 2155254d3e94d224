package io.cairn.node.kv.commit;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Puts that wait for the deletion of their key, at most one for each key. This lets a waiter get a
 * lock from a client that asks again as soon as it has released it. Waiting only delays a put, so
 * nothing here decides what is written. Thread-safe.
 */
final class WaitingPuts {
  private static final long MAX_WAIT_MILLIS = 1000;

  private final ScheduledExecutorService timer;
  private final Map<ByteString, Runnable> waiting = new ConcurrentHashMap<>();

  /**
   * The hashes of keys that a put has found taken. One may displace another, whose waiter asks
   * again.
   */
  private final AtomicIntegerArray wanted = new AtomicIntegerArray(4096);

  WaitingPuts(ScheduledExecutorService timer) {
    this.timer = timer;
  }

  /** Runs the put once: after the deletion or the wait, or now if another put is waiting. */
  void hold(ByteString key, long millis, Runnable put) {
    if (waiting.putIfAbsent(key, put) != null) {
      put.run();
      return;
    }
    Runnable giveUp =
        () -> {
          if (waiting.remove(key, put)) {
            put.run();
          }
        };
    var _ = timer.schedule(giveUp, Math.min(millis, MAX_WAIT_MILLIS), TimeUnit.MILLISECONDS);
  }

  void onFoundTaken(ByteString key) {
    wanted.set(slotOf(key), key.hashCode());
  }

  /** Returns true if a put has found the key taken since the last call. */
  boolean pollWanted(ByteString key) {
    return wanted.compareAndSet(slotOf(key), key.hashCode(), 0);
  }

  private int slotOf(ByteString key) {
    return Math.floorMod(key.hashCode(), wanted.length());
  }

  /** Must be called before the deletion is answered. */
  void onDeleted(ByteString key) {
    Runnable put = waiting.isEmpty() ? null : waiting.remove(key);
    if (put != null) {
      put.run();
    }
  }
}
