package io.cairn.client;

import io.cairn.client.internal.CallLimits;
import java.time.Duration;

/**
 * The settings of a client.
 *
 * @param defaultLevel the consistency level of calls that do not specify one
 * @param maxStaleness how old the data of SESSION reads may be; zero for any age
 */
record ClientOptions(
    ConsistencyLevel defaultLevel,
    Duration requestTimeout,
    Duration deadline,
    int maxAttempts,
    int maxOutstanding,
    boolean pipelining,
    Duration maxStaleness)
    implements CallLimits {

  static final ClientOptions DEFAULTS =
      new ClientOptions(
          ConsistencyLevel.STRONG,
          Duration.ofSeconds(5),
          Duration.ofSeconds(15),
          Integer.MAX_VALUE,
          10_000,
          true,
          Duration.ZERO);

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
