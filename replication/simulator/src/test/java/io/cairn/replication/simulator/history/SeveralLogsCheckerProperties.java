package io.cairn.replication.simulator.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.simulator.history.SeveralLogsChecker.Change;
import io.cairn.replication.simulator.history.SeveralLogsChecker.Transaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The checker agrees with a search through all orders, on small histories. */
class SeveralLogsCheckerProperties {
  private static final String[] KEYS = {"0/a", "1/a", "1/b"};
  private static final long ABSENT = SeveralLogsChecker.ABSENT;

  /** A small history, which may be right or wrong. */
  private static final class Small {
    final List<Transaction> transactions = new ArrayList<>();
    final Map<String, List<Change>> changes = new TreeMap<>();

    Small(Random random) {
      int count = 2 + random.nextInt(4);
      long offset = 0;
      for (int i = 0; i < count; i++) {
        SortedMap<String, Long> reads = new TreeMap<>();
        for (String key : KEYS) {
          if (random.nextInt(3) == 0) {
            changes.computeIfAbsent(key, k -> new ArrayList<>()).add(new Change(offset++, true, i));
          }
        }
        long begin = random.nextInt(20);
        transactions.add(new Transaction(begin, begin + 1 + random.nextInt(12), reads));
      }
      for (List<Change> ofKey : changes.values()) {
        if (random.nextBoolean() && ofKey.size() > 1) { // swaps the first and last writer
          Change first = ofKey.getFirst();
          Change last = ofKey.getLast();
          ofKey.set(0, new Change(first.offset(), true, last.writer()));
          ofKey.set(ofKey.size() - 1, new Change(last.offset(), true, first.writer()));
        }
      }
      for (Transaction each : transactions) {
        for (String key : KEYS) {
          List<Change> ofKey = changes.getOrDefault(key, List.of());
          if (random.nextInt(2) == 0) {
            int seen = random.nextInt(ofKey.size() + 1) - 1;
            each.reads().put(key, seen < 0 ? ABSENT : ofKey.get(seen).offset());
          }
        }
      }
    }

    boolean hasAnOrder() {
      return hasAnOrder(new ArrayList<>(), new HashMap<>());
    }

    /** Extends an order by each transaction that may come next. */
    private boolean hasAnOrder(List<Integer> order, Map<String, Integer> written) {
      if (order.size() == transactions.size()) {
        return true;
      }
      for (int next = 0; next < transactions.size(); next++) {
        if (!order.contains(next) && mayBeNext(next, order, written)) {
          Map<String, Integer> after = new HashMap<>(written);
          for (String key : KEYS) {
            for (Change change : changes.getOrDefault(key, List.of())) {
              if (change.writer() == next) {
                after.merge(key, 1, Integer::sum);
              }
            }
          }
          order.add(next);
          if (hasAnOrder(order, after)) {
            return true;
          }
          order.removeLast();
        }
      }
      return false;
    }

    private boolean mayBeNext(int next, List<Integer> order, Map<String, Integer> written) {
      for (int other = 0; other < transactions.size(); other++) {
        boolean mustBeBefore =
            transactions.get(other).returnTime() < transactions.get(next).invokeTime();
        if (mustBeBefore && !order.contains(other)) {
          return false;
        }
      }
      for (String key : KEYS) {
        List<Change> ofKey = changes.getOrDefault(key, List.of());
        int place = written.getOrDefault(key, 0);
        Long read = transactions.get(next).reads().get(key);
        if (read != null && read != (place == 0 ? ABSENT : ofKey.get(place - 1).offset())) {
          return false;
        }
        boolean writes = ofKey.stream().anyMatch(change -> change.writer() == next);
        if (writes && ofKey.get(place).writer() != next) {
          return false;
        }
      }
      return true;
    }
  }

  /** A fast machine makes this many in a round. An edge for each pair would not fit the heap. */
  @Example
  void aLongHistoryIsChecked() {
    List<Transaction> history = new ArrayList<>();
    for (long time = 0; time < 200_000; time += 2) {
      history.add(new Transaction(time, time + 1, new TreeMap<>()));
    }
    int last = history.size() - 1;
    Map<String, List<Change>> changes = Map.of("k", List.of(new Change(7, true, 0)));
    assertThat(SeveralLogsChecker.violationOrNull(changes, history, history.size())).isNull();

    history.get(last).reads().put("k", SeveralLogsChecker.ABSENT);
    assertThat(SeveralLogsChecker.violationOrNull(changes, history, history.size()))
        .contains("each must come before the next", history.get(last).toString());
  }

  @Property(tries = 3_000)
  void agreesWithASearch(@ForAll long seed) {
    Small history = new Small(new Random(seed));
    String violation =
        SeveralLogsChecker.violationOrNull(
            history.changes, history.transactions, history.transactions.size());
    assertThat(violation == null).as("%s", violation).isEqualTo(history.hasAnOrder());
  }

  @Example
  void tellsTheCycle() {
    SortedMap<String, Long> none = new TreeMap<>();
    SortedMap<String, Long> half = new TreeMap<>(Map.of("0/a", 5L, "1/a", ABSENT));
    String violation =
        SeveralLogsChecker.violationOrNull(
            Map.of("0/a", List.of(new Change(5, true, 0)), "1/a", List.of(new Change(9, true, 0))),
            List.of(new Transaction(1, 4, none), new Transaction(2, 3, half)),
            2);
    assertThat(violation).contains("each must come before the next", "[2..3 read");
  }
}
