package io.cairn.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.client.TextTransaction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Functions of {@code transact} that use other threads, or leave work for later. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TransactionFunctionsTest extends OwnNodeTest {

  private static final List<String> KEYS =
      IntStream.range(0, 40).mapToObj(i -> "stock/" + i).toList();

  private record Receipt(String id, Object credit) {}

  /** Runs a function for each key on a virtual thread, and adds up the results. */
  private static long sumInParallel(Function<String, Long> function) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<CompletableFuture<Long>> results =
          KEYS.stream()
              .map(key -> CompletableFuture.supplyAsync(() -> function.apply(key), threads))
              .toList();
      return results.stream().mapToLong(CompletableFuture::join).sum();
    }
  }

  @Test
  void everyKeyThatParallelThreadsHaveReadIsChecked() {
    start();
    KEYS.forEach(key -> store.put(key, "0"));
    for (int trial = 1; trial <= 200; trial++) {
      String changed = KEYS.get(trial % KEYS.size());
      AtomicInteger runs = new AtomicInteger();
      long total =
          store.transact(tx -> {
            long sum = sumInParallel(key -> Long.valueOf(requireNonNull(tx.get(key))));
            if (runs.incrementAndGet() == 1) {
              store.increment(changed, 1);
            }
            return sum;
          });
      assertThat(total).isEqualTo(trial);
    }
  }

  @Test
  void parallelThreadsScanAndWrite() {
    start(Map.of("split-keys", "stock/2"));
    store.transact(tx ->
        sumInParallel(key -> {
          tx.put(key, "1");
          IntStream.range(0, 1_000).forEach(_ -> tx.increment("count", 1));
          assertThat(tx.scan("stock/")).containsEntry(key, "1");
          return 0L;
        }));
    assertThat(store.get("count")).isEqualTo("40000");
    assertThat(store.count("stock/")).isEqualTo(40);
  }

  @Test
  @SuppressWarnings("FutureReturnValueIgnored") // the mistake that is tested
  void aResultWithUnfinishedWorkWritesNothing() {
    start();
    CompletableFuture<String> gate = new CompletableFuture<>();
    List<Function<Runnable, Object>> results =
        List.of(
            gate::thenRunAsync,
            credit -> gate.thenRun(credit).minimalCompletionStage(),
            credit -> new FutureTask<>(credit, "never run"),
            _ -> CompletableFuture.failedFuture(new ArithmeticException()),
            credit -> CompletableFuture.completedFuture(gate.thenRun(credit)),
            credit -> List.of(Optional.of(gate.thenRun(credit))),
            credit -> Map.of("credit", new Object[] {gate.thenRun(credit)}),
            credit -> new Receipt("7", gate.thenRun(credit)),
            credit -> Thread.ofVirtual().unstarted(credit),
            credit -> Stream.of(credit).peek(Runnable::run),
            credit -> Stream.of(credit).peek(Runnable::run).iterator(),
            _ -> new SubmissionPublisher<>(),
            credit -> credit,
            credit -> (Supplier<Runnable>) () -> credit);
    for (Function<Runnable, Object> result : results) {
      assertThatThrownBy(() -> store.transact(tx -> debit(tx, result)))
          .as("result %d", results.indexOf(result))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("nothing was written");
    }
    gate.complete("open");
    assertThat(store.keys()).isEmpty();
  }

  @Test
  void aResultWithFinishedWorkCommits() {
    start();
    store.transact(tx ->
        debit(
            tx,
            credit -> {
              CompletableFuture<?> done = CompletableFuture.runAsync(credit);
              done.join();
              return new Receipt("7", List.of(done));
            }));
    assertThat(store.scan("")).containsOnlyKeys("a", "b");

    AtomicInteger mails = new AtomicInteger();
    Runnable afterCommit = mails::incrementAndGet;
    store.transact(tx -> debit(tx, _ -> afterCommit));
    Stream<String> keys = store.transact(tx -> tx.scan("").keySet().stream());
    assertThat(keys).containsExactly("a", "b");
  }

  private static Object debit(TextTransaction tx, Function<Runnable, Object> result) {
    tx.put("a", "90");
    return result.apply(() -> tx.put("b", "110"));
  }

  @Test
  void anEmptyPrefixClearsNothing() {
    start();
    store.put("a", "1");
    assertThatThrownBy(() ->
            store.transact(tx -> {
              tx.clear("");
              return 0;
            }))
        .hasMessageContaining("KeyRange.all()");
    assertThat(store.keys()).containsExactly("a");
  }
}
