package io.cairn.replication.core.replica;

import static io.cairn.replication.core.replica.Input.Received.UNTIMED;

import org.jspecify.annotations.Nullable;

/**
 * The clock by which the keys of a shard expire. Only the leader deletes keys by it, but every
 * replica hides {@linkplain ExpiryHorizon overdue} keys from reads. It runs like the leader's
 * monotonic clock, so setting a wall clock changes nothing.
 *
 * <p>Each of the leader's Append messages carries the time to the followers, and a new leader
 * continues from the last time it received. That time lags by the message's delay. So after a
 * failover keys live that much longer, and never shorter. The new shard of a split inherits the
 * running clock.
 *
 * <p>A replica that has just been opened can only guess: it takes the newest {@link Mark} in the
 * log, plus the wall time that has passed since. The mark's wall time and the present one are both
 * the median of the nodes' clocks, so a single wrong clock does not spoil the guess. No key expires
 * by a guess. If such a replica leads, it takes the time from a follower whose clock still runs.
 * The guess becomes the time only if no such follower joins before the epoch's first record is
 * applied.
 *
 * <p>Each epoch begins with a mark, because the failover may have set the time back a little. The
 * {@linkplain ExpirySweep sweep} adds others.
 *
 * <p>Only the thread that calls {@link Replica#step} sets it. Any thread may read it.
 */
public final class ShardClock {
  private static final long NANOS_PER_MILLI = 1_000_000;

  /**
   * A reading of this clock that is recorded in the log.
   *
   * @param millis the time on this clock
   * @param wallMillis milliseconds since 1970 on the cluster's wall clock
   */
  public record Mark(long millis, long wallMillis) {
    /** Used when no time has been recorded: no key has ever expired. */
    public static final Mark NONE = new Mark(0, 0);
  }

  /** A pair of simultaneous readings of this clock and of this process's monotonic clock. */
  private record Moment(long millis, long nanos) {}

  /** The reading from which {@link #at} extrapolates; null until the clock is started. */
  private volatile @Nullable Moment known;

  /** The time of the last tick on this clock, and on the monotonic clock. */
  private long tickMillis;

  private long tickNanos;

  /** The newest mark that was recovered from disk or received from a leader. */
  private Mark mark;

  private volatile boolean isGuess = true;

  /**
   * The time that another replica has sent since the last tick; 0 for none. The next tick sets this
   * clock to it.
   */
  private long heardMillis;

  /**
   * When {@link #heardMillis} arrived, on the monotonic clock. UNTIMED if that is unknown; it then
   * counts as arriving at the next tick.
   */
  private long heardNanos = UNTIMED;

  /**
   * The time of the newest input since the last tick that carried a time; UNTIMED if there was
   * none.
   */
  private long inputNanos = UNTIMED;

  ShardClock(Mark mark) {
    this.mark = mark;
  }

  /**
   * Returns the time at a moment of the monotonic clock of this process, in milliseconds; 0 until
   * the replica knows the cluster's metadata.
   */
  public long at(long nanos) {
    Moment moment = known;
    return moment == null
        ? 0
        : moment.millis + Math.floorDiv(nanos - moment.nanos, NANOS_PER_MILLI);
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

  /**
   * Returns a time that has certainly passed: that of the last tick, or of the last mark while the
   * clock is a guess. The leader uses it to decide whether a key has expired.
   */
  public long atTick() {
    return isGuess ? mark.millis : tickMillis;
  }

  /** Returns the time to send to another replica; 0 while it is a guess. */
  long toTell() {
    if (heardMillis != 0) {
      return heardMillis;
    }
    return isGuess ? 0 : newestMillis();
  }

  private long newestMillis() {
    return inputNanos == UNTIMED ? tickMillis : Math.max(tickMillis, at(inputNanos));
  }

  /**
   * Notes the time of the input that is being handled. If only ticks told the time, every failover
   * would set the clock back by up to two ticks.
   */
  void onInput(long nanos) {
    inputNanos = nanos;
  }

  /** True until a restarted replica has established the time. No key expires by a guess. */
  public boolean isGuess() {
    return isGuess;
  }

  /** The log has a newer mark. */
  void onMark(Mark newer) {
    mark = newer;
  }

  /** Notes the time that the leader has sent, unless it is 0. The message's delay does no harm. */
  void onHeard(long millis) {
    if (millis != 0) {
      heardMillis = millis;
      heardNanos = inputNanos;
    }
  }

  /**
   * Replaces a leader's guess by the time of a follower, unless that is 0. The clock may go back
   * for it, though not below the last mark. It never jumps ahead, because keys may already have got
   * their expiry times from the guess, and would expire early.
   */
  void onFollowerTime(long millis) {
    if (isGuess && millis != 0) {
      // The time may be newer than the last tick, so the next tick sets the clock again.
      heardMillis = Math.max(mark.millis, Math.min(millis, newestMillis()));
      heardNanos = inputNanos;
      set(heardMillis, tickNanos);
      isGuess = false;
    }
  }

  /** Makes a leader's guess the time, because no in-sync replica knows better. */
  void trustGuess() {
    isGuess = false;
  }

  void onTick(long nanos) {
    adoptHeardTime(nanos);
    inputNanos = UNTIMED;
    tickMillis = at(nanos);
    tickNanos = nanos;
  }

  private void adoptHeardTime(long nanos) {
    if (heardMillis != 0) {
      set(heardMillis, heardNanos == UNTIMED ? nanos : heardNanos);
      heardMillis = 0;
      isGuess = false;
    }
  }

  /** Returns a clock that runs like this one from now on, for another replica of this process. */
  ShardClock copy() {
    ShardClock copy = new ShardClock(mark);
    copy.continueFrom(this);
    return copy;
  }

  void continueFrom(ShardClock other) {
    known = other.known;
    tickMillis = other.tickMillis;
    tickNanos = other.tickNanos;
    isGuess = other.isGuess;
    heardMillis = other.heardMillis;
    heardNanos = other.heardNanos;
  }

  /**
   * Starts the clock with a guess, unless it was inherited.
   *
   * @param wallMillis now, in milliseconds since 1970
   * @param nanos now, on the monotonic clock
   */
  void begin(long wallMillis, long nanos) {
    if (known == null) {
      long passed = Math.max(0, wallMillis - mark.wallMillis);
      set(mark.equals(Mark.NONE) ? wallMillis : mark.millis + passed, nanos);
    }
  }

  /**
   * Guesses again with the current wall time, if the clock is still a guess and the new guess is
   * earlier. {@link #begin} may have used a wall time that was ahead, before enough other nodes had
   * reported their clocks to correct it.
   */
  void maybeGuessAgain(long wallMillis, long nanos) {
    long millis = mark.millis + Math.max(0, wallMillis - mark.wallMillis);
    if (isGuess && !mark.equals(Mark.NONE) && millis < at(nanos)) {
      set(millis, nanos);
    }
  }

  /**
   * Called when this replica becomes the leader. The time never falls below that of the last {@link
   * Mark}, because the {@link ExpirySweep} no longer looks for deadlines up to that mark.
   *
   * @param nanos now, on the monotonic clock
   * @param isAlone true if no other replica is in sync
   */
  void lead(long nanos, boolean isAlone) {
    onTick(nanos);
    if (tickMillis < mark.millis) {
      set(mark.millis, nanos);
    }
    if (isAlone || mark.equals(Mark.NONE)) {
      trustGuess();
    }
  }

  private void set(long millis, long nanos) {
    known = new Moment(millis, nanos);
    tickMillis = millis;
    tickNanos = nanos;
  }
}
