package io.cairn.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The settings of a client.
 *
 * @param defaultLevel the consistency level of calls that do not specify one
 * @param requestTimeout longest wait for the answer to one attempt, and for each chunk of a scan
 * @param deadline longest time of a call with all its attempts
 * @param maxAttempts largest number of attempts of a call
 * @param maxOutstanding largest number of calls under way at the same time
 * @param pipelining true if requests share a stream to each node
 * @param maxStaleness how old the data of SESSION reads may be; zero for any age
 */
record ClientOptions(
    ConsistencyLevel defaultLevel,
    Duration requestTimeout,
    Duration deadline,
    int maxAttempts,
    int maxOutstanding,
    boolean pipelining,
    Duration maxStaleness) {

  static final ClientOptions DEFAULTS =
      new ClientOptions(
          ConsistencyLevel.STRONG,
          Duration.ofSeconds(5),
          Duration.ofSeconds(15),
          Integer.MAX_VALUE,
          10_000,
          true,
          Duration.ZERO);

  /** Long enough for a slow sync of the disk, and short enough to give up on a hung leader. */
  private static final long FIRST_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(1);

  ClientOptions {
    positive("requestTimeout", requestTimeout);
    positive("deadline", deadline);
    positive("maxAttempts", maxAttempts);
    positive("maxOutstanding", maxOutstanding);
    if (!maxStaleness.isZero()) {
      positive("maxStaleness", maxStaleness);
      if (maxStaleness.toMillis() == 0) {
        throw new IllegalArgumentException(
            "maxStaleness must be at least a millisecond, not " + maxStaleness);
      }
    }
  }

  /**
   * Returns how long to wait for the answer to an attempt, if others may follow. The time doubles
   * with each timeout, so that a request that always takes long is answered in the end. The last
   * attempt has the whole request timeout.
   *
   * @param attempt counted from 1
   * @param timeouts the number of earlier attempts that timed out
   */
  long attemptNanos(int attempt, int timeouts) {
    return attempt >= maxAttempts
        ? requestTimeout.toNanos()
        : Math.min(requestTimeout.toNanos(), FIRST_ATTEMPT_NANOS << Math.min(timeouts, 16));
  }

  private static void positive(String name, Duration value) {
    if (value.isNegative() || value.isZero() || value.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          name + " must be more than zero and at most a day, not " + value);
    }
  }

  private static void positive(String name, int value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, not " + value);
    }
  }

  int maxStalenessMillis() {
    return (int) maxStaleness.toMillis();
  }

  /** The level of writes that name none. */
  ConsistencyLevel defaultWriteLevel() {
    return defaultLevel == ConsistencyLevel.SESSION ? ConsistencyLevel.STRONG : defaultLevel;
  }
}
