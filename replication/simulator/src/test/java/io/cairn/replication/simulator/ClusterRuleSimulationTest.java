package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CRASHES;
import static io.cairn.replication.simulator.world.Trait.EXPIRY;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.FORCED_LEADERS;
import static io.cairn.replication.simulator.world.Trait.OLD_COPIES;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.ONE_WRONG_CLOCK;
import static io.cairn.replication.simulator.world.Trait.OPERATOR_FAULTS;
import static io.cairn.replication.simulator.world.Trait.OVERLAPPING_RESTORES;
import static io.cairn.replication.simulator.world.Trait.PLANNED_MOVES;
import static io.cairn.replication.simulator.world.Trait.REPLICAS_COME_BACK;
import static io.cairn.replication.simulator.world.Trait.RESHAPING;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Transcript;
import java.util.EnumMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates planned moves, a wrong clock and overlapping restores, each with a stricter check than
 * other runs allow. It has the properties of {@link SimulationTest}.
 */
@Tag("slow")
class ClusterRuleSimulationTest {
  private static final int SEEDS = Math.max(10, Integer.getInteger("cairn.seeds", 500) / 50);
  private static final long FIRST_SEED = Long.getLong("cairn.first.seed", 1);

  private static final Bias OWN_DISKS =
      Bias.NONE.without(FORCED_LEADERS, OLD_COPIES, OPERATOR_FAULTS);

  static final Bias MOVES =
      OWN_DISKS
          .with(PLANNED_MOVES, CALM, SPARE_NODES)
          .without(ONE_REPLICA, RESHAPING, REPLICAS_COME_BACK, FEW_CLIENTS);
  static final Bias WRONG_CLOCK =
      OWN_DISKS.with(ONE_WRONG_CLOCK, EXPIRY, CRASHES).without(ONE_REPLICA);
  static final Bias RESTORES =
      OWN_DISKS.with(OVERLAPPING_RESTORES, FEW_CLIENTS).without(ONE_REPLICA);

  /** A leader without followers commits even while it hears of no new restore. */
  static final Bias RESTORES_INTO_ONE_REPLICA = RESTORES.with(ONE_REPLICA, SPARE_NODES);

  @Test
  void aPlannedMoveLosesNoWrite() {
    run(MOVES, Event.ANNOUNCED_MOVES, Event.MOVES);
  }

  @Test
  void oneWrongClockExpiresNoKeyEarly() {
    run(WRONG_CLOCK, Event.CLOCK_JUMPS, Event.EXPIRIES);
  }

  @Test
  void aRevokedRestoreUndoesNoNewerWrite() {
    run(RESTORES, Event.LEASES_REVOKED, Event.RESTORED_WRITES);
    run(RESTORES_INTO_ONE_REPLICA, Event.LEASES_REVOKED, Event.RESTORED_WRITES);
  }

  /** Each of the events must happen at least once a run, on average. */
  private static void run(Bias bias, Event... events) {
    Map<Event, Integer> totals = new EnumMap<>(Event.class);
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try {
        new Simulation(seed, bias, new Parts(), Transcript.none())
            .run()
            .forEach((event, count) -> totals.merge(event, count, Integer::sum));
      } catch (RuntimeException | AssertionError failure) {
        throw new AssertionError("seed " + seed + " with " + bias, failure);
      }
    }
    for (Event event : events) {
      assertThat(totals.getOrDefault(event, 0)).as(event.name()).isGreaterThanOrEqualTo(SEEDS);
    }
  }
}
