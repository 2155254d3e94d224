package io.cairn.node.upkeep;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.cairn.storage.KeyValueStore;
import org.junit.jupiter.api.Test;

class KeyCountsTest {
  private long nanos;
  private long written;
  private int estimates;
  private final KeyCounts counts = new KeyCounts(() -> nanos);

  /** Each write adds a key, and an estimate takes 100 ms. */
  private final KeyValueStore store =
      Reflection.newProxy(
          KeyValueStore.class,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "appliedOffset" -> written;
                case "estimateKeys" -> estimate();
                default -> throw new UnsupportedOperationException(method.getName());
              });

  private long estimate() {
    nanos += MILLISECONDS.toNanos(100);
    estimates++;
    return written;
  }

  private void halfASecondWith(int writes) {
    nanos += MILLISECONDS.toNanos(500);
    written += writes;
    counts.maybeEstimate(0, store);
  }

  @Test
  void aLoadAfterALongRestPaysOnlyItsShareForEstimates() {
    halfASecondWith(0);
    nanos += HOURS.toNanos(1);
    estimates = 0;
    for (int i = 0; i < 20; i++) {
      halfASecondWith(10_000);
    }
    assertThat(estimates).isBetween(1, 2);
  }

  @Test
  void theCountIsRightSomeTimeAfterTheLastWriteAndThenKept() {
    for (int i = 0; i < 20; i++) {
      halfASecondWith(10_000);
    }
    for (int i = 0; i < 50; i++) {
      halfASecondWith(0);
    }
    assertThat(counts.of(0)).isEqualTo(written);
    estimates = 0;
    nanos += HOURS.toNanos(1);
    halfASecondWith(0);
    assertThat(estimates).isZero();
  }
}
