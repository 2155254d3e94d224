package io.cairn.node.trace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class TraceTest {
  private final Trace trace = new Trace();
  private final JvmPauses pauses = new JvmPauses();

  /** Returns a time on a clock that is negative, as {@link System#nanoTime} may be. */
  private static long at(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis - 1_000_000);
  }

  private List<String> explained(long fromMillis, long toMillis) {
    return trace.explain(at(fromMillis), at(toMillis), pauses).parts().stream()
        .map(part -> part.cause() + " " + TimeUnit.NANOSECONDS.toMillis(part.nanos()))
        .toList();
  }

  @Test
  void timeBeforeAWaitIsAdmissionAndTimeAfterItIsTheReply() {
    trace.add(new Span(Stage.DISK_READ, at(100))).end(at(700));

    assertThat(explained(0, 1000)).containsExactly("disk-read 600", "reply 300", "admission 100");
  }

  @Test
  void waitsThatOverlapCountOnceAndAnOpenWaitLastsToTheEnd() {
    trace.add(new Span(Stage.FORWARD, 3, at(0)));
    trace.add(new Span(Stage.FORWARD, 2, at(0))).end(at(10));

    assertThat(explained(0, 1000)).containsExactly("forward (node 3) 990", "forward (node 2) 10");
  }

  @Test
  void aCallThatWaitedForNothingKnownSaysSo() {
    assertThat(explained(0, 1000)).containsExactly("other 1000");
  }

  @Test
  void aPauseOfTheJvmComesBeforeAnyWaitWhetherOrNotItsTimerHasRunSince() {
    trace.add(new Span(Stage.DISK_READ, at(0)));
    pauses.onTimer(at(75), 1);

    assertThat(explained(0, 1000)).containsExactly("jvm-pause 900", "disk-read 100");
    pauses.onTimer(at(1000), 1);
    assertThat(explained(0, 1010)).containsExactly("jvm-pause 900", "disk-read 110");
  }

  @Test
  void aTimerThatSleepsLongOnPurposeFindsNoPause() {
    pauses.onTimer(at(0), 80);
    pauses.onTimer(at(2001), 80);

    assertThat(explained(0, 3000)).containsExactly("other 3000");
  }

  @Test
  void aStallCountsOnlyForCallsThatNeededTheLogBeyondIt() {
    Stalls disk = new Stalls(Stage.FSYNC);
    disk.add(at(0), at(400), 7, Breakdown.NO_PEER); // seen at a tick, while it lasts
    disk.add(at(0), at(300), 7, Breakdown.NO_PEER);
    disk.add(at(300), at(900), 8, Breakdown.NO_PEER);
    trace.add(
        new Wait() {
          @Override
          protected void explain(Breakdown time) {
            disk.explain(time, at(100), at(1000), 7);
            time.claim(Stage.FOLLOWER, 2, at(100), at(1000));
          }
        });

    assertThat(explained(100, 1000)).containsExactly("follower (node 2) 700", "fsync 200");
  }
}
