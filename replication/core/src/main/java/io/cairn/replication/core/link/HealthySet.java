package io.cairn.replication.core.link;

import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Finds the largest set of nodes that has no bad link inside, and includes a majority of the
 * members. This is a search for a maximum clique. Real faults leave few choices, and the search is
 * bounded for those that do not.
 */
public final class HealthySet {

  private static final int MAX_STEPS = 2_000;

  /** For each node, by its index, the nodes to which its link is bad. */
  private final BitSet[] conflicts;

  private final BitSet members = new BitSet();
  private final int majority;
  private BitSet best = new BitSet();
  private int steps;

  private HealthySet(
      List<Integer> nodes, Collection<Integer> memberIds, BiPredicate<Integer, Integer> isBad) {
    majority = memberIds.size() / 2 + 1;
    conflicts = new BitSet[nodes.size()];
    for (int a = 0; a < nodes.size(); a++) {
      members.set(a, memberIds.contains(nodes.get(a)));
      conflicts[a] = new BitSet();
      for (int b = 0; b < a; b++) {
        if (isBad.test(nodes.get(a), nodes.get(b))) {
          conflicts[a].set(b);
          conflicts[b].set(a);
        }
      }
    }
  }

  /**
   * Returns the set, which is empty if no majority of the members has good links.
   *
   * @param nodes the candidates. Of two equally large sets, the one with the earlier node wins.
   * @param isBad judges the link between two nodes, in both directions
   */
  public static SortedSet<Integer> of(
      List<Integer> nodes, Collection<Integer> members, BiPredicate<Integer, Integer> isBad) {
    HealthySet search = new HealthySet(nodes, members, isBad);
    BitSet all = new BitSet();
    all.set(0, nodes.size());
    search.search(all);
    SortedSet<Integer> chosen = new TreeSet<>();
    search.best.stream().forEach(index -> chosen.add(nodes.get(index)));
    return chosen;
  }

  /** Either the node with the most bad links leaves, or the nodes at their other ends do. */
  private void search(BitSet left) {
    if (++steps > MAX_STEPS || !beatsBest(left) || shared(left, members) < majority) {
      return;
    }
    int worst = -1;
    int most = 1;
    for (int node = left.nextSetBit(0); node >= 0; node = left.nextSetBit(node + 1)) {
      int bad = shared(left, conflicts[node]);
      if (bad >= most) {
        worst = node;
        most = bad;
      }
    }
    if (worst < 0) {
      best = left;
      return;
    }
    BitSet without = (BitSet) left.clone();
    without.clear(worst);
    search(without);
    BitSet with = (BitSet) left.clone();
    with.andNot(conflicts[worst]);
    search(with);
  }

  private boolean beatsBest(BitSet set) {
    if (set.cardinality() != best.cardinality()) {
      return set.cardinality() > best.cardinality();
    }
    BitSet different = (BitSet) set.clone();
    different.xor(best);
    return !different.isEmpty() && set.get(different.nextSetBit(0));
  }

  private static int shared(BitSet a, BitSet b) {
    BitSet both = (BitSet) a.clone();
    both.and(b);
    return both.cardinality();
  }
}
