package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** Counts the calls that poll and those that sleep, on a clock that only waiting advances. */
class AnswerPollingTest {
  private long micros;
  private long polledMicros;
  private int sleeps;
  private final AnswerPolling polling =
      new AnswerPolling(
          () -> micros * 1_000,
          () -> {
            micros += 10;
            polledMicros += 10;
          });

  @Test
  void aLoopOfQuickCallsSleepsOnlyInItsFirst() throws Exception {
    call(1_000, 50, 0);
    assertThat(sleeps).isOne();
  }

  @Test
  void callsWithPausesNeverPoll() throws Exception {
    call(1_000, 50, 1_000);
    assertThat(polledMicros).isZero();
  }

  @Test
  void slowAnswersAreRarelyPolledForUntilTheyAreQuickAgain() throws Exception {
    call(10_000, 1_000, 0);
    assertThat(polledMicros).isLessThan(micros / 200);

    sleeps = 0;
    call(1_000, 50, 0);
    assertThat(sleeps).isLessThan(256);
  }

  @Test
  void aCallBesideAWaitingOneNeverPolls() throws Exception {
    call(1, 50, 1_000);
    polling.get(
        new CompletableFuture<Void>() {
          @Override
          public Void get() throws InterruptedException, ExecutionException {
            call(100, 50, 0);
            return null;
          }
        });
    assertThat(polledMicros).isZero();
  }

  private void call(int times, long answerMicros, long pauseMicros)
      throws InterruptedException, ExecutionException {
    for (int i = 0; i < times; i++) {
      long dueMicros = micros + answerMicros;
      polling.get(
          new CompletableFuture<Void>() {
            @Override
            public boolean isDone() {
              return micros >= dueMicros;
            }

            @Override
            public Void get() {
              sleeps += isDone() ? 0 : 1;
              micros = Math.max(micros, dueMicros);
              return null;
            }
          });
      micros += pauseMicros;
    }
  }
}
