package io.cairn.replication.core.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.link.LinkReport.Stalls;
import org.junit.jupiter.api.Test;

class StallMeterTest {
  private final StallMeter meter = new StallMeter();
  private long nowMillis = -5_000;

  @Test
  void aPauseExcusesTheLinksForSecondsAndIsRememberedForAMinute() {
    assertThat(waits(50, 0)).isEqualTo(Stalls.NONE);
    assertThat(waits(1, 3_000)).isEqualTo(new Stalls(0, 3_000, 3_000));
    assertThat(waits(10, 0)).isEqualTo(new Stalls(0, 4_000, 3_000));
    assertThat(waits(1, 600)).as("the stall goes on").isEqualTo(new Stalls(0, 4_700, 3_000));
    assertThat(waits(30, 0)).isEqualTo(new Stalls(0, 0, 3_000));
    assertThat(waits(1, 600)).as("a new stall").isEqualTo(new Stalls(0, 600, 3_000));
    assertThat(waits(600, 0)).isEqualTo(Stalls.NONE);
  }

  @Test
  void aShorterWaitIsAStallButNoPause() {
    waits(50, 0);
    assertThat(waits(1, 300)).isEqualTo(new Stalls(0, 300, 0));
  }

  @Test
  void onlyFrequentWaitsCount() {
    waits(50, 0);
    assertThat(waits(3, 80)).isEqualTo(Stalls.NONE);
    assertThat(waits(5, 80)).isEqualTo(new Stalls(80_000, 0, 0));
  }

  private Stalls waits(int count, long millis) {
    Stalls stalls = Stalls.NONE;
    for (int i = 0; i < count; i++) {
      nowMillis += 100 + millis;
      stalls = meter.onWait(nowMillis, 1_000 * millis);
    }
    return stalls;
  }
}
