package io.cairn.client;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The locks that a client holds. Thread-safe. */
final class Locks {
  private final Map<ByteString, Lock> held = new ConcurrentHashMap<>();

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
