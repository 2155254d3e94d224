package io.cairn.node.shard;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReopenBackoffTest {
  private final ReopenBackoff pause = new ReopenBackoff(0);
  private long nowMillis;

  @Test
  void itDoublesWhileTheErrorLastsAndEndsWhenTheStoreHasRecovered() {
    assertThat(LongStream.generate(this::failAndWait).limit(10).toArray())
        .containsExactly(0, 250, 500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000);
    nowMillis += 10_000;
    assertThat(failAndWait()).isZero();
  }

  private long failAndWait() {
    long beganMillis = nowMillis;
    pause.onFailure(MILLISECONDS.toNanos(nowMillis));
    while (!pause.isOver(MILLISECONDS.toNanos(nowMillis))) {
      nowMillis++;
    }
    pause.onAttemptEnded(MILLISECONDS.toNanos(nowMillis));
    return nowMillis - beganMillis;
  }
}
