package io.cairn.compare.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.cairn.timing.ProcessorTime;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ActivityTest {
  private static final long STEP_NANOS = 250_000_000;
  private static final Activity.Used QUIET = step(STEP_NANOS / 100, 4_096);
  private static final Activity.Used COMPUTING = step(STEP_NANOS, 0);
  private static final Activity.Used WRITING = step(0, 10 << 20);

  private static Activity.Used step(long workNanos, long writtenBytes) {
    return new Activity.Used(STEP_NANOS, new ProcessorTime.Used(workNanos, 0), writtenBytes, 0);
  }

  @Test
  void theDebtIsTheBusyTimeEvenAfterAPause() throws Exception {
    Queue<Activity.Used> steps = new ArrayDeque<>(List.of(COMPUTING, QUIET, QUIET, WRITING));

    assertThat(Activity.awaitRest(() -> Objects.requireNonNullElse(steps.poll(), QUIET)))
        .isEqualTo(2 * STEP_NANOS);
  }

  @Test
  void aCompactionIsToldFromLogging() {
    ProcessorTime.Used idle = new ProcessorTime.Used(0, 0);

    assertThat(new Activity.Used(60_000_000_000L, idle, 20 << 20, 0).hasCompacted()).isFalse();
    assertThat(new Activity.Used(60_000_000_000L, idle, 64 << 20, 0).hasCompacted()).isTrue();
  }

  @Test
  void nodesThatNeverRestEndTheRun() {
    assertThatIOException().isThrownBy(() -> Activity.awaitRest(() -> WRITING));
  }
}
