package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs in which the replicas of a node compete for memory, and start from commit marks. */
@Tag("slow")
class SmallHeapSimulationTest {
  private static final int SEEDS = Integer.getInteger("cairn.seeds", 2_000) / 20;
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);

  @Test
  void everyPromiseHolds() {
    Bias bias = Bias.NONE.with(Trait.SMALL_HEAPS);
    Map<Long, String> failures = new TreeMap<>();
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        new Simulation(
                seed,
                seed % 2 == 0 ? bias : bias.with(Trait.RESHAPING),
                new Parts(),
                Transcript.none())
            .run();
      } catch (RuntimeException | AssertionError failure) {
        failures.put(seed, failure.toString());
      }
    }
    assertThat(failures).isEmpty();
  }
}
