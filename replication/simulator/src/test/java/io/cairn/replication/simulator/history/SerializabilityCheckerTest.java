package io.cairn.replication.simulator.history;

import static io.cairn.replication.simulator.history.SerializabilityChecker.ABSENT;
import static io.cairn.replication.simulator.history.SerializabilityChecker.NOWHERE;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.history.SerializabilityChecker.Changes;
import io.cairn.replication.simulator.history.SerializabilityChecker.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

/** Compares the checker with a search that tries every order. */
class SerializabilityCheckerTest {
  private static final String[] KEYS = {"a", "b"};

  /** A history whose writes are in a log. */
  private record Example(List<Map<String, Long>> changed, List<Transaction> transactions) {

    Changes changes() {
      Changes changes = new Changes();
      for (int place = 0; place < changed.size(); place++) {
        int at = place;
        changed.get(at).forEach((key, version) -> changes.add(key, at, version != ABSENT));
      }
      for (Transaction transaction : transactions) {
        for (int i = 1; i < transaction.writes(); i++) {
          changes.join(transaction.place() + i);
        }
      }
      return changes;
    }

    /** True if the remaining transactions have a valid serial order that respects real time. */
    boolean isSerializable(List<Transaction> left, TreeMap<String, Long> state, long lastPlace) {
      if (left.isEmpty()) {
        return true;
      }
      for (Transaction next : left) {
        boolean mayBeFirst = left.stream().noneMatch(o -> o.returnTime() < next.invokeTime());
        boolean fits =
            next.reads().entrySet().stream()
                .allMatch(r -> state.getOrDefault(r.getKey(), ABSENT).equals(r.getValue()));
        boolean inOrder = next.place() == NOWHERE || next.place() > lastPlace;
        if (mayBeFirst && fits && inOrder) {
          TreeMap<String, Long> after = new TreeMap<>(state);
          for (int i = 0; i < next.writes(); i++) {
            after.putAll(changed.get((int) next.place() + i));
          }
          List<Transaction> rest = new ArrayList<>(left);
          rest.remove(next);
          long place = next.place() == NOWHERE ? lastPlace : next.place();
          if (isSerializable(rest, after, place)) {
            return true;
          }
        }
      }
      return false;
    }
  }

  private static Example draw(Random random) {
    List<Map<String, Long>> changed = new ArrayList<>();
    List<Transaction> transactions = new ArrayList<>();
    int count = 1 + random.nextInt(5);
    for (int i = 0; i < count; i++) {
      long begin = random.nextInt(12);
      long end = begin + 1 + random.nextInt(6);
      int writes = random.nextInt(3);
      long place = writes == 0 ? NOWHERE : changed.size();
      TreeMap<String, Long> reads = new TreeMap<>();
      for (String key : KEYS) {
        if (random.nextInt(3) > 0) {
          reads.put(key, version(key, changed, random));
        }
      }
      for (int w = 0; w < writes; w++) {
        boolean deletes = random.nextInt(4) == 0;
        changed.add(Map.of(KEYS[w], deletes ? ABSENT : changed.size()));
      }
      if (writes > 0 || !reads.isEmpty()) {
        transactions.add(new Transaction(begin, end, reads, place, writes));
      }
    }
    return new Example(changed, transactions);
  }

  /** Returns one of the versions of a key so far. */
  private static long version(String key, List<Map<String, Long>> changed, Random random) {
    List<Long> versions = new ArrayList<>(List.of(ABSENT));
    changed.forEach(change -> versions.add(change.getOrDefault(key, ABSENT)));
    return versions.get(random.nextInt(versions.size()));
  }

  @Property(tries = 20_000)
  void findsWhatATrialOfEveryOrderFinds(@ForAll long seed) {
    Example example = draw(new Random(seed));
    String violation =
        SerializabilityChecker.violationOrNull(example.changes(), example.transactions());
    assertThat(violation == null)
        .as("%s: %s", example.transactions(), violation)
        .isEqualTo(example.isSerializable(example.transactions(), new TreeMap<>(), -1));
  }

  @Test
  void bothAnswersAreCommon() {
    int right = 0;
    for (int seed = 0; seed < 1_000; seed++) {
      Example example = draw(new Random(seed));
      right += example.isSerializable(example.transactions(), new TreeMap<>(), -1) ? 1 : 0;
    }
    assertThat(right).isBetween(100, 900);
  }
}
