package io.cairn.node.thread;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RoundTest {

  private final List<String> events = new ArrayList<>();
  private final Runnable wakeLog = noting("log");
  private final Runnable wakeLink = noting("link");

  private Runnable noting(String event) {
    return () -> events.add(event);
  }

  private void step() {
    Round.atEnd(wakeLog);
    Round.atEnd(wakeLink);
    events.add("step");
  }

  @Test
  void eachThreadIsWokenOnceAfterAllStepsAndAtOnceOutsideARound() {
    Round.run(() -> {
      Round.run(this::step);
      step();
    });
    step();

    assertThat(events).containsExactly("step", "step", "log", "link", "log", "link", "step");
  }

  @Test
  void aFailedWakeUpLosesNoOther() {
    Runnable failing =
        () -> {
          throw new IllegalStateException("planted");
        };

    assertThatIllegalStateException()
        .isThrownBy(() -> Round.run(() -> List.of(failing, wakeLog).forEach(Round::atEnd)));

    assertThat(events).containsExactly("log");
  }

  @Test
  void theRoundOfALoopIncludesTheTasksThatItsReadsHaveQueued() throws Exception {
    CompletableFuture<List<String>> seen = new CompletableFuture<>();
    try (EventLoops loops = new EventLoops("cairn-test", 1, new FailStop(failure -> {}))) {
      loops
          .group()
          .execute(() -> {
            step();
            loops.group().execute(this::step);
            Round.atEnd(() -> seen.complete(List.copyOf(events)));
          });

      assertThat(seen.get()).containsExactly("step", "step", "log", "link");
    }
  }
}
