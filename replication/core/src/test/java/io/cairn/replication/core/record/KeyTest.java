package io.cairn.replication.core.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class KeyTest {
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
