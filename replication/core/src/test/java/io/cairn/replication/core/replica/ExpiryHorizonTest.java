package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ExpiryHorizonTest {
  private static final long MILLI = 1_000_000;

  private final ReplicaStatus status = new ReplicaStatus();
  private final ShardClock clock = new ShardClock(ShardClock.Mark.NONE);
  private final ExpiryHorizon overdue = new ExpiryHorizon(1, status, clock);

  @BeforeEach
  void start() {
    clock.begin(0, 0);
  }

  private long tick(long millis, long freshMillis, long acceptedEndOffset) {
    status.freshSince(freshMillis * MILLI);
    clock.onTick(millis * MILLI);
    overdue.onTick(millis * MILLI, acceptedEndOffset, true);
    return status.overdue().millis();
  }

  @Test
  void aTimeCountsOnceTheRenewalsBeforeItAreCommitted() {
    clock.trustGuess();
    assertThat(tick(1_000, 1_000, 7)).isZero();
    assertThat(tick(2_000, 2_000, 7)).isZero();
    status.highWatermark = 7;
    assertThat(tick(2_499, 2_499, 7)).isEqualTo(1_000);
    assertThat(tick(2_500, 2_500, 7)).isEqualTo(2_000);
  }

  @Test
  void aReplicaThatIsCutOffHidesNothingNewer() {
    clock.trustGuess();
    status.isr = List.of(1, 2);
    status.isolated = true;
    assertThat(tick(60_000, 1_000, 0)).isEqualTo(1_000);
    status.isolated = false;
    tick(61_000, 1_000, 0);
    assertThat(tick(62_000, 1_000, 0)).isEqualTo(61_000);
  }

  @Test
  void nothingIsOverdueByAGuessOrAnOldEpochOrWithoutWrites() {
    assertThat(tick(2_000, 1_000, 0)).isZero();
    clock.trustGuess();
    assertThat(tick(2_000, 1_000, 0)).isPositive();
    status.epoch(1);
    assertThat(status.overdue().millis()).isZero();
    assertThat(tick(2_000, 1_000, 0)).isPositive();
    overdue.onTick(2_000 * MILLI, 0, false);
    assertThat(status.overdue().millis()).isZero();
  }
}
