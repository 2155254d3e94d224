package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.replication.simulator.history.SeveralLogsChecker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Threads that append numbers to lists in two shards while faults occur. Each transaction reads
 * some lists and appends its number to some of them.
 *
 * <p>A list records the order of its own changes, so the check relies on neither the store's
 * versions nor its clock. Every list that was read must be a prefix of the final list, and all
 * transactions together must be strictly serializable. The idea is that of Jepsen's list-append
 * workload (Kingsbury, Alvaro: "Elle", VLDB 2020).
 */
final class ListAppends {
  private static final int LISTS = 5;

  /**
   * The pause between transactions. It keeps the lists short, because each append writes the whole
   * list.
   */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * A transaction.
   *
   * @param returned {@link Long#MAX_VALUE} if the outcome is unknown
   * @param read the numbers of each list that it read
   * @param appended the lists to which it appended its number, if it committed
   */
  record Append(
      int number,
      long invoked,
      long returned,
      SortedMap<String, List<Integer>> read,
      List<String> appended) {}

  private final List<String> lists = new ArrayList<>();
  private final AtomicInteger numbers = new AtomicInteger();
  private final List<Append> history = Collections.synchronizedList(new ArrayList<>());
  private final ClientThreads threads;

  /**
   * @param prefixes those of the lists, each for another shard
   */
  ListAppends(Clients clients, List<String> prefixes, Random random) {
    for (int i = 0; i < LISTS; i++) {
      lists.add(prefixes.get(i % prefixes.size()) + "/" + i);
    }
    threads =
        new ClientThreads(
            "list-appends",
            clients,
            client -> {
              Random own = new Random(random.nextLong());
              return () -> {
                append(client, own);
                LockSupport.parkNanos(PAUSE_NANOS);
              };
            });
  }

  private void append(CairnClient client, Random random) {
    int number = numbers.incrementAndGet();
    List<String> chosen = new ArrayList<>(lists);
    Collections.shuffle(chosen, random);
    List<String> read = chosen.subList(0, 1 + random.nextInt(3));
    List<String> appended = read.subList(0, random.nextInt(read.size() + 1));
    SortedMap<String, List<Integer>> seen = new TreeMap<>();
    long invoked = System.nanoTime();
    long returned = Long.MAX_VALUE;
    try {
      client.transact(tx -> {
        seen.clear(); // it runs again after a conflict
        for (String list : read) {
          seen.put(list, numbers(tx.get(list.getBytes(UTF_8))));
        }
        for (String list : appended) {
          tx.put(list.getBytes(UTF_8), text(seen.get(list), number));
        }
        return seen;
      });
      returned = System.nanoTime();
    } catch (CairnException fault) {
      // The outcome is unknown. The final lists show whether it committed.
    }
    history.add(new Append(number, invoked, returned, seen, List.copyOf(appended)));
  }

  private static List<Integer> numbers(byte @Nullable [] list) {
    List<Integer> numbers = new ArrayList<>();
    if (list != null) {
      for (String number : new String(list, UTF_8).split(" ", -1)) {
        numbers.add(Integer.valueOf(number));
      }
    }
    return numbers;
  }

  private static byte[] text(@Nullable List<Integer> before, int number) {
    StringBuilder text = new StringBuilder();
    if (before != null) {
      before.forEach(each -> text.append(each).append(' '));
    }
    return text.append(number).toString().getBytes(UTF_8);
  }

  void stop() throws InterruptedException {
    threads.stop();
  }

  /** Ends the threads. Returns what was wrong. */
  List<String> check(CairnClient client) throws InterruptedException {
    stop();
    SortedMap<String, List<Integer>> last = new TreeMap<>();
    client.transact(tx -> {
      lists.forEach(list -> last.put(list, numbers(tx.get(list.getBytes(UTF_8)))));
      lists.forEach(list -> tx.delete(list.getBytes(UTF_8)));
      return last;
    });
    String violation = violationOrNull(history, last);
    return violation == null ? List.of() : List.of(violation);
  }

  /** Describes the first violation; null if there is none. */
  static @Nullable String violationOrNull(
      List<Append> history, SortedMap<String, List<Integer>> last) {
    List<SeveralLogsChecker.Transaction> transactions = new ArrayList<>();
    Map<Integer, Integer> writers = new TreeMap<>();
    for (Append append : history) {
      long found = append.appended.stream().filter(has(last, append.number)).count();
      boolean known = append.returned < Long.MAX_VALUE;
      if (found < append.appended.size() && (known || found > 0)) {
        return "only " + found + " of its lists have the number of " + append;
      }
      if (!known && found == 0) {
        continue; // it was not done, or has changed nothing
      }
      SortedMap<String, Long> reads = new TreeMap<>();
      for (Map.Entry<String, List<Integer>> read : append.read.entrySet()) {
        List<Integer> whole = last.getOrDefault(read.getKey(), List.of());
        int length = read.getValue().size();
        if (length > whole.size() || !whole.subList(0, length).equals(read.getValue())) {
          return read.getKey()
              + " is "
              + whole
              + " in the end, which does not begin as in "
              + append;
        }
        reads.put(read.getKey(), length - 1L); // before the first number, it is absent
      }
      writers.put(append.number, transactions.size());
      transactions.add(new SeveralLogsChecker.Transaction(append.invoked, append.returned, reads));
    }
    Map<String, List<SeveralLogsChecker.Change>> changes = new TreeMap<>();
    for (Map.Entry<String, List<Integer>> list : last.entrySet()) {
      List<SeveralLogsChecker.Change> ofList = new ArrayList<>();
      for (int number : list.getValue()) {
        Integer writer = writers.get(number);
        if (writer == null || list.getValue().indexOf(number) < ofList.size()) {
          return list.getKey() + " has " + number + " twice, or nobody appended it there";
        }
        ofList.add(new SeveralLogsChecker.Change(ofList.size(), true, writer));
      }
      changes.put(list.getKey(), ofList);
    }
    return SeveralLogsChecker.violationOrNull(changes, transactions, transactions.size());
  }

  private static Predicate<String> has(SortedMap<String, List<Integer>> last, int number) {
    return list -> last.getOrDefault(list, List.of()).contains(number);
  }

  int count() {
    return history.size();
  }
}
