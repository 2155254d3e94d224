package io.cairn.replication.core.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.log.ReplicaLog.EpochStart;
import io.cairn.replication.core.position.Bound;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FeedStopReasonTest {

  /** The log begins at offset 50, after a record of epoch 2. Epoch 4 has begun at 80. */
  private static final List<EpochStart> HISTORY =
      List.of(new EpochStart(2, 50), new EpochStart(3, 50), new EpochStart(4, 80));

  private static @Nullable FeedStopReason obstacle(long epoch, long offset, long highWatermark) {
    return FeedStopReason.atOrNull(new Bound(0, epoch, offset), HISTORY, highWatermark);
  }

  @Test
  void aPositionOfThisHistoryIsContinued() {
    assertThat(obstacle(2, 50, 100)).isNull();
    assertThat(obstacle(3, 51, 100)).isNull();
    assertThat(obstacle(3, 80, 100)).isNull();
    assertThat(obstacle(4, 100, 100)).isNull();
  }

  @Test
  void trimmedChangesAreNeverSkipped() {
    assertThat(obstacle(2, 49, 100)).isEqualTo(FeedStopReason.TRIMMED);
  }

  @Test
  void aReplacedHistoryIsNoticed() {
    assertThat(obstacle(3, 90, 100)).isEqualTo(FeedStopReason.DIVERGED);
    assertThat(obstacle(3, 120, 100)).isEqualTo(FeedStopReason.DIVERGED);
    assertThat(obstacle(3, 50, 100)).isEqualTo(FeedStopReason.DIVERGED);
  }

  /** Epoch 4 is not committed here, and may yet be cut off. */
  @Test
  void aReplicaThatIsBehindIsWaitedFor() {
    assertThat(obstacle(3, 90, 80)).isEqualTo(FeedStopReason.AHEAD);
    assertThat(obstacle(5, 120, 100)).isEqualTo(FeedStopReason.AHEAD);
  }
}
