package io.cairn.client.internal;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** The settings of a client that its calls obey. */
public interface CallLimits {

  /** Long enough for a slow fsync of the disk, and short enough to give up on a hung leader. */
  long FIRST_ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The longest wait for the answer to one attempt, and for each chunk of a scan. */
  Duration requestTimeout();

  /** The longest time of a call with all its attempts. */
  Duration deadline();

  /** The largest number of attempts of a call. */
  int maxAttempts();

  /** The largest number of calls under way at the same time. */
  int maxOutstanding();

  /** True if requests share a stream to each node. */
  boolean pipelining();

  /**
   * Returns how long to wait for the answer to an attempt, if others may follow. The time doubles
   * with each timeout, so that a request that always takes long is answered in the end. The last
   * attempt has the whole request timeout.
   *
   * @param attempt counted from 1
   * @param timeouts the number of earlier attempts whose time was too short
   */
  default long attemptNanos(int attempt, int timeouts) {
    return attempt >= maxAttempts()
        ? requestTimeout().toNanos()
        : Math.min(requestTimeout().toNanos(), FIRST_ATTEMPT_NANOS << Math.min(timeouts, 16));
  }
}
