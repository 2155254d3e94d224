package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.metadata.DiskHealth;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import org.junit.jupiter.api.Test;

/** Lets disks hang and crawl in simulated runs. It has the properties of {@link SimulationTest}. */
class SickDiskSimulationTest {
  private static final int SEEDS = Math.max(20, Integer.getInteger("cairn.seeds", 2_000) / 50);
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);
  private static final Bias BIAS =
      Bias.NONE.with(Trait.SICK_DISKS).without(Trait.ONE_REPLICA, Trait.FORCED_LEADERS);

  @Test
  void shardsGoOnWithoutASickDisk() {
    run(new Parts());
  }

  @Test
  void theCheckFailsIfDisksAreNotReported() {
    Parts silent =
        new Parts() {
          @Override
          public DiskHealth.Report diskReport(DiskHealth health) {
            return DiskHealth.Report.WELL;
          }
        };
    assertThatThrownBy(() -> run(silent)).hasMessageContaining("a sick disk holds up shard");
  }

  private static void run(Parts parts) {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        new Simulation(seed, BIAS, parts, Transcript.none()).run();
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed + " with " + BIAS + ": " + failure, failure);
      }
    }
  }
}
