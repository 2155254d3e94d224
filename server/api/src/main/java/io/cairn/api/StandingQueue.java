package io.cairn.api;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a node or a client sheds load. Without it, an overloaded queue would serve every
 * call just after its deadline. It observes one queue, and is not thread-safe. The queue's owner
 * asks {@link #refuses} for each new call, and reports the call with {@link #enter}, and later with
 * {@link #onServed} or {@link #onDropped}.
 *
 * <p>As in CoDel, the evidence of overload is the <i>shortest</i> wait of an interval: a burst or a
 * pause makes some calls wait long, but only a standing queue makes all of them wait. No call is
 * refused until that wait exceeds half of the time until the call's deadline. From then on, a call
 * enters only behind as much work as the queue has really just served in three quarters of that
 * time.
 *
 * <p>Refusals shorten the waits, and so remove their own evidence. The evidence is therefore
 * remembered for as long as calls keep being refused. Otherwise the queue would swing between empty
 * and far too long.
 *
 * <p>Both shares, the half and the three quarters, apply to the time that is left beyond the
 * latency without a queue, such as an fsync and a round trip, because refusing calls would not
 * shorten that latency.
 */
public class StandingQueue {
  /** The share of its time that a call may spend in a standing queue. */
  public static final double USUAL_SHARE = 0.75;

  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The work in the queue, and all work that was ever served, in the unit of the calls' sizes. */
  private long length;

  private long served;

  /** The shortest wait since the queue was empty; {@link Long#MAX_VALUE} until a call is served. */
  private long latencyNanos = Long.MAX_VALUE;

  /** The start of the current interval, and the shortest wait within it. */
  private long intervalStartNanos;

  private long intervalShortestNanos;

  /** The shortest wait since the previous interval began; 0 during the first interval. */
  private long standingNanos;

  /** The wait of the call that was served last, and the work that was served during that wait. */
  private long lastWaitNanos;

  private long lastServed;

  /**
   * The standing wait that has caused refusals, and the work per nanosecond that was served then.
   */
  private long rememberedNanos;

  private double rememberedRate;
  private long refusedAtNanos;

  /**
   * True if a call that arrives now is to be refused.
   *
   * @param leftNanos the time until its deadline
   */
  public boolean refuses(long size, long leftNanos, long nowNanos) {
    return refuses(size, leftNanos, nowNanos, USUAL_SHARE);
  }

  /** The same, but with another share than {@link #USUAL_SHARE}. */
  public boolean refuses(long size, long leftNanos, long nowNanos, double share) {
    long fixedNanos = Math.min(latencyNanos, leftNanos / 2);
    long spareNanos = leftNanos - fixedNanos;
    long thresholdNanos = Math.max(0, fixedNanos + spareNanos / 2);
    boolean isStanding = standingNanos > thresholdNanos;
    long recentStandingNanos =
        nowNanos - refusedAtNanos < 2 * rememberedNanos ? rememberedNanos : 0;
    if (!isStanding && recentStandingNanos <= thresholdNanos) {
      return false;
    }
    double rate = (double) lastServed / Math.max(1, lastWaitNanos);
    rate = isStanding ? rate : Math.max(rate, rememberedRate);
    if (length == 0 || length + size <= (fixedNanos + share * spareNanos) * rate) {
      return false;
    }
    if (isStanding) {
      rememberedNanos = Math.max(recentStandingNanos, Math.min(standingNanos, leftNanos));
      rememberedRate = rate;
    }
    refusedAtNanos = nowNanos;
    return true;
  }

  /** Adds a call. Returns its ticket for {@link #onServed}. */
  public long enter(long size) {
    length += size;
    return served;
  }

  /** Removes a call whose turn has come, after it has waited this long. */
  public void onServed(long size, long ticket, long waitNanos, long nowNanos) {
    served += size;
    lastWaitNanos = waitNanos;
    lastServed = served - ticket;
    if (latencyNanos == Long.MAX_VALUE) {
      beginInterval(nowNanos);
    } else if (nowNanos - intervalStartNanos >= INTERVAL_NANOS) {
      standingNanos = intervalShortestNanos;
      beginInterval(nowNanos);
    }
    latencyNanos = Math.min(latencyNanos, waitNanos);
    intervalShortestNanos = Math.min(intervalShortestNanos, waitNanos);
    standingNanos = Math.min(standingNanos, waitNanos);
    onDropped(size);
  }

  private void beginInterval(long nowNanos) {
    intervalStartNanos = nowNanos;
    intervalShortestNanos = Long.MAX_VALUE;
  }

  /** Removes a call that was not served. An empty queue no longer stands. */
  public void onDropped(long size) {
    length -= size;
    if (length == 0) {
      latencyNanos = Long.MAX_VALUE;
      standingNanos = 0;
    }
  }
}
