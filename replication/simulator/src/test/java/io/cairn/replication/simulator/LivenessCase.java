package io.cairn.replication.simulator;

import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Bias;
import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.Trait;
import io.cairn.replication.simulator.world.Transcript;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** A run of the liveness mode, which one number describes completely. */
record LivenessCase(
    String name,
    LivenessSimulation.Setup setup,
    Parts parts,
    Function<LivenessSimulation, Map<Event, Integer>> script) {

  /** Each graph, with three places of the controller and four of the leaders. */
  private static final int PLACED_GRAPHS = LastingFault.GRAPHS * 3 * 4;

  /** A firewall drops or refuses, at one port or at both. */
  private static final int FIREWALLS = 2 * LastingFault.PORTS.size();

  /**
   * Each {@link #PLACED_GRAPHS} numbers in a row cover all graphs and places, with mixed firewalls.
   */
  static LivenessCase graph(long number) {
    int graph = (int) (number % LastingFault.GRAPHS);
    int controller = (int) (number / LastingFault.GRAPHS % 3);
    int leader = (int) ((number / LastingFault.GRAPHS / 3 + graph / 4 + controller) % 4);
    int firewall = (int) ((number / PLACED_GRAPHS + graph + 2L * controller + leader) % FIREWALLS);
    LastingFault fault =
        LastingFault.graph(
            graph,
            LastingFault.PORTS.get(firewall / 2),
            firewall % 2 == 0 ? Route.Firewall.DROP : Route.Firewall.REFUSE);
    return new LivenessCase(
        "graph " + number + " (" + fault + ")",
        new LivenessSimulation.Setup(number, Bias.NONE, 1 + controller, leader, 3),
        new Parts(),
        simulation -> simulation.run(fault));
  }

  static LivenessCase seed(long seed) {
    Chance chance = new Chance(~seed);
    if (chance.perMille(50)) {
      return catchUp(seed);
    }
    int nodes = chance.perMille(600) ? 5 : 3;
    Bias bias =
        nodes == 3
            ? Bias.NONE
            : Bias.NONE.with(chance.coin() ? Trait.FIVE_REPLICAS : Trait.SPARE_NODES);
    bias = chance.perMille(150) ? bias.with(Trait.RESHAPING, Trait.MERGING) : bias;
    bias = chance.perMille(150) ? bias.with(Trait.READ_LEASE) : bias;
    if (chance.perMille(80)) {
      var _ = chance.between(1, nodes); // unused draws, so that the pinned seeds keep their faults
    }
    LastingFault fault = LastingFault.draw(chance, nodes);
    // Most runs are short, and some outlast the longest quiet period.
    int watchSeconds = chance.perMille(10) ? 80 : chance.perMille(100) ? 20 : 3;
    return new LivenessCase(
        "seed " + seed + " (" + fault + ", " + bias.with() + ")",
        new LivenessSimulation.Setup(
            seed, bias, chance.between(1, nodes), chance.maybe(1, nodes), watchSeconds),
        new Parts(),
        simulation -> simulation.run(fault));
  }

  static LivenessCase catchUp(long seed) {
    Chance chance = new Chance(seed);
    int node = chance.between(1, 3);
    int megabits = chance.pick(List.of(5, 10, 30, 100));
    int delayMicros = chance.maybe(1_000, 500_000);
    return new LivenessCase(
        "seed "
            + seed
            + " (node "
            + node
            + " behind "
            + megabits
            + " Mbit/s and "
            + delayMicros
            + " us)",
        new LivenessSimulation.Setup(seed, Bias.NONE, chance.between(1, 3), chance.maybe(1, 3), 0),
        new Parts(),
        simulation -> simulation.runCatchUp(node, megabits, delayMicros));
  }

  LivenessCase with(Parts bug) {
    return new LivenessCase(name, setup, bug, script);
  }

  Map<Event, Integer> run(Transcript transcript) {
    return script.apply(new LivenessSimulation(setup, parts, transcript));
  }
}
