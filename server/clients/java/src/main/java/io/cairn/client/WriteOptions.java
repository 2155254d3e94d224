package io.cairn.client;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * The combined options of one write.
 *
 * @param ttlMillis 0 for a key that does not expire
 */
record WriteOptions(ConsistencyLevel level, long ttlMillis, boolean keepsExpiry) {

  /**
   * @param defaultLevel if the options name none
   * @throws IllegalArgumentException if two options contradict each other
   */
  static WriteOptions of(ConsistencyLevel defaultLevel, WriteOption... options) {
    ConsistencyLevel level = null;
    Duration ttl = null;
    boolean keepsExpiry = false;
    for (WriteOption option : options) {
      if (option instanceof ConsistencyLevel named) {
        refuseSecond(level, named);
        level = named;
      } else if (option instanceof TimeToLive given) {
        refuseSecond(ttl, given.ttl());
        ttl = given.ttl();
      }
      keepsExpiry |= option == KeepExpiry.KEEP_EXPIRY;
    }
    if (level == null) {
      level = keepsExpiry ? ConsistencyLevel.STRONG : defaultLevel;
    }
    WriteOptions all =
        new WriteOptions(level, ttl == null ? 0 : TimeUnit.MILLISECONDS.convert(ttl), keepsExpiry);
    return keepsExpiry ? all.requireStrong() : all;
  }

  /** The options of a write that depends on the key's current value. */
  static WriteOptions ofStrong(WriteOption... options) {
    return of(ConsistencyLevel.STRONG, options).requireStrong();
  }

  private WriteOptions requireStrong() {
    if (level != ConsistencyLevel.STRONG) {
      throw new IllegalArgumentException(
          "a write that depends on the old value is always STRONG, because a failover could take"
              + " back what it depends on: leave out "
              + level);
    }
    return this;
  }

  private static void refuseSecond(@org.jspecify.annotations.Nullable Object first, Object second) {
    if (first != null) {
      throw new IllegalArgumentException(
          "give only one of the options " + first + " and " + second);
    }
  }
}
