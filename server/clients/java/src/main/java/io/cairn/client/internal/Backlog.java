package io.cairn.client.internal;

import io.cairn.api.StandingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Sheds load in the client: it refuses new operations on a pipelined stream while even the fastest
 * answers take so long that more operations would only miss their deadlines. {@link StandingQueue}
 * has that rule, and this class applies it to the whole time from an operation's start to its
 * answer. A node can shed only what waits in its own queues. This class also covers the client's
 * queue, the network's buffers, and both event loops.
 *
 * <p>An operation calls {@link #enter}, and gets a <i>ticket</i>: a number from which the rule
 * later tells how much work was served while the operation waited. It hands the ticket back to
 * {@link #onServed} or {@link #onDropped}. Thread-safe.
 */
final class Backlog {
  /**
   * The ticket of an operation that the rule does not track, because answers were fast when it
   * started.
   */
  static final long UNOBSERVED = -1;

  /** Returned instead of a ticket if the operation must not be sent. */
  static final long REFUSED = -2;

  /** While answers come within this time, new operations bypass the rule, and so take no lock. */
  private static final long BRIEF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The share of a call's time that it may spend queued once calls are failing from overload,
   * instead of the usual three quarters. A long queue then saves no call, and a brief stall of the
   * node, as for a flush, would make all calls in it late.
   */
  private static final double FAILING_SHARE = 1.0 / 3;

  /** The number of backlogs of one stream. With more than 32 shards, some share a backlog. */
  private static final int PER_STREAM = 64;

  private final StandingQueue rule = new StandingQueue(); // guarded by this

  /** True if the latest answer took longer than {@link #BRIEF_NANOS}. */
  private volatile boolean isSlow;

  /** Creates the backlogs for a new stream. */
  static Backlog[] ofStream() {
    return Stream.generate(Backlog::new).limit(PER_STREAM).toArray(Backlog[]::new);
  }

  /**
   * Picks an operation's backlog among those of its stream. Shards are kept apart, and reads from
   * writes, so that one slow kind does not get the others refused.
   */
  static Backlog of(Backlog[] ofStream, int shard, boolean isWrite) {
    return ofStream[Math.floorMod(2 * shard + (isWrite ? 1 : 0), PER_STREAM)];
  }

  /**
   * Admits an operation and returns its ticket, or returns {@link #REFUSED}.
   *
   * @param leftNanos the longest time that the operation may wait for its answer
   * @param isFailing true if several calls have lately failed for good because the node is
   *     overloaded, so that its {@link RetryBudget} is spent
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

  /** The operation was never sent, or the node has answered it with a failure. */
  void onDropped(long bytes, long ticket) {
    if (ticket != UNOBSERVED) {
      synchronized (this) {
        rule.onDropped(bytes);
      }
    }
  }
}
