package io.cairn.rig.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PacedLoopTest {
  @Test
  void aRefusedOperationIsCountedAndFreesItsPlace() throws Exception {
    CompletableFuture<Answer> third = new CompletableFuture<>();
    PacedLoop loop = new PacedLoop(new Schedule.Closed(), 1, LoopClock.real());
    Timeline result =
        loop.start(
            "load",
            (number, answer) -> {
              if (number < 2) {
                throw new IllegalStateException("refused");
              }
              third.complete(answer);
            });
    Answer last = third.get();
    loop.stop();
    last.succeeded();
    loop.finish();
    assertThat(result.failed()).isEqualTo(2);
    assertThat(result.answered()).isEqualTo(1);
  }

  @Test
  void missedTicksAreLeftOut() {
    Schedule ticks = new Schedule.Ticks(2, 10);
    assertThat(ticks.dueNanos(0, 3, 3)).isEqualTo(13);
    assertThat(ticks.dueNanos(1, 3, 14)).isEqualTo(14);
    assertThat(ticks.dueNanos(2, 3, 95)).isEqualTo(103);
  }
}
