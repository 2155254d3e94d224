package io.cairn.client.internal;

import io.cairn.api.StandingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Sheds load in the client, by applying the rule of {@link StandingQueue} to operations from their
 * start to their answer. A node can shed only what waits in its own queues. This class also covers
 * the client's queue, the network's buffers, and both event loops. Thread-safe.
 */
final class Backlog {
  /** The ticket of an operation that is not observed. */
  static final long UNOBSERVED = -1;

  static final long REFUSED = -2;

  /** While answers come within this time, callers share no lock. */
  private static final long BRIEF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The share of a call's time that it may spend queued once calls are failing. A long queue then
   * saves no call, and a brief stall of the node, as for a flush, would make all calls in it late.
   */
  private static final double FAILING_SHARE = 1.0 / 3;

  private static final int PER_STREAM = 64;

  private final StandingQueue rule = new StandingQueue(); // guarded by this
  private volatile boolean isSlow;

  static Backlog[] ofStream() {
    return Stream.generate(Backlog::new).limit(PER_STREAM).toArray(Backlog[]::new);
  }

  /**
   * Keeps shards apart, and reads from writes, so that one slow kind does not refuse the others.
   */
  static Backlog of(Backlog[] ofStream, int shard, boolean isWrite) {
    return ofStream[Math.floorMod(2 * shard + (isWrite ? 1 : 0), PER_STREAM)];
  }

  /**
   * Returns the operation's ticket, or {@link #REFUSED}.
   *
   * @param isFailing true if the node's {@link RetryBudget} is spent
   */
  long enter(long bytes, long leftNanos, long nowNanos, boolean isFailing) {
    if (!isSlow) {
      return UNOBSERVED;
    }
    synchronized (this) {
      double share = isFailing ? FAILING_SHARE : StandingQueue.USUAL_SHARE;
      return rule.refuses(bytes, leftNanos, nowNanos, share) ? REFUSED : rule.enter(bytes);
    }
  }

  /** The node has served the operation, even if its caller has given up meanwhile. */
  void onServed(long bytes, long ticket, long waitNanos, long nowNanos) {
    if (ticket != UNOBSERVED) {
      synchronized (this) {
        rule.onServed(bytes, ticket, waitNanos, nowNanos);
      }
    }
    if (isSlow != (waitNanos > BRIEF_NANOS)) {
      isSlow = waitNanos > BRIEF_NANOS;
    }
  }

  void onDropped(long bytes, long ticket) {
    if (ticket != UNOBSERVED) {
      synchronized (this) {
        rule.onDropped(bytes);
      }
    }
  }
}
