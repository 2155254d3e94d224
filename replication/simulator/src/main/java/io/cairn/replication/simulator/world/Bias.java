package io.cairn.replication.simulator.world;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Narrows the runs that seeds draw to those with some traits, and without some others. */
public record Bias(Set<Trait> with, Set<Trait> without) {
  public static final Bias NONE = new Bias(Set.of(), Set.of());

  public Bias with(Trait... traits) {
    return new Bias(union(with, traits), without);
  }

  public Bias without(Trait... traits) {
    return new Bias(with, union(without, traits));
  }

  private static Set<Trait> union(Set<Trait> some, Trait... more) {
    Set<Trait> all = new TreeSet<>(some);
    all.addAll(List.of(more));
    return all;
  }
}
