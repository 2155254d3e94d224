package io.cairn.compare.client;

import java.util.concurrent.atomic.AtomicLong;

/** Threads that compete for one lock, and release it as soon as they have it. */
public final class Contention {
  public static final String KEY = "locks/java";

  /** Each thread has a client of its own, and further threads share these. */
  public static final int MAX_CLIENTS = 30;

  private final AtomicLong lastToken = new AtomicLong();

  /**
   * A thread has the lock. Returns false if its fencing token shows that it has overtaken another
   * holder, or was overtaken.
   */
  public boolean onAcquired(long token) {
    return lastToken.getAndSet(token) < token;
  }
}
