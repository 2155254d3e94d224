package io.cairn.replication.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower catches up over a slow link, which carries each record about once. */
class ThinLinkTest {
  private static final int TICKS_PER_SECOND = 20;
  private static final String VALUE = "x".repeat(60_000);

  private final ClusterScenario cluster = new ClusterScenario(ReplicaOptions.defaults());

  @ParameterizedTest(name = "{0} MB over {1} Mbit/s, round trips of {2} ms")
  @CsvSource({"12, 30, 0", "6, 5, 0", "6, 5, 1000", "24, 30, 100", "24, 30, 1000"})
  void aFollowerCatchesUpAtTheSpeedOfItsLink(int megabytes, int megabits, int roundTripMillis) {
    cluster.run("start");
    cluster.run("isolate 3");
    int missedBytes = megabytes * 1_000_000;
    for (int i = 0; i < missedBytes / VALUE.length(); i++) {
      cluster.run("put 1 k" + i + " " + VALUE);
    }
    int bytesPerTick = megabits * 1_000_000 / 8 / TICKS_PER_SECOND;
    int delayTicks = roundTripMillis * TICKS_PER_SECOND / 2000;
    ThinLink inward = new ThinLink(bytesPerTick, delayTicks);
    cluster.connect(3, inward, new ThinLink(bytesPerTick, delayTicks));

    cluster.run("return 3");
    cluster.run("ticks " + (int) (missedBytes / (0.7 * bytesPerTick)));

    assertThat(cluster.status(3).durableEndOffset()).isEqualTo(cluster.status(1).logEndOffset());
    assertThat(inward.sentBytes()).isBetween((long) missedBytes, (long) (1.1 * missedBytes));
  }

  /** Such a follower is always a round trip behind the commits of the others. */
  @ParameterizedTest(name = "round trips of {0} ms")
  @ValueSource(ints = {100, 300})
  void aDistantFollowerComesBackInSyncWhileWritesContinue(int roundTripMillis) {
    cluster.run("start");
    cluster.run("isolate 3");
    int delayTicks = roundTripMillis * TICKS_PER_SECOND / 2000;
    cluster.connect(3, new ThinLink(1 << 20, delayTicks), new ThinLink(1 << 20, delayTicks));
    cluster.run("return 3");
    assertThat(cluster.status(1).isr()).containsExactly(1, 2);

    for (int i = 0; i < 5 * TICKS_PER_SECOND; i++) {
      cluster.run("put 1 k v");
      cluster.run("ticks 1");
    }

    assertThat(cluster.status(1).isr()).containsExactly(1, 2, 3);
  }
}
