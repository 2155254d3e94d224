package io.cairn.replication.core.replica;

import org.jspecify.annotations.Nullable;

/**
 * The clock by which the keys of a shard expire. Only the leader uses it to decide on expiry. It
 * runs like the leader's monotonic clock, so setting a wall clock changes nothing.
 *
 * <p>Each Append carries the time to the followers, and a new leader continues from the last time
 * it received. That time lags by at most one tick plus the message delay. So after a failover keys
 * live a little longer, and never shorter. A process that has received no time since its start uses
 * the newest {@link Mark} in the log, plus the wall time that has passed since that mark. Each
 * epoch begins with a mark, because the time may have gone back a little. The {@linkplain
 * ExpirySweep sweep} adds others.
 *
 * <p>Only the thread that calls {@link Replica#step} sets it. Any thread may read it.
 */
public final class ShardClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * A reading of this clock that is recorded in the log.
   *
   * @param millis the time on this clock
   * @param wallMillis milliseconds since 1970 on the leader's wall clock
   */
  public record Mark(long millis, long wallMillis) {
    /** Used when no time has been recorded: no key has ever expired. */
    public static final Mark NONE = new Mark(0, 0);
  }

  /** The same moment on this clock and on the monotonic clock of this process. */
  private record Moment(long millis, long nanos) {}

  private volatile @Nullable Moment known;
  private volatile long tickMillis;
  private Mark mark;

  /** The time that a leader has sent since the last tick; 0 for none. */
  private long heardMillis;

  ShardClock(Mark mark) {
    this.mark = mark;
  }

  /**
   * Returns the time at a moment of the monotonic clock of this process, in milliseconds; 0 until
   * the replica knows the cluster's metadata.
   */
  public long at(long nanos) {
    Moment moment = known;
    return moment == null ? 0 : moment.millis + (nanos - moment.nanos) / NANOS_PER_MILLI;
  }

  /**
   * Returns how long a key has left, in milliseconds: at least 1, even if its expiry time has
   * passed.
   *
   * @param expiryMillis when it expires on this clock; 0 for never, which gives 0
   * @param nanos now, on the monotonic clock of this process
   */
  public long timeLeft(long expiryMillis, long nanos) {
    return expiryMillis == 0 ? 0 : Math.max(1, expiryMillis - at(nanos));
  }

  /** Returns the time at the last tick. The leader uses it to decide whether a key has expired. */
  long atTick() {
    return tickMillis;
  }

  /** The log has a newer mark. */
  void onMark(Mark newer) {
    mark = newer;
  }

  /** Notes the time that the leader has sent. The delay of the message does no harm. */
  void onHeard(long millis) {
    heardMillis = millis;
  }

  void onTick(long nanos) {
    takeHeard(nanos);
    tickMillis = at(nanos);
  }

  private void takeHeard(long nanos) {
    if (heardMillis != 0) {
      known = new Moment(heardMillis, nanos);
      heardMillis = 0;
    }
  }

  /**
   * Starts the clock in a new process. Until a leader sends its time, the clock continues from the
   * newest {@link Mark} in the log.
   *
   * @param wallMillis now, in milliseconds since 1970
   * @param nanos now, on the monotonic clock
   */
  void begin(long wallMillis, long nanos) {
    boolean none = mark.equals(Mark.NONE);
    long passed = Math.max(0, wallMillis - mark.wallMillis);
    set(none ? wallMillis : mark.millis + passed, nanos);
  }

  /**
   * Called when this replica becomes the leader. The time never falls below that of the last {@link
   * Mark}, because the {@link ExpirySweep} no longer looks for deadlines up to that mark.
   *
   * @param nanos now, on the monotonic clock
   */
  void lead(long nanos) {
    takeHeard(nanos);
    set(Math.max(at(nanos), mark.millis), nanos);
  }

  private void set(long millis, long nanos) {
    known = new Moment(millis, nanos);
    tickMillis = millis;
  }
}
