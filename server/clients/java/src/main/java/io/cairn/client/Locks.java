package io.cairn.client;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** The locks that a client holds or waits for. Thread-safe. */
final class Locks {
  /** So many waiters may each have a gRPC call, which the node holds for up to a second. */
  static final int FEW_WAITERS = 32;

  private final AtomicInteger waiters = new AtomicInteger();
  private final Map<ByteString, Lock> held = new ConcurrentHashMap<>();

  void onWaitBegun() {
    waiters.incrementAndGet();
  }

  void onWaitEnded() {
    waiters.decrementAndGet();
  }

  boolean hasManyWaiters() {
    return waiters.get() > FEW_WAITERS;
  }

  void onTaken(Lock lock) {
    held.put(ByteString.copyFrom(lock.key()), lock);
  }

  void onEnded(Lock lock) {
    held.remove(ByteString.copyFrom(lock.key()), lock);
  }

  boolean isHeldByThisThread(byte[] key) {
    Lock lock = held.get(ByteString.copyFrom(key));
    return lock != null && lock.isTakenByThisThread() && lock.isHeld();
  }
}
