package io.cairn.replication.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyTest {
  @ParameterizedTest
  @CsvSource({
    "sessions/test, sessions/#9f86d081",
    "Order_lines:test, Order_lines:#9f86d081",
    "test, #9f86d081",
    "orders/, orders/",
    "orders/17, orders/17",
    "é, \\xc3\\xa9"
  })
  void theTextHasTheFirstPartAndAHashOfTheRest(String key, String text) {
    byte[] padded = ("<" + key + ">").getBytes(StandardCharsets.UTF_8);
    assertThat(new Key(padded, 1, padded.length - 2)).hasToString(text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "9f86d081884c7d65/cart",
        "ZqvNxKpRtYwb/cart",
        "abcdefghijklmnopqrstuvwxyz/cart",
        "ann@example.org/"
      })
  void aFirstPartThatMayBeAnIdIsHashedToo(String key) {
    assertThat(Key.of(key.getBytes(StandardCharsets.UTF_8)).toString()).matches("#\\p{XDigit}{8}");
  }

  /** Random hashes would use about 630 slots. */
  @Test
  void numberedKeysOfAnyLengthSpreadOverASmallTable() {
    for (int length = 3; length <= 40; length++) {
      BitSet slots = new BitSet();
      for (int number = 0; number < 1_000; number++) {
        String key = "k".repeat(length - 3) + String.format(Locale.ROOT, "%03d", number);
        slots.set(Key.of(key.getBytes(StandardCharsets.US_ASCII)).hashCode() & 1023);
      }
      assertThat(slots.cardinality()).as("keys of %d bytes", length).isGreaterThan(550);
    }
  }
}
