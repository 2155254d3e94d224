package io.cairn.reliability.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class TrendsTest {
  @Test
  void onlyLastingGrowthCounts() {
    Trends trends = new Trends();
    for (int i = 0; i < 100; i++) {
      trends.add("a leak", 0, 100 + i);
      trends.add("a cache that fills", 0, Math.min(i, 25));
      trends.add("a spike", 0, i == 90 ? 1_000 : 1);
      trends.add("noise", 1, i / 100.0);
    }
    assertThat(trends.findings()).containsExactly("a leak keeps growing");
  }

  @Test
  void aSlowLeakShowsThroughNoiseAndRestarts() {
    Trends trends = new Trends();
    Random random = new Random(1);
    for (int i = 0; i < 360; i++) {
      double healthy = i % 100 == 99 ? 100 : 400 + 2 * (i % 20) + 10 * random.nextGaussian();
      trends.add("healthy", 0, healthy);
      trends.add("filled late", 0, healthy * (1 + Math.min(i, 170) / 360.0));
      trends.add("a fifth more in the run", 0, healthy * (1 + 0.2 * i / 360));
    }
    assertThat(trends.findings()).containsExactly("a fifth more in the run keeps growing");
  }

  @Test
  void aShortRunAllowsNoMoreThanALongOne() {
    Trends trends = new Trends();
    for (int i = 0; i < 18; i++) {
      trends.add("a leak", 0, 300 * (1 + 0.2 * i / 18));
    }

    assertThat(trends.findings()).containsExactly("a leak keeps growing");
  }

  @Test
  void asManySamplesAgainTellOneRiseFromTheSlowestLeak() {
    Trends trends = new Trends();
    for (int i = 0; i < 180; i++) {
      if (i == 90) {
        assertThat(trends.findings())
            .containsExactly("a leak keeps growing", "a rise that ends keeps growing");
        assertThat(trends.settleAllButDoubts()).containsExactly("a leak", "a rise that ends");
      }
      trends.add("a leak", 0, 290 * (1 + 0.11 * i / 90));
      trends.add("a rise that ends", 0, Math.max(290, Math.min(230 + i, 320)));
    }

    assertThat(trends.findings()).containsExactly("a leak keeps growing");
  }

  @Test
  void onlyGrowthGetsMoreTime() {
    Trends trends = new Trends();
    for (int i = 0; i < 180; i++) {
      if (i == 90) {
        assertThat(trends.settleAllButDoubts()).isEmpty();
      }
      trends.add("level so far", 0, Math.max(90, i));
      trends.add("too high", 1, 10, i < 90 ? i : 0);
      trends.add("unknown", 1, i < 90 ? Double.NaN : 0);
    }

    assertThat(trends.findings())
        .containsExactly("too high keeps growing", "unknown keeps growing");
  }

  @Test
  void aBacklogMustNotStayHighEither() {
    Trends trends = new Trends();
    for (int i = 0; i < 100; i++) {
      trends.add("flat", 1, 10, 60);
      trends.add("with bursts", 1, 10, i % 5 == 0 ? 60 : 1);
    }
    assertThat(trends.findings()).containsExactly("flat stays above 10.0");
  }
}
