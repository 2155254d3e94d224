package io.cairn.node.upkeep;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.cairn.storage.KeyValueStore;
import io.cairn.storage.StoreStatistics;
import org.junit.jupiter.api.Test;

class KeyCountsTest {
  private long nanos;
  private long written;
  private int estimates;
  private long mostKeys = Long.MAX_VALUE;
  private final KeyCounts counts = new KeyCounts(() -> nanos);

  /** Each write adds a key up to a limit, and an estimate takes 100 ms. */
  private final KeyValueStore store =
      Reflection.newProxy(
          KeyValueStore.class,
          (proxy, method, arguments) ->
              switch (method.getName()) {
                case "appliedOffset" -> written;
                case "deletedBytes" -> 0L;
                case "statistics" -> new StoreStatistics(0, 0, 0, 0, false, 0);
                case "estimateKeys" -> estimate();
                default -> throw new UnsupportedOperationException(method.getName());
              });

  private long estimate() {
    nanos += MILLISECONDS.toNanos(100);
    estimates++;
    return Math.min(written, mostKeys);
  }

  private void halfASecondWith(int writes) {
    nanos += MILLISECONDS.toNanos(500);
    written += writes;
    counts.maybeEstimate(0, store, written);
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
  void burstsPayOnlyTheirShareForEstimates() {
    for (int i = 0; i < 20; i++) {
      halfASecondWith(10_000);
      halfASecondWith(0);
    }
    assertThat(estimates).isBetween(2, 4);
  }

  @Test
  void overwritesEarnNoEstimateOutsideTheBudget() {
    mostKeys = 2_000;
    halfASecondWith(10_000);
    nanos += HOURS.toNanos(1);
    halfASecondWith(10_000);
    halfASecondWith(10_000);
    halfASecondWith(0);
    assertThat(estimates).isEqualTo(2);
  }

  @Test
  void aTinyShardIsCountedAtEachPause() {
    for (int i = 0; i < 10; i++) {
      halfASecondWith(50);
      halfASecondWith(0);
      assertThat(counts.of(0)).isEqualTo(written);
    }
  }

  @Test
  void aShardIsCountedAsSoonAsItIsQuiet() {
    halfASecondWith(10_000);
    halfASecondWith(10_000);
    assertThat(counts.of(0)).isEqualTo(10_000);
    halfASecondWith(0);
    assertThat(counts.of(0)).isEqualTo(20_000);
  }
}
