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

  /** The level of writes that name none. */
  ConsistencyLevel defaultWriteLevel() {
    return defaultLevel == ConsistencyLevel.SESSION ? ConsistencyLevel.STRONG : defaultLevel;
  }
}
