package io.cairn.replication.core.link;

import io.cairn.replication.core.link.LinkReport.Stalls;
import java.util.Arrays;

/**
 * Measures how long tasks wait for the threads of this process. A garbage collection, a CPU quota
 * or a busy machine delays the replies to network probes just as a bad link does. The process
 * reports these stalls, so that other nodes do not blame its links for them. Not thread-safe.
 */
public final class StallMeter {

  /** A wait of this length is a pause. */
  public static final long PAUSE_MILLIS = 500;

  /**
   * A wait of this length is a stall. A reply passes through several threads, so such waits can
   * make a link seem broken.
   */
  private static final long STALL_MILLIS = 200;

  /**
   * How long a stall is still reported after it has ended, because the links need time to answer
   * again or to reconnect.
   */
  private static final long RECOVERY_MILLIS = 3_000;

  private static final long MEMORY_MILLIS = 60_000;

  /**
   * The number of recent waits that are kept. It exceeds the number of samples in a {@link
   * LinkMeter}, so that a wait is remembered for as long as the probe that it delayed.
   */
  private static final int SAMPLES = 32;

  private final long[] samples = new long[SAMPLES];
  private long sampleCount;
  private long stalledSinceMillis;
  private long stalledUntilMillis = Long.MIN_VALUE;
  private long longestMillis;
  private long longestUntilMillis = Long.MIN_VALUE;

  /**
   * Notes the longest wait since the last call, and returns the stalls as of now.
   *
   * @param nowMillis on a monotonic clock, which also runs during a pause
   */
  public Stalls onWait(long nowMillis, long waitMicros) {
    samples[(int) (sampleCount++ % SAMPLES)] = waitMicros;
    longestMillis = nowMillis < longestUntilMillis ? longestMillis : 0;
    long waitMillis = waitMicros / 1_000;
    if (waitMillis >= STALL_MILLIS) {
      long beganMillis = nowMillis - waitMillis;
      stalledSinceMillis =
          beganMillis < stalledUntilMillis
              ? Math.min(stalledSinceMillis, beganMillis)
              : beganMillis;
      stalledUntilMillis = nowMillis + RECOVERY_MILLIS;
      if (waitMillis >= Math.max(PAUSE_MILLIS, longestMillis)) {
        longestMillis = waitMillis;
        longestUntilMillis = nowMillis + MEMORY_MILLIS;
      }
    }
    long stalledMillis = nowMillis < stalledUntilMillis ? nowMillis - stalledSinceMillis : 0;
    return new Stalls(upperQuartileMicros(), stalledMillis, longestMillis);
  }

  /**
   * Returns the 75th percentile of the recent waits. A link's round trip is taken from the fastest
   * quarter of its probes, and at least that many probes have waited no longer than this.
   */
  private long upperQuartileMicros() {
    long[] sorted = Arrays.copyOf(samples, (int) Math.min(sampleCount, SAMPLES));
    Arrays.sort(sorted);
    return sorted[3 * sorted.length / 4];
  }
}
