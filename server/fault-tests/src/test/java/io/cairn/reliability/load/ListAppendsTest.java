package io.cairn.reliability.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.reliability.load.ListAppends.Append;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ListAppendsTest {
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final List<Append> history = new ArrayList<>();

  private void add(
      int number,
      long invoked,
      long returned,
      Map<String, List<Integer>> read,
      String... appended) {
    history.add(new Append(number, invoked, returned, new TreeMap<>(read), List.of(appended)));
  }

  private @Nullable String check(Map<String, List<Integer>> last) {
    SortedMap<String, List<Integer>> sorted = new TreeMap<>(last);
    return ListAppends.violationOrNull(history, sorted);
  }

  @Test
  void whatHappensOneAfterTheOtherIsRight() {
    add(1, 0, 10, Map.of("a", List.of(), "b", List.of()), "a", "b");
    add(2, 20, 30, Map.of("a", List.of(1)), "a");
    add(3, 20, UNKNOWN, Map.of("b", List.of(1)), "b");
    add(4, 20, UNKNOWN, Map.of("a", List.of(7)), "a"); // never committed: reads not checked
    add(5, 40, 50, Map.of("a", List.of(1, 2), "b", List.of(1, 3)));
    assertThat(check(Map.of("a", List.of(1, 2), "b", List.of(1, 3)))).isNull();
  }

  @Test
  void aLostNumberIsFound() {
    add(1, 0, 10, Map.of("a", List.of()), "a");
    assertThat(check(Map.of("a", List.of()))).startsWith("only 0 of its lists have the number");
  }

  @Test
  void halfATransactionIsFound() {
    add(1, 0, UNKNOWN, Map.of("a", List.of(), "b", List.of()), "a", "b");
    assertThat(check(Map.of("a", List.of(1), "b", List.of())))
        .startsWith("only 1 of its lists have the number");
  }

  @Test
  void aLostUpdateIsFound() {
    add(1, 0, 10, Map.of("a", List.of()), "a");
    add(2, 0, 10, Map.of("a", List.of()), "a");
    assertThat(check(Map.of("a", List.of(1, 2)))).startsWith("not serializable");
  }

  @Test
  void anOldReadIsFound() {
    add(1, 0, 10, Map.of("a", List.of()), "a");
    add(2, 20, 30, Map.of("a", List.of()));
    assertThat(check(Map.of("a", List.of(1)))).startsWith("not serializable");
  }

  /** Each of the two readers sees one append without the other. */
  @Test
  void twoOrdersAreFound() {
    add(1, 0, 100, Map.of("a", List.of()), "a");
    add(2, 0, 100, Map.of("b", List.of()), "b");
    add(3, 0, 100, Map.of("a", List.of(1), "b", List.of()));
    add(4, 0, 100, Map.of("a", List.of(), "b", List.of(2)));
    assertThat(check(Map.of("a", List.of(1), "b", List.of(2)))).startsWith("not serializable");
  }

  @Test
  void aRepeatedNumberIsFound() {
    add(1, 0, 10, Map.of("a", List.of()), "a");
    assertThat(check(Map.of("a", List.of(1, 1))))
        .isEqualTo("a has 1 twice, or nobody appended it there");
  }
}
