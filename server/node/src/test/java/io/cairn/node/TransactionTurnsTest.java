package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.Codec;
import io.cairn.client.TextTransaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Budgets for the runs of a client's transactions on busy keys. See also TurnsTest. */
class TransactionTurnsTest extends ClassNodeTest {

  private final AtomicInteger runs = new AtomicInteger();
  private final AtomicInteger gets = new AtomicInteger();

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "n/2")));
    use(
        TestNodes.clientOf(node)
            .deadline(Duration.ofMinutes(1))
            .listener((call, _, _, _) -> gets.addAndGet(call.equals("Get") ? 1 : 0)));
  }

  @BeforeEach
  void empty() {
    store.clear();
    runs.set(0);
    gets.set(0);
  }

  private static void crowd(int threads, IntConsumer call) {
    try (ExecutorService pool = Executors.newVirtualThreadPerTaskExecutor()) {
      IntStream.range(0, threads)
          .mapToObj(i -> CompletableFuture.runAsync(() -> call.accept(i), pool))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }

  private static long add(TextTransaction tx, String key, long delta) {
    String before = tx.get(key);
    long sum = (before == null ? 0 : Long.parseLong(before)) + delta;
    tx.put(key, "" + sum);
    return sum;
  }

  @Test
  void fiveHundredThreadsOnOneKeyRunAboutOnceEach() {
    crowd(
        500,
        i ->
            store.transact(tx -> {
              runs.incrementAndGet();
              tx.put("a/" + i, "receipt");
              return add(tx, "n/0", 1);
            }));
    assertThat(store.get("n/0")).isEqualTo("500");
    assertThat(runs).hasValueLessThan(750);
    assertThat(gets).as("each turn passes its value on").hasValueLessThan(750);
  }

  @Test
  void transactionsAndAMapShareTheLineWithReaders() {
    ConcurrentMap<String, Long> numbers = store.map("n/", Codec.TEXT, Codec.LONG);
    crowd(
        150,
        i -> {
          if (i % 3 == 0) {
            numbers.compute(
                "0",
                (_, old) -> {
                  runs.incrementAndGet();
                  return old == null ? 1 : old + 1;
                });
          } else {
            store.transact(tx -> {
              runs.incrementAndGet();
              return i % 3 == 1 ? add(tx, "n/0", 1) : tx.get("n/0") + tx.get("other");
            });
          }
        });
    assertThat(numbers).containsEntry("0", 100L);
    assertThat(runs).hasValueLessThan(3 * 150);
  }

  @Test
  void transfersInOppositeDirectionsAllCommit() {
    crowd(
        120,
        i ->
            store.transact(tx -> {
              runs.incrementAndGet();
              return add(tx, "n/" + i % 4, -1) + add(tx, "n/" + (i + 1 + i / 4 % 3) % 4, 1);
            }));
    assertThat(store.scan("n/").values()).containsExactly("0", "0", "0", "0");
    assertThat(runs).hasValueLessThan(6 * 120);
  }

  @Test
  void workersTakeTurnsAtTheHeadOfAQueue() {
    List<String> jobs = IntStream.range(0, 100).mapToObj(i -> "q/" + i).toList();
    store.putAll(jobs.stream().map(job -> Map.entry(job, "")).toList());
    crowd(
        100,
        _ ->
            store.transact(tx -> {
              runs.incrementAndGet();
              tx.scan("q/", 1).keySet().forEach(tx::delete);
              return true;
            }));
    assertThat(store.count("q/")).isZero();
    assertThat(runs).hasValueLessThan(3 * 100);
  }
}
