package io.cairn.node.flow;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Counts the bytes or slots that one kind of work holds. That work has a guaranteed reserve and a
 * maximum. Between the two, it gets whatever other work leaves free. Thread-safe.
 */
public final class Account {
  private final long reserved;
  private final long most;
  private final LongSupplier left;
  private final AtomicLong used = new AtomicLong();

  Account(long reserved, long most, LongSupplier left) {
    this.reserved = Math.min(reserved, most);
    this.most = most;
    this.left = left;
  }

  /** Returns an account whose limit does not depend on other work. */
  public static Account fixed(long limit) {
    return new Account(limit, limit, () -> limit);
  }

  /** The counter itself, for work that cannot be refused. It must stop when {@link #isFull}. */
  public AtomicLong used() {
    return used;
  }

  long reserved() {
    return reserved;
  }

  /** The limit on a node that does nothing else. */
  public long most() {
    return most;
  }

  /** Returns how much this work may hold now, including what it holds already. */
  public long limit() {
    return limit(0);
  }

  /** Like {@link #limit()}, if the maximum were so much higher. */
  long limit(long raise) {
    return Math.max(reserved, Math.min(most + raise, left.getAsLong()));
  }

  public boolean isFull() {
    return used.get() >= limit();
  }

  /** Returns false, and takes nothing, if the amount does not fit. */
  public boolean tryTake(long amount) {
    return tryTake(amount, 0);
  }

  /** Within the reserve, no other counter is read. */
  boolean tryTake(long amount, long raise) {
    while (true) {
      long before = used.get();
      if (before + amount > reserved && before + amount > limit(raise)) {
        return false;
      }
      if (used.compareAndSet(before, before + amount)) {
        return true;
      }
    }
  }

  public void giveBack(long amount) {
    used.addAndGet(-amount);
  }
}
