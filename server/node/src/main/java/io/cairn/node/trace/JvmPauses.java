package io.cairn.node.trace;

import java.util.concurrent.TimeUnit;

/**
 * Detects pauses of this process, from a timer that fires late. Unlike the garbage collector's
 * notifications, this also reveals a CPU quota, swapping and a frozen virtual machine.
 */
public final class JvmPauses {
  /** The timer's period, and the lateness from which it counts as a pause. */
  public static final long PERIOD_MILLIS = 25;

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS);

  private final Stalls pauses = new Stalls(Stage.JVM_PAUSE);

  /** 0 until the timer has run. */
  private volatile long dueNanos;

  /**
   * @param periods how long the timer will sleep at most
   */
  public void onTimer(long nowNanos, int periods) {
    if (isLate(dueNanos, nowNanos)) {
      pauses.add(dueNanos, nowNanos, 0, Breakdown.NO_PEER);
    }
    dueNanos = nowNanos + periods * PERIOD_NANOS;
  }

  void explain(Breakdown time, long arrivedNanos, long nowNanos) {
    long due = dueNanos;
    if (isLate(due, nowNanos)) { // after a pause, the call may be answered before the timer runs
      Stalls.Stall pause = new Stalls.Stall(due, nowNanos, 0, Breakdown.NO_PEER);
      time.claim(Stage.JVM_PAUSE, pause, arrivedNanos, nowNanos);
    }
    pauses.explain(time, arrivedNanos, nowNanos, 0);
  }

  private static boolean isLate(long dueNanos, long nowNanos) {
    return dueNanos != 0 && nowNanos - dueNanos >= PERIOD_NANOS;
  }
}
