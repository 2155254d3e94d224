package io.cairn.replication.core.log;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Divides a budget among the shards of a node, as shards come and go. One half is divided equally,
 * and the other half in proportion to recent work, so one busy shard among many idle ones gets
 * about half. Thread-safe.
 */
public final class ShardQuotas {
  /** Work counts for about this many ticks. */
  private static final int MEMORY_TICKS = 128;

  private final AtomicInteger members = new AtomicInteger();
  private final AtomicLong totalWeight = new AtomicLong();
  private volatile int expected;

  /**
   * Assumes at least this number of members, so that the first ones to join leave enough for the
   * rest.
   */
  public void expect(int count) {
    expected = count;
  }

  public int count() {
    return Math.max(1, Math.max(expected, members.get()));
  }

  public Share join() {
    members.incrementAndGet();
    return new Share();
  }

  /** The share of one shard. */
  public final class Share {
    private long weight;
    private boolean hasLeft;

    private Share() {}

    /** Notes the work since the last tick, in a unit that all members use. */
    public synchronized void onTick(long work) {
      long change = Math.max(0, work) * MEMORY_TICKS - weight / MEMORY_TICKS;
      if (change != 0 && !hasLeft) {
        weight += change;
        totalWeight.addAndGet(change);
      }
    }

    public synchronized long of(long amount) {
      int count = count();
      double byWork = (weight + 1.0) / (totalWeight.get() + count);
      return (long) (amount * (1.0 / count + byWork) / 2);
    }

    public synchronized void leave() {
      if (!hasLeft) {
        hasLeft = true;
        totalWeight.addAndGet(-weight);
        weight = 0;
        members.decrementAndGet();
      }
    }
  }
}
