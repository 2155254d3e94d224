package io.cairn.replication.simulator.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that transactions over several logs are strictly serializable. Versions are offsets, so
 * the order in which a key was written is known, and nothing has to be searched. The relation
 * "comes before" between transactions must have no cycle. One transaction comes before another if
 *
 * <ul>
 *   <li>it wrote a version that the other read or replaced,
 *   <li>it read a version that the other replaced, or
 *   <li>it had returned before the other began.
 * </ul>
 */
public final class SeveralLogsChecker {
  /** The version of a key that does not exist. */
  public static final long ABSENT = -1;

  /**
   * A transaction of a client.
   *
   * @param returnTime {@link Long#MAX_VALUE} if the client does not know whether it committed
   * @param reads the version of each key that it read
   */
  public record Transaction(long invokeTime, long returnTime, SortedMap<String, Long> reads) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "[%d..%d read %s]", invokeTime, returnTime, reads);
    }
  }

  /**
   * A change of a key in a committed log.
   *
   * @param exists false if the key was deleted
   * @param writer the index of its transaction. Writers that are not among the transactions have
   *     larger numbers.
   */
  public record Change(long offset, boolean exists, int writer) {}

  private final List<Transaction> transactions;
  private final int writers;

  /** The edges of each writer, and after them those of each {@linkplain #addTimes moment}. */
  private final List<List<Integer>> next = new ArrayList<>();

  private SeveralLogsChecker(List<Transaction> transactions, int writers) {
    this.transactions = transactions;
    this.writers = writers;
    for (int i = 0; i < writers; i++) {
      next.add(new ArrayList<>());
    }
  }

  /**
   * Describes a violation, such as a cycle of "comes before"; null if there is none.
   *
   * @param changes of each key, in the order of its log
   * @param writers the total number of writers, including the transactions
   */
  public static @Nullable String violationOrNull(
      Map<String, List<Change>> changes, List<Transaction> transactions, int writers) {
    SeveralLogsChecker checker = new SeveralLogsChecker(transactions, writers);
    changes.values().forEach(checker::addWrites);
    checker.addTimes();
    for (int i = 0; i < transactions.size(); i++) {
      for (Map.Entry<String, Long> read : transactions.get(i).reads().entrySet()) {
        String wrong =
            checker.addRead(i, read.getValue(), changes.getOrDefault(read.getKey(), List.of()));
        if (wrong != null) {
          return "not serializable: " + read.getKey() + " " + wrong + ": " + transactions.get(i);
        }
      }
    }
    return checker.cycleOrNull();
  }

  private void addEdge(int before, int after) {
    if (before != after) {
      next.get(before).add(after);
    }
  }

  private void addWrites(List<Change> ofKey) {
    for (int i = 1; i < ofKey.size(); i++) {
      addEdge(ofKey.get(i - 1).writer(), ofKey.get(i).writer());
    }
  }

  /**
   * Chains the moments at which transactions began, and puts each transaction between its own
   * moment and the first one after its return. That orders all pairs with a linear number of edges.
   */
  private void addTimes() {
    TreeMap<Long, Integer> moments = new TreeMap<>();
    for (long time :
        transactions.stream().map(Transaction::invokeTime).sorted().distinct().toList()) {
      int moment = next.size();
      next.add(new ArrayList<>());
      if (!moments.isEmpty()) {
        addEdge(moment - 1, moment);
      }
      moments.put(time, moment);
    }
    for (int i = 0; i < transactions.size(); i++) {
      addEdge(Objects.requireNonNull(moments.get(transactions.get(i).invokeTime())), i);
      Map.Entry<Long, Integer> after = moments.higherEntry(transactions.get(i).returnTime());
      if (after != null) {
        addEdge(i, after.getValue());
      }
    }
  }

  /** Adds the edges of a read. Returns why the version cannot have been read, or null. */
  private @Nullable String addRead(int reader, long version, List<Change> ofKey) {
    int place = version == ABSENT ? onlyAbsenceOrMinusTwo(ofKey) : indexOf(version, ofKey);
    if (place == -2) {
      return version == ABSENT ? null : "never had version " + version;
    }
    if (place >= 0 && ofKey.get(place).writer() == reader) {
      return "was read as the transaction itself wrote it";
    }
    if (place >= 0) {
      addEdge(ofKey.get(place).writer(), reader);
    }
    if (place + 1 < ofKey.size()) {
      addEdge(reader, ofKey.get(place + 1).writer());
    }
    return null;
  }

  private static int indexOf(long version, List<Change> ofKey) {
    for (int i = 0; i < ofKey.size(); i++) {
      if (ofKey.get(i).offset() == version && ofKey.get(i).exists()) {
        return i;
      }
    }
    return -2;
  }

  /**
   * Returns -1 if the key was absent only before its first change. Returns -2 if it was ever
   * deleted, because it is then unknown which absence a read saw.
   */
  private static int onlyAbsenceOrMinusTwo(List<Change> ofKey) {
    boolean deleted = ofKey.stream().anyMatch(change -> !change.exists());
    return deleted ? -2 : -1;
  }

  private @Nullable String cycleOrNull() {
    int[] state = new int[next.size()]; // 0: not seen, 1: on the path, 2: done
    int[] taken = new int[next.size()];
    for (int start = 0; start < next.size(); start++) {
      Deque<Integer> path = new ArrayDeque<>();
      if (state[start] == 0) {
        path.addLast(start);
        state[start] = 1;
      }
      while (!path.isEmpty()) {
        int last = path.getLast();
        if (taken[last] == next.get(last).size()) {
          state[last] = 2;
          path.removeLast();
          continue;
        }
        int following = next.get(last).get(taken[last]++);
        if (state[following] == 1) {
          return cycle(path, following);
        }
        if (state[following] == 0) {
          state[following] = 1;
          path.addLast(following);
        }
      }
    }
    return null;
  }

  private String cycle(Deque<Integer> path, int from) {
    StringBuilder text = new StringBuilder("not serializable, each must come before the next:");
    boolean inside = false;
    for (int each : path) {
      inside |= each == from;
      if (inside && each < writers) {
        text.append("\n  ")
            .append(each)
            .append(' ')
            .append(each < transactions.size() ? transactions.get(each) : "(a single write)");
      }
    }
    return text.toString();
  }
}
