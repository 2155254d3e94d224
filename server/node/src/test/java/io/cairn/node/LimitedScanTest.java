package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.Tuple;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SequencedMap;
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

/**
 * Pages of a range, inside and outside of transactions, and the manual's job queue, on several
 * shards.
 */
class LimitedScanTest extends ClassNodeTest {

  private static final ScanOptions QUEUE = ScanOptions.in(KeyRange.prefix("q/"));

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

  @ParameterizedTest
  @CsvSource({
    "false, q/4, 1, q/4, 1",
    "false, q/4, 1, q/40, 2",
    "false, q/4, 1, q/6, 2",
    "false, q/4, 1, q/60, 1",
    "false, q/4, 0, q/9, 2",
    "false, q/4, 0, q/1, 1",
    "true, '', 1, q/9, 2",
    "true, '', 1, q/8, 2",
    "true, '', 1, q/79, 1",
    "true, q/8, 2, q/8, 1",
    "true, q/8, 2, q/7, 2",
    "true, q/8, 2, q/39, 1",
    "true, q/4, 2, q/1, 2",
    "true, q/4, 2, q, 1",
    "false, r, 1, q/9, 1",
    "true, a, 1, q/1, 1"
  })
  void onlyAWriteToAKeyThatThePageHasPassedIsAConflict(
      boolean reverse, String after, int limit, String written, int expectedRuns) {
    ScanOptions page = (reverse ? QUEUE.reversed() : QUEUE).after(after).limit(limit);
    AtomicInteger runs = new AtomicInteger();
    store.transact(tx -> {
      tx.put("result", tx.scan(page).toString());
      if (runs.incrementAndGet() == 1) {
        store.put(written, "other");
      }
      return true;
    });
    assertThat(runs).hasValue(expectedRuns);
    assertThat(store.get("result")).isEqualTo(store.scan(page).toString());
  }

  @Test
  void pagesOfTextFollowEachOtherInBothDirections() {
    ScanOptions range = ScanOptions.in(KeyRange.between("q/2", "q/8")).limit(2);
    assertThat(store.scan(range).keySet()).containsExactly("q/2", "q/4");
    assertThat(store.scan(range.after("q/4")).keySet()).containsExactly("q/6");
    assertThat(store.scan(range.reversed()).keySet()).containsExactly("q/6", "q/4");
    assertThat(store.scan(range.reversed().after("q/4")).keySet()).containsExactly("q/2");
    try (var entries = store.entryStream(ScanOptions.in(KeyRange.from("q/5")).reversed())) {
      assertThat(entries).containsExactly(Map.entry("q/8", "1"), Map.entry("q/6", "1"));
    }
  }

  @Test
  void tuplesAreKeysOfTheTextApi() {
    Tuple ann = Tuple.of("order", "ann");
    Tuple other = Tuple.of("order", "ann\0", 1);
    store.put(other, "other");
    List.of(200, 9, -1).forEach(id -> store.put(ann.append(id), "" + id));
    assertThat(store.increment(ann.append(10), 10)).isEqualTo(10);
    store.delete(ann.append(-1));
    ScanOptions newest = ScanOptions.in(ann.range()).reversed();
    assertThat(store.scanTuples(newest).values()).containsExactly("200", "10", "9");
    assertThat(store.scanTuples(newest.after(ann.append(200)).limit(1)))
        .isEqualTo(Map.of(ann.append(10), "10"));
    assertThat(store.scanTuples(ScanOptions.in(KeyRange.between(ann.append(10), ann.append(200)))))
        .containsOnlyKeys(ann.append(10));

    store.transact(tx -> {
      tx.delete(ann.append(200));
      tx.increment(ann.append(9), 1);
      assertThat(tx.scanTuples(newest).values()).containsExactly("10", "10");
      tx.clear(ann.range());
      tx.put(ann, "own");
      assertThat(tx.multiGetTuples(List.of(other, ann.append(9), ann)).values())
          .containsExactly("other", "own");
      assertThat(tx.exists(ann.append(10))).isFalse();
      return tx.get(other);
    });
    assertThat(store.get(ann)).isEqualTo("own");
    store.clear(ann.range());
    assertThat(store.exists(ann)).isFalse();
    assertThat(store.multiGetTuples(List.of(ann, other))).containsOnlyKeys(other);
    assertThatThrownBy(() -> store.scanTuples(QUEUE)).hasMessageContaining("not a tuple");
    assertThatThrownBy(() -> store.clear(Tuple.of().range())).hasMessageContaining("all keys");
  }

  @Test
  void aClearOfAnEmptyRangeDoesNothing() {
    store.transact(tx -> {
      tx.clear(KeyRange.between("q/4", "q/4"));
      return tx.get("q/4");
    });
    store.transact(tx -> {
      tx.put("q/4", "2");
      tx.clear(KeyRange.between("q/4", "q/4"));
      return true;
    });
    assertThat(store.scan("q/").values()).containsExactly("1", "2", "1", "1");
  }

  @Test
  void aMultiGetSeesTheOwnWritesAndChecksEachKeyThatItHasRead() {
    List<String> keys = List.of("q/8", "q/1", "q/2", "q/4", "q/6", "q/8");
    List<String> seen = new ArrayList<>();
    store.transact(tx -> {
      tx.put("q/2", "own");
      tx.delete("q/4");
      tx.increment("q/6", 2);
      seen.add(tx.multiGet(keys).toString());
      store.putIfAbsent("q/1", "new");
      return tx.multiGet(List.of());
    });
    assertThat(seen).containsExactly("{q/8=1, q/2=own, q/6=3}", "{q/8=1, q/1=new, q/2=own, q/6=3}");
  }

  @Test
  void aScanSeesTheOwnWritesAsTheCommitLeavesThem() {
    for (int seed = 0; seed < 60; seed++) {
      Random random = new Random(seed);
      ScanOptions page =
          (seed % 2 == 0 ? QUEUE : QUEUE.reversed())
              .after(seed % 3 == 0 ? "" : "q/" + random.nextInt(10))
              .limit(seed % 5);
      SequencedMap<String, String> seen =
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
            return tx.scan(page);
          });
      assertThat(seen).as("seed " + seed).containsExactlyEntriesOf(store.scan(page));
    }
  }

  @Test
  void theLastKeyMayHaveTheLargestSize() {
    String longest = "r".repeat(64 << 10);
    store.put(longest, "1");
    Map<String, String> seen = store.transact(tx -> tx.scan("r", 1));
    assertThat(seen).containsOnlyKeys(longest);
    ScanOptions rest = ScanOptions.all().after(longest);
    assertThat(store.<Boolean>transact(tx -> tx.scan(rest).isEmpty())).isTrue();
  }

  @Test
  void aScanInATransactionTakesNoOtherLevel() {
    assertThatThrownBy(() -> store.transact(tx -> tx.scan(QUEUE.at(ConsistencyLevel.EVENTUAL))))
        .hasMessageContaining("leave out EVENTUAL");
    assertThatThrownBy(() -> store.transact(tx -> tx.scan(QUEUE.atOneMoment())))
        .hasMessageContaining("leave out atOneMoment()");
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
