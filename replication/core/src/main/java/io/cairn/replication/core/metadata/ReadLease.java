package io.cairn.replication.core.metadata;

import io.cairn.replication.core.Invariant;

/**
 * The time for which a leader may answer STRONG reads without asking the followers. It counts from
 * the start of the last round of leadership confirmation that every electable replica has
 * acknowledged. In return, a new leader confirms nothing until the leases of earlier leaders have
 * expired.
 *
 * <p>See Gray and Cheriton, Leases (1989), and Ongaro, Consensus: Bridging Theory and Practice,
 * 6.4.1.
 *
 * @param millis 0 for no lease
 * @param longestMillis the longest lease that this cluster ever had. New leaders wait this long,
 *     because an earlier leader may not know yet that the lease is shorter now.
 */
public record ReadLease(int millis, int longestMillis) {
  public static final ReadLease NONE = new ReadLease(0, 0);

  /** No lease is longer. */
  public static final int MAX_MILLIS = 10_000;

  /** The tolerated clock drift: two clocks' speeds may differ by one part in this many. */
  private static final int CLOCK_PARTS = 8;

  private static final long NANOS_PER_MILLI = 1_000_000;

  public ReadLease {
    Invariant.check(
        0 <= millis && millis <= longestMillis && longestMillis <= MAX_MILLIS,
        "a read lease has its limits; milliseconds, the longest",
        millis,
        longestMillis);
  }

  ReadLease of(int newMillis) {
    return new ReadLease(newMillis, Math.max(longestMillis, newMillis));
  }

  public long nanos() {
    return millis * NANOS_PER_MILLI;
  }

  /**
   * Returns how long a new leader waits for earlier leases to expire. Includes a margin, because
   * its clock may run faster than the old leader's.
   */
  public long waitNanos() {
    return waitNanos(longestMillis);
  }

  /** Returns {@link #waitNanos()} for the longest lease that can be configured. */
  public static long maxWaitNanos() {
    return waitNanos(MAX_MILLIS);
  }

  private static long waitNanos(int millis) {
    return millis * NANOS_PER_MILLI / CLOCK_PARTS * (CLOCK_PARTS + 1);
  }
}
