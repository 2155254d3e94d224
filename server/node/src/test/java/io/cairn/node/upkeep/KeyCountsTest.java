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
  private long estimateMillis = 100;
  private final KeyCounts counts = new KeyCounts(() -> nanos);

  /** Each write adds a key. */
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
    nanos += MILLISECONDS.toNanos(estimateMillis);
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

  /** An estimate takes that long in a store with dozens of files in level 0. */
  @Test
  void slowEstimatesGetNoLargerShare() {
    estimateMillis = 1_000;
    halfASecondWith(0);
    estimates = 0;
    for (int i = 0; i < 1_200; i++) {
      halfASecondWith(10_000);
    }
    assertThat(estimates).isBetween(2, 3);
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
