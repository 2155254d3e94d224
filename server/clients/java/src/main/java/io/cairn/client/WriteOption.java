package io.cairn.client;

import java.time.Duration;

/** Changes how a write is done. Options are the last arguments of a call, in any order. */
public sealed interface WriteOption permits ConsistencyLevel, KeepExpiry, TimeToLive {

  /**
   * The key expires after this time, unless it is written again before. It then looks as if
   * somebody had deleted it, usually within half a second, and never too early. Failovers and
   * changes of the system clock do not affect this.
   *
   * @param ttl at least a millisecond; at most 10 years
   */
  static WriteOption expireAfter(Duration ttl) {
    return new TimeToLive(ttl);
  }

  /**
   * A key that exists keeps its expiry time, or still has none. {@link #expireAfter} then applies
   * only to a new key. Such a write is always STRONG.
   */
  static WriteOption keepExpiry() {
    return KeepExpiry.KEEP_EXPIRY;
  }
}
