package io.cairn.replication.simulator;

import io.cairn.replication.simulator.world.Chance;
import io.cairn.replication.simulator.world.Route;
import io.cairn.replication.simulator.world.World;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * A fault of the network that is never healed, and what the cluster promises while it lasts.
 *
 * @param healthy nodes that belong to a majority with good links; empty if there is no such
 *     majority
 * @param spared the nodes of all such majorities, of which the cluster may choose any
 * @param evenDelayMicros the delay that all links have alike, in each direction
 * @param onlySlows true if no link is closed, so that the load may look like the fault
 */
public record LastingFault(
    String name,
    List<Integer> healthy,
    Set<Integer> spared,
    int evenDelayMicros,
    boolean onlySlows,
    Demand demand,
    Consumer<World> strike) {

  /** The number of graphs of directed links between three nodes. */
  public static final int GRAPHS = 64;

  /** The ports that a firewall rule may cover. */
  public static final List<List<Route.Port>> PORTS =
      List.of(List.of(Route.Port.PEER), List.of(Route.Port.METADATA), List.of(Route.Port.values()));

  /** What a run demands of a healthy majority. Each includes those before it. */
  public enum Demand {
    /** Every call succeeds. */
    PROGRESS,
    /** Calls are as fast as without the fault, and the metadata stops changing. */
    FULL_SPEED,
    /** Nobody stands aside, and no leader or ISR changes at all. */
    NO_CHANGE
  }

  private record Link(int from, int to) {
    @Override
    public String toString() {
      return from + ">" + to;
    }
  }

  /** What happens to each route that a fault hits. */
  private record Damage(
      String name, boolean onlySlows, Demand demand, BiConsumer<Route, World> action) {}

  /**
   * Closes links between three nodes.
   *
   * @param graph has a bit for each closed link: 1>2, 1>3, 2>1, 2>3, 3>1, 3>2, the lowest first
   */
  public static LastingFault graph(int graph, List<Route.Port> ports, Route.Firewall rule) {
    List<Link> all = links(3);
    List<Link> closed = all.stream().filter(link -> (graph >> all.indexOf(link) & 1) == 1).toList();
    List<Integer> healthy =
        all.stream()
            .filter(
                link -> !closed.contains(link) && !closed.contains(new Link(link.to, link.from)))
            .map(Link::from)
            .distinct()
            .toList();
    return of(closed(ports, rule), closed, healthy, 3);
  }

  /** Draws a fault that leaves a majority healthy. */
  public static LastingFault draw(Chance chance, int nodes) {
    List<Integer> healthy = new ArrayList<>(IntStream.rangeClosed(1, nodes).boxed().toList());
    if (chance.perMille(80)) {
      int micros = chance.maybe(5_000, 100_000);
      LastingFault even = of(delay(micros), links(nodes), healthy, nodes);
      return new LastingFault(
          even.name, healthy, even.spared, micros, true, Demand.NO_CHANGE, even.strike);
    }
    Set<Link> hit = new LinkedHashSet<>();
    for (int left = chance.between(1, nodes / 2); left > 0; left--) {
      hit.addAll(
          linksOf(
              healthy.remove(/* index */ chance.between(0, healthy.size() - 1)), nodes, chance));
    }
    return of(damage(chance), List.copyOf(hit), healthy, nodes);
  }

  /** Draws all links of a node, those of one direction, or any. */
  private static List<Link> linksOf(int node, int nodes, Chance chance) {
    Predicate<Link> isHit =
        chance.pick(
            List.<Predicate<Link>>of(
                link -> true,
                link -> link.from == node,
                link -> link.to == node,
                link -> chance.coin()));
    return links(nodes).stream()
        .filter(link -> link.from == node || link.to == node)
        .filter(isHit)
        .toList();
  }

  private static Damage damage(Chance chance) {
    return switch (chance.between(1, 8)) {
      case 1 -> delay(chance.coin() ? 100_000 : chance.between(50_000, 500_000));
      case 2 -> {
        int perMille = chance.between(50, 300);
        yield new Damage(
            "loss of " + perMille + " per mille",
            true,
            Demand.FULL_SPEED,
            (route, world) -> route.setLoss(perMille));
      }
      case 3 -> {
        int down = chance.between(300_000, 3_000_000);
        int up = chance.between(300_000, 3_000_000);
        yield new Damage(
            "flapping, " + down + " us down and " + up + " us up,",
            false,
            Demand.FULL_SPEED,
            (route, world) -> route.flap(world.nowMicros(), down, up));
      }
      case 4 -> {
        // A replica that keeps up over a thin link stays in sync, and writes wait for it.
        int megabits = chance.between(5, 100);
        yield new Damage(
            megabits + " Mbit/s",
            true,
            Demand.PROGRESS,
            (route, world) -> route.setBandwidth(megabits));
      }
      default ->
          closed(chance.pick(PORTS), chance.coin() ? Route.Firewall.DROP : Route.Firewall.REFUSE);
    };
  }

  private static Damage delay(int micros) {
    return new Damage(
        "delay of " + micros + " us",
        true,
        Demand.FULL_SPEED,
        (route, world) -> route.setDelay(micros));
  }

  private static Damage closed(List<Route.Port> ports, Route.Firewall rule) {
    return new Damage(
        rule + " at " + ports,
        false,
        Demand.FULL_SPEED,
        (route, world) -> ports.forEach(port -> route.setFirewall(port, rule)));
  }

  private static LastingFault of(Damage damage, List<Link> hit, List<Integer> healthy, int nodes) {
    return new LastingFault(
        damage.name + " on " + hit,
        healthy,
        spared(hit, nodes),
        0,
        damage.onlySlows,
        hit.isEmpty() ? Demand.NO_CHANGE : damage.demand,
        world ->
            hit.forEach(
                link -> damage.action.accept(world.network.route(link.from, link.to), world)));
  }

  /** Tries every subset of the nodes, independently of the product's search. */
  private static Set<Integer> spared(List<Link> hit, int nodes) {
    Set<Integer> spared = new LinkedHashSet<>();
    for (long bits = 0; bits < 1L << nodes; bits++) {
      BitSet set = BitSet.valueOf(new long[] {bits << 1});
      if (2 * set.cardinality() > nodes
          && hit.stream().noneMatch(link -> set.get(link.from) && set.get(link.to))) {
        set.stream().forEach(spared::add);
      }
    }
    return spared;
  }

  private static List<Link> links(int nodes) {
    return IntStream.range(0, nodes * nodes)
        .mapToObj(i -> new Link(1 + i / nodes, 1 + i % nodes))
        .filter(link -> link.from != link.to)
        .toList();
  }

  public boolean isHarmless() {
    return demand == Demand.NO_CHANGE;
  }

  @Override
  public String toString() {
    return name;
  }
}
