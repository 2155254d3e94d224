package io.cairn.replication.core.command;

import io.cairn.replication.core.record.Key;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The format in which increments store a number: a 64-bit integer as decimal text. */
public final class StoredNumber {
  /** The longest text of a number. */
  static final Key LONGEST = text(Long.MIN_VALUE);

  private StoredNumber() {}

  /** The inclusive limits of the sum of a stored number and {@code delta}. */
  public record Bounds(long delta, long min, long max) {
    static final Bounds NONE = new Bounds(0, Long.MIN_VALUE, Long.MAX_VALUE);

    /**
     * True if the sum lies outside the limits, as one that overflows does. False for a value that
     * is not a number, for which the increment itself fails.
     *
     * @param value null for a key that does not exist
     */
    boolean areBrokenBy(@Nullable Key value) {
      Long sum = sumOrNull(value, delta);
      return sum == null ? sumOrNull(value, 0) != null : sum < min || sum > max;
    }
  }

  static Key text(long number) {
    return Key.of(Long.toString(number).getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * Returns the sum of a value and a number; null if the value is not a number or the sum
   * overflows.
   *
   * @param value null for a key that does not exist, which counts as 0
   */
  public static @Nullable Long sumOrNull(@Nullable Key value, long delta) {
    if (value == null) {
      return delta;
    }
    if (value.length() > LONGEST.length()) {
      return null;
    }
    try {
      return Math.addExact(
          Long.parseLong(new String(value.toByteArray(), StandardCharsets.US_ASCII)), delta);
    } catch (NumberFormatException | ArithmeticException impossible) {
      return null;
    }
  }
}
