package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.Lock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Threads that compete for one lock while faults occur. No two may hold it at a time, each holder's
 * token must be larger than those before, and the lock must be free again after the faults.
 */
final class LockUsers {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final Duration PATIENCE = Duration.ofSeconds(20);
  private static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final byte[] key;
  private final ClientThreads threads;
  private final List<String> violations = new ArrayList<>(); // guarded by this
  private @Nullable Lock last; // guarded by this

  LockUsers(Clients clients, String name) {
    key = name.getBytes(UTF_8);
    threads = new ClientThreads("lock-user", clients, client -> () -> hold(client));
  }

  private void hold(CairnClient client) {
    try (Lock lock = client.tryLock(key, TTL, TTL)) {
      if (lock != null) {
        check(lock);
        LockSupport.parkNanos(HOLD_NANOS);
      }
    }
  }

  private synchronized void check(Lock lock) {
    if (!lock.isHeld()) {
      return; // the answer came after the TTL, so another client may have held the lock since
    }
    Lock before = last;
    if (before != null) {
      if (before.isHeld()) {
        violations.add("two hold the lock, with tokens " + before.token() + ", " + lock.token());
      }
      if (lock.token() <= before.token()) {
        violations.add("the token after " + before.token() + " is " + lock.token());
      }
    }
    last = lock;
  }

  /** Ends the threads. Returns the violations, including a lock that is not free afterwards. */
  List<String> check(CairnClient client) throws InterruptedException {
    stop();
    try (Lock lock = client.tryLock(key, TTL, PATIENCE)) {
      if (lock == null) {
        violations.add("nobody holds the lock, but it is not free after " + PATIENCE);
      } else {
        check(lock);
      }
    }
    synchronized (this) {
      return List.copyOf(violations);
    }
  }

  void stop() throws InterruptedException {
    threads.stop();
  }
}
