package io.cairn.node.kv;

import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.PendingTail;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Numbers as increments store them: a whole number of 64 bits, as decimal text. */
final class StoredNumber {
  private static final String LONGEST_TEXT = Long.toString(Long.MIN_VALUE);

  /** A number with the longest text. */
  static final long LONGEST = Long.MIN_VALUE;

  private StoredNumber() {}

  static Operation.ByteSource text(long number) {
    return Operation.ByteSource.of(Long.toString(number).getBytes(StandardCharsets.US_ASCII));
  }

  /**
   * @throws NumberFormatException if the value is no such number
   */
  static long of(Key value) {
    if (value.length() > LONGEST_TEXT.length()) {
      throw new NumberFormatException("too long");
    }
    return Long.parseLong(new String(value.toByteArray(), StandardCharsets.US_ASCII));
  }

  /**
   * Returns the sum of a key's value and a number; null if the value is not a number or the sum
   * overflows. A key that does not exist counts as 0.
   */
  static @Nullable Long sumOrNull(PendingTail.@Nullable Entry newest, long delta) {
    try {
      return Math.addExact(newest == null ? 0 : of(newest.value()), delta);
    } catch (NumberFormatException | ArithmeticException impossible) {
      return null;
    }
  }

  /**
   * @param subject for example "The key's value"
   */
  static FailureStatus noSum(String subject) {
    return FailureStatus.ofRead(
        Failure.NOT_A_NUMBER,
        subject + " is not a whole number of at most 64 bits, or the sum would not be one.");
  }
}
