package io.cairn.replication.core.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * The time of day as most nodes have it: the median of their wall clocks. It provides the
 * timestamps of log records, and tells a restarted shard how long it was down. Because it is a
 * median, one wrong clock expires no keys. While the clocks agree, it equals this node's own clock.
 *
 * <p>{@link ClockExchange} supplies readings of the other clocks, and each clock is one
 * <i>vote</i>. A reading was taken at an unknown moment of a round trip, so it allows a range of
 * values. Of those, the value closest to this node's clock counts. So delays and pauses can hide a
 * small skew, but never invent one.
 *
 * <p>Thread-safe. Reading the time never waits.
 */
public final class ClusterClock {
  /** Clocks that differ by no more than this agree. */
  public static final long TOLERANCE_MILLIS = 500;

  /** An older reading still votes, but is no evidence of a problem. */
  private static final long FRESH_MILLIS = 30_000;

  /** Two clocks drift apart by at most one part in this many. */
  private static final long DRIFT_PARTS = 1000;

  /**
   * A reading of another node's wall clock, taken between two times of this node's monotonic clock.
   */
  private record Reading(long wallMillis, long askedMillis, long answeredMillis) {}

  /**
   * The median of the clocks, as a correction to this node's wall clock.
   *
   * @param baseMillis this node's wall clock minus its monotonic clock
   * @param earliestShiftMillis the lower median minus this node's wall clock
   * @param latestShiftMillis likewise the upper median, which differs only if the vote is tied
   */
  private record Vote(long baseMillis, long earliestShiftMillis, long latestShiftMillis) {}

  final LongSupplier monotonicMillis;
  private final LongSupplier wallMillis;
  private final Map<Integer, Reading> readings = new TreeMap<>();
  private volatile Vote vote;

  public ClusterClock(LongSupplier wallMillis, LongSupplier monotonicMillis) {
    this.wallMillis = wallMillis;
    this.monotonicMillis = monotonicMillis;
    vote = new Vote(wallMillis.getAsLong() - monotonicMillis.getAsLong(), 0, 0);
  }

  /** Returns milliseconds since 1970; after a tied vote, the later of the two times. */
  public long millis() {
    Vote last = vote;
    return ownMillis(last) + last.latestShiftMillis;
  }

  /**
   * Like {@link #millis}, but returns the earlier time after a tied vote, so that a tie never
   * lengthens an interval.
   */
  public long earliestMillis() {
    Vote last = vote;
    return ownMillis(last) + last.earliestShiftMillis;
  }

  /**
   * Returns this node's own time. A step of its wall clock takes effect only after the next vote.
   */
  private long ownMillis(Vote last) {
    long own = wallMillis.getAsLong();
    long expected = last.baseMillis + monotonicMillis.getAsLong();
    return Math.abs(own - expected) > TOLERANCE_MILLIS ? expected : own;
  }

  /**
   * @param askedMillis when the question was sent, on the monotonic clock
   */
  synchronized void onAnswer(int nodeId, long theirWallMillis, long askedMillis) {
    readings.put(nodeId, new Reading(theirWallMillis, askedMillis, monotonicMillis.getAsLong()));
    recomputeMedian();
  }

  /** Forgets the nodes that have left the cluster, and notices if this node's clock was set. */
  synchronized void onNodes(Collection<Integer> others) {
    readings.keySet().retainAll(others);
    recomputeMedian();
  }

  private void recomputeMedian() {
    long before = monotonicMillis.getAsLong();
    long base = wallMillis.getAsLong() - before;
    if (monotonicMillis.getAsLong() - before > TOLERANCE_MILLIS / 10) {
      recomputeMedian(); // the process was paused between the two clocks
      return;
    }
    List<Long> shifts = new ArrayList<>(List.of(0L));
    readings.values().forEach(reading -> shifts.add(aheadMillis(reading, base)));
    shifts.sort(null);
    vote =
        new Vote(
            base,
            withoutJitter(vote.earliestShiftMillis, shifts.get((shifts.size() - 1) / 2)),
            withoutJitter(vote.latestShiftMillis, shifts.get(shifts.size() / 2)));
  }

  /** Suppresses jitter, because every step of the time costs a record in each shard's log. */
  private static long withoutJitter(long before, long now) {
    return Math.abs(now - before) > TOLERANCE_MILLIS ? now : before;
  }

  /**
   * Returns the smallest skew that the reading proves: positive if the other clock is ahead,
   * negative if it is behind.
   */
  private long aheadMillis(Reading reading, long baseMillis) {
    long drift = ageMillis(reading) / DRIFT_PARTS;
    long least = reading.wallMillis - (baseMillis + reading.answeredMillis) - drift;
    long most = reading.wallMillis - (baseMillis + reading.askedMillis) + drift;
    return Math.max(least, Math.min(0, most));
  }

  private long ageMillis(Reading reading) {
    return monotonicMillis.getAsLong() - reading.answeredMillis;
  }

  /** True if as many nodes are for one time as for another. */
  boolean isTied() {
    Vote last = vote;
    return last.latestShiftMillis - last.earliestShiftMillis > TOLERANCE_MILLIS;
  }

  /**
   * Returns a warning for the operator, unless most of the nodes that answer agree with this node's
   * clock.
   */
  public synchronized List<String> problems() {
    int voters = 1;
    List<String> differences = new ArrayList<>();
    for (Map.Entry<Integer, Reading> each : readings.entrySet()) {
      if (ageMillis(each.getValue()) <= FRESH_MILLIS) {
        voters++;
        long ahead = aheadMillis(each.getValue(), vote.baseMillis);
        if (Math.abs(ahead) > TOLERANCE_MILLIS) {
          differences.add(
              text(Math.abs(ahead))
                  + (ahead > 0 ? " behind" : " ahead of")
                  + " node "
                  + each.getKey());
        }
      }
    }
    return 2 * differences.size() < voters
        ? List.of()
        : List.of(
            "Clock skew: this node's clock is "
                + String.join(", and ", differences)
                + ". Synchronize the clocks, for example with NTP: keys can expire at the wrong"
                + " time if most clocks are wrong after a restart.");
  }

  private static String text(long millis) {
    Duration rounded = Duration.ofSeconds((millis + 500) / 1000);
    return rounded.toMinutes() < 2
        ? rounded.toSeconds() + " s"
        : rounded.toHours() < 2
            ? rounded.plusSeconds(30).toMinutes() + " min"
            : rounded.plusMinutes(30).toHours() + " h";
  }
}
