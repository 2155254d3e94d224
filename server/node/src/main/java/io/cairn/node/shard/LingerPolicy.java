package io.cairn.node.shard;

import java.util.concurrent.TimeUnit;

/**
 * Decides how long a {@link ReplyLane} lets new proposals linger, so that they form larger records.
 * They linger while fewer are waiting than are in flight. A lone write therefore never waits, and a
 * slow disk always has a second group to fsync. Used only by the lane's thread.
 */
final class LingerPolicy {

  static final long MAX_BYTES = 256 << 10;
  static final long MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private int held;
  private long heldBytes;
  private long heldSinceNanos;
  private int underWay;

  /**
   * Only the proposals that were released in this era count as in flight. A stall begins a new era.
   */
  private long era = 1;

  void onHeld(int bytes, long arrivedNanos) {
    if (held++ == 0) {
      heldSinceNanos = arrivedNanos;
    }
    heldBytes += bytes;
  }

  /** Returns how much longer the proposals may wait for answers to others; 0 to release them. */
  long nanosToHold(long nowNanos) {
    if (held >= underWay || heldBytes >= MAX_BYTES) {
      return 0;
    }
    long left = heldSinceNanos + MAX_NANOS - nowNanos;
    if (left <= 0) {
      onStall();
    }
    return Math.max(0, left);
  }

  /** Returns the era of the released proposals, which is never 0. */
  long onReleased() {
    underWay += held;
    held = 0;
    heldBytes = 0;
    return era;
  }

  void onAnswered(long itsEra) {
    if (itsEra == era) {
      underWay--;
    }
  }

  /** Some answers will be late, so nothing waits for those that are under way now. */
  void onStall() {
    era++;
    underWay = 0;
  }
}
