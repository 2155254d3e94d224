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
  void aBacklogMustNotStayHighEither() {
    Trends trends = new Trends();
    for (int i = 0; i < 100; i++) {
      trends.add("flat", 1, 10, 60);
      trends.add("with bursts", 1, 10, i % 5 == 0 ? 60 : 1);
    }
    assertThat(trends.findings()).containsExactly("flat stays above 10.0");
  }
}
