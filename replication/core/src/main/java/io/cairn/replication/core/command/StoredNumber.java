package io.cairn.replication.core.command;

import io.cairn.replication.core.record.Key;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The format in which increments store a number: a 64-bit integer as decimal text. */
public final class StoredNumber {
  /** The longest text of a number. */
  static final Key LONGEST = text(Long.MIN_VALUE);

  private StoredNumber() {}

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
