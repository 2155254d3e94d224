package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.client.DistributedKVStore;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Scans with a limit in transactions, and the manual's job queue, on several shards. */
class LimitedScanTest extends ClassNodeTest {

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "q/3,q/7")));
    use(TestNodes.clientOf(node).deadline(Duration.ofMinutes(2)));
  }

  @BeforeEach
  void fill() {
    store.clear();
    List.of("q/2", "q/4", "q/6", "q/8").forEach(key -> store.put(key, "1"));
  }

  @ParameterizedTest
  @CsvSource({
    "1, q/1, 2",
    "1, q/2, 2",
    "1, q/20, 1",
    "2, q/3, 2",
    "2, q/5, 1",
    "4, q/9, 1",
    "5, q/9, 2"
  })
  void onlyAWriteUpToTheLastKeyIsAConflict(int limit, String written, int expectedRuns) {
    AtomicInteger runs = new AtomicInteger();
    store.transact(tx -> {
      tx.put("result", tx.scan("q/", limit).toString());
      if (runs.incrementAndGet() == 1) {
        store.put(written, "other");
      }
      return true;
    });
    assertThat(runs).hasValue(expectedRuns);
    assertThat(store.get("result")).isEqualTo(store.scan("q/", limit).toString());
  }

  @Test
  void aScanSeesTheOwnWritesAsTheCommitLeavesThem() {
    for (int seed = 0; seed < 60; seed++) {
      Random random = new Random(seed);
      int limit = 1 + seed % 5;
      Map<String, String> seen =
          store.transact(tx -> {
            for (int i = 0; i < 4; i++) {
              String key = "q/" + random.nextInt(10);
              switch (random.nextInt(6)) {
                case 0 -> tx.clear(key);
                case 1, 2 -> tx.delete(key);
                case 3 -> tx.put(key, "7");
                default -> tx.increment(key, 2);
              }
            }
            return tx.scan("q/", limit);
          });
      assertThat(seen).as("seed " + seed).containsExactlyEntriesOf(store.scan("q/", limit));
    }
  }

  @Test
  void theLastKeyMayHaveTheLargestSize() {
    String longest = "r".repeat(64 << 10);
    store.put(longest, "1");
    Map<String, String> seen = store.transact(tx -> tx.scan("r", 1));
    assertThat(seen).containsOnlyKeys(longest);
  }

  @Test
  void aLimitIsPositive() {
    assertThatThrownBy(() -> store.scan("q/", 0)).hasMessageContaining("1 or more");
    assertThatThrownBy(() -> store.transact(tx -> tx.scan("q/", -1)))
        .hasMessageContaining("1 or more");
  }

  @Test
  void theManualsQueueFinishesEveryJobOnceThoughWorkersAbandonSome(@TempDir Path classes)
      throws Exception {
    String page = Files.readString(Path.of("../../docs/use/java-client.md"));
    int start = page.indexOf("record JobQueue");
    String program =
        """
        import io.cairn.client.*;
        import java.time.*;
        import java.util.*;
        public class Worker {
          public static void run(DistributedKVStore store, int first, List<Integer> done) {
            %s
            JobQueue queue = new JobQueue(store, "jobs/");
            for (int job = first; job < first + 20; job++) queue.add("" + job);
            queue.claim(2, Duration.ofMillis(1));
            while (store.count("jobs/") > 0) {
              queue.claim(3, Duration.ofHours(1)).forEach((key, job) -> {
                done.add(Integer.valueOf(job));
                queue.finish(key, job);
              });
            }
          }
        }
        """
            .formatted(page.substring(start, page.indexOf("```", start)));
    Path source = Files.writeString(classes.resolve("Worker.java"), program);
    assertThat(
            ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", source.toString()))
        .isZero();

    List<Integer> done = new CopyOnWriteArrayList<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
      var run =
          loader
              .loadClass("Worker")
              .getMethod("run", DistributedKVStore.class, int.class, List.class);
      for (Future<?> worker :
          Stream.of(0, 20, 40)
              .map(first -> threads.submit(() -> run.invoke(null, store, first, done)))
              .toList()) {
        worker.get();
      }
    } finally {
      threads.shutdownNow();
    }
    assertThat(done).containsExactlyInAnyOrderElementsOf(IntStream.range(0, 60).boxed().toList());
  }
}
