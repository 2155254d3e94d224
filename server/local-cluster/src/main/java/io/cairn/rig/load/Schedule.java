package io.cairn.rig.load;

import java.util.concurrent.TimeUnit;

/** Computes when the operations of a run are due. Immutable. */
public sealed interface Schedule {

  /**
   * Returns when an operation is due. Its latency is measured from that time.
   *
   * @param index the operation's number, from 0
   * @param startNanos the start of the run
   * @param nowNanos the current time, at which the in-flight limit allows one more operation
   */
  long dueNanos(long index, long startNanos, long nowNanos);

  /** Returns how many operations are due in the first {@code nanos} of the run, sent or not. */
  long dueWithin(long nanos);

  /** Closed loop: an operation is due as soon as an earlier one has its answer. */
  record Closed() implements Schedule {
    @Override
    public long dueNanos(long index, long startNanos, long nowNanos) {
      return nowNanos;
    }

    @Override
    public long dueWithin(long nanos) {
      return 0;
    }
  }

  /**
   * Open loop: operations are due at a constant rate, however fast the answers come. If the node is
   * slow and too many operations are in flight, the next one is sent late. Its latency still counts
   * from when it was due, because a real user would have waited since then. Counting from the time
   * of sending would hide that wait just when the node is slow. That error is the "coordinated
   * omission" that Gil Tene described, and wrk2 corrects it in the same way.
   *
   * @param perSecond from 1 to a billion
   */
  record Open(long perSecond) implements Schedule {

    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    @Override
    public long dueNanos(long index, long startNanos, long nowNanos) {
      // Whole seconds are computed separately, so that nothing overflows and no error adds up.
      return startNanos + index / perSecond * SECOND + index % perSecond * SECOND / perSecond;
    }

    @Override
    public long dueWithin(long nanos) {
      // Operation i is due at floor(i * SECOND / perSecond): this many are due before nanos.
      long rest = nanos % SECOND;
      return nanos / SECOND * perSecond + Math.ceilDiv(rest * perSecond, SECOND);
    }
  }

  /**
   * A few operations are due at each tick. Ticks that were missed are left out, so no flood follows
   * a stall.
   */
  record Ticks(int perTick, long tickNanos) implements Schedule {
    @Override
    public long dueNanos(long index, long startNanos, long nowNanos) {
      return index % perTick == 0
          ? nowNanos + tickNanos - (nowNanos - startNanos) % tickNanos
          : nowNanos;
    }

    @Override
    public long dueWithin(long nanos) {
      return 0;
    }
  }
}
