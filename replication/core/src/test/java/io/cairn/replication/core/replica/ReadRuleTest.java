package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class ReadRuleTest {
  private static final long EPOCH = 7;
  private static final long HIGH_WATERMARK = 100;
  private static final long LEASE_END_NANOS = 1_000;
  private static final long COMMITTED = HIGH_WATERMARK - 1;
  private static final long IN_TIME = LEASE_END_NANOS - 1;
  private static final long TOO_LATE = LEASE_END_NANOS;

  private final ReplicaStatus status = new ReplicaStatus();

  ReadRuleTest() {
    status.epoch(EPOCH);
    status.highWatermark = HIGH_WATERMARK;
  }

  private boolean mayAnswer(boolean ledAlone, long offset, long nowNanos) {
    return ReadRule.mayAnswer(status, EPOCH, ledAlone, offset, () -> nowNanos);
  }

  @Test
  void aLeaderThatLedAloneAnswersWithoutALease() {
    LongSupplier notRead =
        () -> {
          throw new AssertionError("the clock costs time and is not needed");
        };
    assertThat(ReadRule.mayAnswer(status, EPOCH, true, COMMITTED, notRead)).isTrue();
    assertThat(ReadRule.mayAnswer(status, EPOCH, false, COMMITTED, notRead)).isFalse();
    assertThat(mayAnswer(true, ReadBarrier.NOTHING_PENDING, TOO_LATE)).isTrue();
  }

  @Test
  void aLeaseAnswersUntilItHasExpired() {
    status.leaseUntil(LEASE_END_NANOS);
    assertThat(mayAnswer(false, COMMITTED, IN_TIME)).isTrue();
    assertThat(mayAnswer(false, COMMITTED, TOO_LATE)).isFalse();
    status.noLease();
    assertThat(mayAnswer(false, COMMITTED, IN_TIME)).isFalse();
  }

  @Test
  void whatIsNotCommittedIsNeverShown() {
    status.leaseUntil(LEASE_END_NANOS);
    assertThat(mayAnswer(true, HIGH_WATERMARK, IN_TIME)).isFalse();
    assertThat(mayAnswer(false, HIGH_WATERMARK, IN_TIME)).isFalse();
    status.highWatermark = HIGH_WATERMARK + 1;
    assertThat(mayAnswer(true, HIGH_WATERMARK, IN_TIME)).isTrue();
    assertThat(mayAnswer(false, HIGH_WATERMARK, IN_TIME)).isTrue();
  }

  @Test
  void whatWasSeenInAnOlderEpochIsNeverShown() {
    status.leaseUntil(LEASE_END_NANOS);
    status.epoch(EPOCH + 1);
    assertThat(mayAnswer(true, COMMITTED, IN_TIME)).isFalse();
    assertThat(mayAnswer(false, COMMITTED, IN_TIME)).isFalse();
  }
}
