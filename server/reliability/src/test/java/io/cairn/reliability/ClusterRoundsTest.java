package io.cairn.reliability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClusterRoundsTest {
  @Test
  void noNemesisStrikesTwiceBeforeAllHaveStruck() {
    List<String> names = Nemeses.possible();
    ClusterRounds.Faults faults = ClusterRounds.shuffled(names, new Random(1));

    List<String> first = Stream.generate(faults::next).limit(names.size()).toList();
    List<String> second = Stream.generate(faults::next).limit(names.size()).toList();

    assertThat(first).containsExactlyInAnyOrderElementsOf(names).isNotEqualTo(second);
    assertThat(second).containsExactlyInAnyOrderElementsOf(names);
  }
}
