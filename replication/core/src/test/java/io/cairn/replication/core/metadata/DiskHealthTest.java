package io.cairn.replication.core.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskHealthTest {
  private static final int TICK_MILLIS = 50;

  @Test
  void aQuickDiskIsSeldomMeasuredAndItsHangIsNoticedAsEarly() {
    for (int hangsAt = 2_000; hangsAt < 2_200; hangsAt += 7) {
      DiskHealth always = new DiskHealth(TICK_MILLIS, DiskHealth.SICK_AFTER_MILLIS);
      DiskHealth seldom = new DiskHealth(TICK_MILLIS, DiskHealth.SICK_AFTER_MILLIS);
      int pause = 1;
      int slept = 0;
      int measuredWhileQuick = 0;
      for (int now = 0; now < 6_000; now += TICK_MILLIS) {
        long wait = Math.max(3, now - hangsAt);
        always.tick(wait);
        if (++slept == pause) {
          pause = seldom.tick(wait, slept);
          slept = 0;
          measuredWhileQuick += now < 2_000 ? 1 : 0;
        }
        if (always.waitMillis() >= DiskHealth.SLOW_MILLIS) {
          assertThat(seldom.waitMillis()).isEqualTo(always.waitMillis());
          assertThat(seldom.report()).isEqualTo(always.report());
        }
      }
      assertThat(seldom.report().sick()).isTrue();
      assertThat(measuredWhileQuick).isEqualTo(10);
    }
  }
}
