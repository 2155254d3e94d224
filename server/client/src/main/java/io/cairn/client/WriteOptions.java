package io.cairn.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The combined options of one write.
 *
 * @param ttlMillis 0 for a key that does not expire
 */
record WriteOptions(ConsistencyLevel level, long ttlMillis) {

  /**
   * @param defaultLevel if the options name none
   * @throws IllegalArgumentException if two options contradict each other
   */
  static WriteOptions of(ConsistencyLevel defaultLevel, WriteOption... options) {
    ConsistencyLevel level = null;
    Duration ttl = null;
    for (WriteOption option : options) {
      if (option instanceof ConsistencyLevel named) {
        refuseSecond(level, named);
        level = named;
      } else if (option instanceof TimeToLive given) {
        refuseSecond(ttl, given.ttl());
        ttl = given.ttl();
      }
    }
    return new WriteOptions(
        level == null ? defaultLevel : level, ttl == null ? 0 : TimeUnit.MILLISECONDS.convert(ttl));
  }

  /** The options of a write that depends on the key's current value. */
  static WriteOptions ofStrong(WriteOption... options) {
    WriteOptions all = of(ConsistencyLevel.STRONG, options);
    if (all.level != ConsistencyLevel.STRONG) {
      throw new IllegalArgumentException(
          "a write that depends on the old value is always STRONG, because a failover could take"
              + " back what it depends on: leave out "
              + all.level);
    }
    return all;
  }

  private static void refuseSecond(@org.jspecify.annotations.Nullable Object first, Object second) {
    if (first != null) {
      throw new IllegalArgumentException(
          "give only one of the options " + first + " and " + second);
    }
  }
}
