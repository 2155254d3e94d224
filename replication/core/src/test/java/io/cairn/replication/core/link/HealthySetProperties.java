package io.cairn.replication.core.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class HealthySetProperties {

  private static final List<Integer> MEMBERS = List.of(1, 2, 3);

  @Property(tries = 300)
  void itIsTheSetThatTryingAllFinds(@ForAll @Size(max = 16) Set<@IntRange(max = 48) Integer> bad) {
    List<Integer> nodes = IntStream.range(0, 7).boxed().toList();
    BiPredicate<Integer, Integer> isBad =
        (a, b) -> !a.equals(b) && (bad.contains(7 * a + b) || bad.contains(7 * b + a));
    List<Integer> best = List.of();
    for (int bits = 127; bits > 0; bits--) { // sets with earlier nodes come first
      int chosen = bits;
      List<Integer> set = nodes.stream().filter(node -> (chosen & (64 >> node)) != 0).toList();
      if (set.size() > best.size()
          && set.stream().filter(MEMBERS::contains).count() >= 2
          && set.stream().noneMatch(a -> set.stream().anyMatch(b -> isBad.test(a, b)))) {
        best = set;
      }
    }

    assertThat(HealthySet.of(nodes, MEMBERS, isBad)).containsExactlyElementsOf(best);
  }

  @Example
  void fiftySeparateCutsDoNotMakeItTryEveryChoice() {
    List<Integer> nodes = IntStream.range(0, 100).boxed().toList();

    assertThat(HealthySet.of(nodes, MEMBERS, (a, b) -> a % 50 == b % 50))
        .containsExactlyElementsOf(nodes.subList(0, 50));
  }
}
