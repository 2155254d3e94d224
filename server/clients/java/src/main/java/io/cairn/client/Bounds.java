package io.cairn.client;

/**
 * The sums that {@link CairnClient#tryIncrement} may write.
 *
 * @param min inclusive
 * @param max inclusive
 */
public record Bounds(long min, long max) {

  public Bounds {
    if (min > max) {
      throw new IllegalArgumentException("min must not exceed max, but " + min + " > " + max);
    }
  }

  /** Allows sums up to and including this one, as for a rate limit. */
  public static Bounds atMost(long max) {
    return new Bounds(Long.MIN_VALUE, max);
  }

  /** Allows sums from this one up, as for a stock. */
  public static Bounds atLeast(long min) {
    return new Bounds(min, Long.MAX_VALUE);
  }

  /** Allows sums from {@code min} to {@code max}, both inclusive. */
  public static Bounds between(long min, long max) {
    return new Bounds(min, max);
  }
}
