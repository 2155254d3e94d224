package io.cairn.reliability.size;

import static org.assertj.core.api.Assertions.assertThat;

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
    assertThat(trends.growing()).containsExactly("a leak");
  }
}
