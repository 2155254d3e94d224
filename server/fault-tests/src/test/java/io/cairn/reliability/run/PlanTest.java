package io.cairn.reliability.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.reliability.faults.Row;
import io.cairn.reliability.faults.Table;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PlanTest {
  @Test
  void seedsDrawEveryRowAloneAndWithOthersAndAlsoNone() {
    Set<String> alone = new HashSet<>();
    Set<String> mixed = new HashSet<>();
    int empty = 0;
    for (int seed = 0; seed < 300; seed++) {
      for (List<Row> mixture : mixtures(plan("1h all seed=" + seed), 30)) {
        empty += mixture.isEmpty() ? 1 : 0;
        mixture.forEach(row -> (mixture.size() == 1 ? alone : mixed).add(row.name()));
        assertThat(
                mixture.stream().flatMap(row -> row.parts().stream()).collect(Collectors.toSet()))
            .doesNotMatch(parts ->
                Set.copyOf(parts)
                    .containsAll(Set.of(Row.Part.PROCESSES, Row.Part.NETWORK, Row.Part.DISKS)));
      }
    }
    Set<String> needUndrawnTraits = Set.of("small-heaps", "ageing", "sizes");
    List<String> drawn =
        names(Table.matching("all")).stream()
            .filter(name -> !needUndrawnTraits.contains(name))
            .toList();
    assertThat(drawn).doesNotHaveDuplicates();
    assertThat(alone).containsExactlyInAnyOrderElementsOf(drawn);
    assertThat(mixed).containsExactlyInAnyOrderElementsOf(drawn);
    assertThat(empty).isPositive();
  }

  @Test
  void noRowComesTwiceBeforeAllHaveCome() {
    List<String> all = names(Table.matching("kill-*"));
    assertThat(
            mixtures(plan("1h kill-* seed=1"), 20).stream()
                .flatMap(List::stream)
                .map(Row::name)
                .limit(all.size()))
        .containsExactlyInAnyOrderElementsOf(all);
  }

  @Test
  void thePrintedCommandRepeatsTheRoundsUpToTheFirstFailure() {
    Plan plan = plan("1h all nodes=5");
    String command =
        Run.command(
            plan, List.of("round 1: a", "passed a", "round 2: b", "FAILED b", "round 3: c"));
    Plan again = plan(command.replace("server/fault-tests/run faults ", ""));
    assertThat(again.rounds()).isEqualTo(2);
    assertThat(again.installation()).isEqualTo(plan.installation());
    assertThat(mixtures(again, 2).stream().map(PlanTest::names))
        .isEqualTo(mixtures(plan, 2).stream().map(PlanTest::names).toList());
  }

  @Test
  void wrongWordsAreNamed() {
    assertThatThrownBy(() -> plan("1h kil").installation())
        .hasMessageContainingAll("no row kil", "kill-leader");
    assertThatThrownBy(() -> plan("1h all node=3").installation())
        .hasMessageContainingAll("no trait node", "nodes");
    assertThatThrownBy(() -> plan("1h isolation nodes=1").installation())
        .hasMessageContaining("No installation");
    assertThatThrownBy(() -> plan("soon all")).hasMessageContaining("such as 90s");
  }

  private static Plan plan(String words) {
    return Plan.parse(List.of(words.split(" ")));
  }

  private static List<List<Row>> mixtures(Plan plan, int count) {
    return Stream.generate(new Dealer(plan)::next).limit(count).toList();
  }

  private static List<String> names(List<Row> rows) {
    return rows.stream().map(Row::name).toList();
  }
}
