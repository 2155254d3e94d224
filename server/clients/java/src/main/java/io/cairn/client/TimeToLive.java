package io.cairn.client;

import java.time.Duration;

/** See {@link WriteOption#expireAfter}. */
record TimeToLive(Duration ttl) implements WriteOption {
  TimeToLive {
    if (ttl.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException("a time to live is at least 1 ms, not " + ttl);
    }
  }
}
