package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Takes cuts in simulated runs. It has the properties of {@link SimulationTest}. */
@Tag("slow")
class CutSimulationTest {
  private static final int SEEDS = Math.max(20, Integer.getInteger("cairn.seeds", 2_000) / 25);
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);

  @Test
  void eachCutIsOneMomentWithWholeTransactions() {
    run(Trait.BACKUPS, Event.BACKUP_CUTS);
  }

  @Test
  void eachSnapshotReadReadsTheStoresAtSuchACut() {
    run(Trait.MOMENTS, Event.MOMENTS_SCANNED);
  }

  private static void run(Trait cutters, Event taken) {
    Bias sharded = Bias.NONE.with(cutters).without(Trait.ONE_SHARD);
    Map<Event, Integer> totals = new EnumMap<>(Event.class);
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      Bias bias = seed % 2 == 0 ? sharded : sharded.with(Trait.TRANSACTIONS);
      try {
        new Simulation(seed, bias, new Parts(), Transcript.none())
            .run()
            .forEach((event, count) -> totals.merge(event, count, Integer::sum));
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed + " with " + bias, failure);
      }
    }
    System.out.println(SEEDS + " seeds from " + FIRST_SEED + " with cuts: " + totals);
    assertThat(totals.getOrDefault(taken, 0)).isGreaterThanOrEqualTo(SEEDS);
    assertThat(totals.getOrDefault(Event.SPLITS, 0)).isGreaterThanOrEqualTo(SEEDS / 10);
  }
}
