package io.cairn.client.internal;

import java.util.concurrent.TimeUnit;

/** Computes the pause before a request is sent again. */
public final class Backoff {

  private static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long LARGEST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private Backoff() {}

  /**
   * Returns a pause that doubles with each round, from 10 ms to 1 s. It is shortened by a random
   * amount of up to half, so that clients do not retry at the same moment. The pause that the node
   * asked for is added.
   *
   * @param round the number of pauses before this one
   * @param askedNanos the pause that the node asked for
   * @param random from 0 to below 1
   */
  public static long delayNanos(int round, long askedNanos, double random) {
    long ceiling = Math.min(LARGEST_NANOS, FIRST_NANOS << Math.min(round, 20));
    // Added rather than used as a minimum: the node asks all its clients for the same pause.
    return (long) (ceiling * (1 - random / 2)) + Math.max(0, askedNanos);
  }
}
