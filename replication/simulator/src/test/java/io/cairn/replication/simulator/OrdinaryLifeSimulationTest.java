package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.simulator.life.OrdinaryLife;
import io.cairn.replication.simulator.life.OrdinaryLife.Setup;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Transcript;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link OrdinaryLife}. {@code -Dcairn.first.seed=S} begins with another seed, {@code
 * -Dcairn.life.seeds=N} limits the seeds of each cluster, and {@code -Dcairn.life.transcript=true}
 * prints the events of each run.
 */
class OrdinaryLifeSimulationTest {
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);
  private static final int MAX_SEEDS = Integer.getInteger("cairn.life.seeds", Integer.MAX_VALUE);

  @ParameterizedTest
  @CsvSource({"3, 6, 24", "5, 10, 24"})
  void aDayPassesQuietly(int nodes, int shards, int hours) {
    live(new Setup(FIRST_SEED, nodes, shards, 0.8, false, true), hours);
  }

  @Tag("slow")
  @Tag("soak")
  @Execution(ExecutionMode.CONCURRENT)
  @ParameterizedTest
  @CsvSource({"30, 90, 1", "5, 40, 6", "3, 24, 12"})
  void weeksPassQuietly(int nodes, int shards, int seeds) {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + Math.min(seeds, MAX_SEEDS); seed++) {
      Chance chance = new Chance(~seed);
      double peakLoad = chance.pick(List.of(0.02, 0.3, 0.6, 0.8));
      boolean hasFarSite = nodes == 3 && chance.perMille(300);
      live(new Setup(seed, nodes, shards, peakLoad, hasFarSite, chance.coin()), 14 * 24);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 6})
  void oneShardSpreadsOverSlowDisks(int nodes) {
    live(new Setup(FIRST_SEED, nodes, 1, 0.75, false, false, true), 14);
  }

  /**
   * A leader that makes way for a move right after a split, a saturated disk beside a busy one, and
   * slivers that make up for the move of a large shard.
   */
  @ParameterizedTest
  @ValueSource(longs = {31157797840768L, 9582525519330L, 3})
  void splitsForLoadUpsetNothing(long seed) {
    live(new Setup(seed, 6, 1, 0.75, false, false, true), 14);
  }

  @Tag("slow")
  @Tag("soak")
  @Execution(ExecutionMode.CONCURRENT)
  @ParameterizedTest
  @CsvSource({"3, 1, 6", "6, 1, 6", "6, 12, 3"})
  void weeksPassQuietlyOnSlowDisks(int nodes, int shards, int seeds) {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + Math.min(seeds, MAX_SEEDS); seed++) {
      double peakLoad = new Chance(~seed).pick(List.of(0.3, 0.5, 0.75));
      live(new Setup(seed, nodes, shards, peakLoad, false, false, true), 14 * 24);
    }
  }

  private static void live(Setup setup, int hours) {
    Transcript transcript =
        Boolean.getBoolean("cairn.life.transcript") ? Transcript.whole() : Transcript.none();
    try {
      OrdinaryLife life = new OrdinaryLife(setup, new Parts(), transcript);
      life.live(hours);
      System.out.println(setup + ": " + life.finish());
    } catch (RuntimeException | AssertionError failure) {
      throw new AssertionError(setup + ": " + failure, failure);
    } finally {
      System.out.print(transcript.text());
    }
  }

  @Test
  void leadersSpreadSoonAfterARestartOfAllNodes() {
    assertLeadersSpreadIn15Seconds(100);
  }

  @Test
  @Tag("slow")
  @Tag("soak")
  void soDoTheLeadersOf500Shards() {
    assertLeadersSpreadIn15Seconds(500);
  }

  private static void assertLeadersSpreadIn15Seconds(int shards) {
    Setup idle = new Setup(FIRST_SEED, 3, shards, 0, false, false);
    new OrdinaryLife(idle, new Parts(), Transcript.none()).restartAll(15);
  }

  /** The closed port keeps the node out of sync, which fails the probe that would open the port. */
  @Test
  void aGatedNodeNeverReturnsIfAClosedClientPortCountsAsABrokenLink() {
    Parts bug =
        new Parts() {
          @Override
          public LinkReport.Link linkToClosedPort(LinkReport.Link link) {
            return new LinkReport.Link(
                link.peer(),
                LinkReport.State.METADATA_UNREACHABLE,
                link.roundTripMicros(),
                link.losses(),
                link.backlogged());
          }
        };
    Setup gated = new Setup(FIRST_SEED, 3, 3, 0, false, true);
    OrdinaryLife life = new OrdinaryLife(gated, bug, Transcript.none());
    assertThatThrownBy(() -> List.of(1, 2, 3).forEach(life::restart))
        .hasMessageContaining("stands aside");
  }
}
