package io.cairn.node;

import static io.cairn.client.ConsistencyLevel.EVENTUAL;
import static io.cairn.client.WriteOption.expireAfter;
import static io.cairn.client.WriteOption.keepExpiry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.testing.ConcurrentMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import com.google.protobuf.ByteString;
import io.cairn.client.Bounds;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.IncrementResult;
import io.cairn.client.MicrometerListener;
import io.cairn.client.Tuple;
import io.cairn.client.Txn;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SplitShard;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import junit.framework.TestFailure;
import junit.framework.TestResult;
import junit.framework.TestSuite;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The everyday shapes of the Java client, on a node with several shards. */
class StoreShapesTest extends ClassNodeTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final long HOUR_MILLIS = HOUR.toMillis() + 1;

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "ttl/m,user/5")));
  }

  private long ttlMillis(String key) {
    return requireNonNull(store.client().get(key.getBytes(UTF_8))).ttlMillis();
  }

  private void split(String key) {
    SplitShard.Builder split = SplitShard.newBuilder().setAt(ByteString.copyFromUtf8(key));
    store.client().change(ChangeRequest.newBuilder().setSplitShard(split).build());
  }

  @Test
  void theMapKeepsTheContractOfAConcurrentMap() throws InterruptedException {
    TestStringMapGenerator maps =
        new TestStringMapGenerator() {
          private final AtomicInteger made = new AtomicInteger();

          @Override
          protected Map<String, String> create(Map.Entry<String, String>[] entries) {
            Map<String, String> map =
                store.map("map/" + made.incrementAndGet() + "/", Codec.TEXT, Codec.TEXT);
            Stream.of(entries).forEach(each -> map.putAll(Map.ofEntries(each)));
            return map;
          }

          @Override
          public List<Map.Entry<String, String>> order(List<Map.Entry<String, String>> entries) {
            return entries.stream().sorted(Map.Entry.comparingByKey()).toList();
          }
        };
    TestResult result = new TestResult();
    TestSuite suite =
        ConcurrentMapTestSuiteBuilder.using(maps)
            .named("map")
            .withFeatures(
                MapFeature.GENERAL_PURPOSE,
                CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                CollectionFeature.KNOWN_ORDER,
                CollectionSize.ANY)
            .createTestSuite();
    // Each test has keys of its own. Side by side they share the fsyncs of the log.
    ExecutorService threads = Executors.newFixedThreadPool(16);
    leaves(suite).forEach(test -> threads.execute(() -> test.run(result)));
    threads.shutdown();
    assertThat(threads.awaitTermination(5, TimeUnit.MINUTES)).isTrue();
    assertThat(result.runCount()).isGreaterThan(900);
    assertThat(
            Stream.of(result.errors(), result.failures())
                .flatMap(each -> Collections.list(each).stream())
                .map(TestFailure::toString))
        .isEmpty();
  }

  private static Stream<junit.framework.Test> leaves(junit.framework.Test test) {
    return test instanceof TestSuite suite
        ? Collections.list(suite.tests()).stream().flatMap(StoreShapesTest::leaves)
        : Stream.of(test);
  }

  @Test
  void mergesAreAtomicWhileTheShardSplits() {
    ConcurrentMap<Integer, Long> counts = store.map("count/", Codec.INTEGER, Codec.LONG);
    Runnable count = () -> IntStream.range(0, 40).forEach(i -> counts.merge(i % 4, 1L, Long::sum));
    List<CompletableFuture<Void>> threads =
        Stream.generate(() -> CompletableFuture.runAsync(count, task -> new Thread(task).start()))
            .limit(3)
            .toList();
    split("count/2");
    threads.forEach(CompletableFuture::join);
    assertThat(counts).isEqualTo(Map.of(0, 30L, 1, 30L, 2, 30L, 3, 30L));
    assertThat(store.increment("count/3", 1)).isEqualTo(31);
  }

  @Test
  void anIteratorReadsAllPagesAcrossASplit() {
    Map<String, String> expected = new TreeMap<>();
    Txn all = new Txn();
    for (int i = 0; i < 400; i++) {
      expected.put("" + i, "value " + i);
      all.put("page/" + i, "value " + i);
    }
    store.txn(all);
    List<Map.Entry<String, String>> read = new ArrayList<>();
    Iterator<Map.Entry<String, String>> entries =
        store.map("page/", Codec.TEXT, Codec.TEXT).entrySet().iterator();
    read.add(entries.next());
    split("page/3");
    entries.forEachRemaining(read::add);
    assertThat(read).containsExactlyElementsOf(expected.entrySet());
  }

  @Test
  void aMapHasItsCodecsAndItsTimeToLive() {
    ConcurrentMap<String, byte[]> files =
        store.map("file/", Codec.TEXT, Codec.BYTES, expireAfter(HOUR));
    files.put("a", new byte[] {-1});
    assertThat(files.replace("a", new byte[] {-1}, new byte[0])).isTrue();
    assertThat(files.get("a")).isEmpty();
    assertThat(ttlMillis("file/a")).isBetween(1L, HOUR_MILLIS);
    assertThatThrownBy(() -> store.map("", Codec.TEXT, Codec.TEXT)).hasMessageContaining("empty");
    assertThatThrownBy(() -> store.map("a/", Codec.TEXT, Codec.TEXT, EVENTUAL))
        .hasMessageContaining("always STRONG");
  }

  @Test
  void aPrefixIsScannedCountedAndCleared() {
    List.of("user/1", "user/7", "user0").forEach(key -> store.put(key, "of " + key));
    assertThat(store.scan("user/"))
        .containsExactly(entry("user/1", "of user/1"), entry("user/7", "of user/7"));
    assertThat(store.count("user/")).isEqualTo(2);
    assertThat(store.multiGet(List.of("user/7", "user/2", "user/1")).keySet())
        .containsExactly("user/7", "user/1");
    assertThatThrownBy(() -> store.clearPrefix("")).hasMessageContaining("every key");
    store.clearPrefix("user/");
    assertThat(store.scan("user")).containsOnlyKeys("user0");
  }

  @Test
  void writesReturnThePreviousValue() {
    assertThat(store.getAndPut("swap", "1")).isNull();
    assertThat(store.getAndPut("swap", "2")).isEqualTo("1");
    assertThat(store.getAndDelete("swap")).isEqualTo("2");
    assertThat(store.getAndDelete("swap")).isNull();
  }

  @Test
  void anIncrementStaysWithinItsBounds() {
    assertThat(store.tryIncrement("seats", -1, Bounds.atLeast(0)))
        .isEqualTo(new IncrementResult(false, 0, 0));
    assertThat(store.exists("seats")).isFalse();

    Tuple calls = Tuple.of("calls", 7);
    IncrementResult first = store.tryIncrement(calls, 2, Bounds.atMost(2), expireAfter(HOUR));
    IncrementResult second =
        client.async().tryIncrement(calls.pack(), 1, Bounds.between(0, 2)).join();
    assertThat(List.of(first, second))
        .allSatisfy(result -> assertThat(result.ttlMillis()).isBetween(1L, HOUR_MILLIS))
        .allMatch(result -> result.value() == 2)
        .map(IncrementResult::applied)
        .containsExactly(true, false);
    store.delete(calls);

    assertThatThrownBy(() -> Bounds.between(2, 1)).hasMessageContaining("2 > 1");
    assertThatThrownBy(() -> store.tryIncrement("seats", 1, Bounds.atMost(1), EVENTUAL))
        .hasMessageContaining("always STRONG");
  }

  @Test
  void anExpiryIsKeptOrOnlyExtended() {
    Duration day = Duration.ofDays(1);
    store.put("ttl/a", "1", expireAfter(HOUR), keepExpiry());
    store.put("ttl/z", "1");
    store.put("ttl/a", "2", keepExpiry());
    store.replace("ttl/a", "2", "3", keepExpiry(), expireAfter(day));
    store.txn(
        new Txn()
            .put("ttl/z", "4", keepExpiry(), expireAfter(day))
            .put("ttl/a", "4", keepExpiry()));
    assertThat(ttlMillis("ttl/a")).isBetween(1L, HOUR_MILLIS);
    assertThat(ttlMillis("ttl/z")).isZero();

    assertThat(store.extendExpiry("ttl/a", day)).isTrue();
    assertThat(store.extendExpiry("ttl/a", HOUR)).isTrue();
    assertThat(store.extendExpiry("ttl/z", HOUR)).isTrue();
    assertThat(store.extendExpiry("ttl/none", HOUR)).isFalse();
    assertThat(ttlMillis("ttl/a")).isGreaterThan(HOUR_MILLIS);
    assertThat(ttlMillis("ttl/z")).isZero();
    assertThat(store.scan("ttl/")).isEqualTo(Map.of("ttl/a", "4", "ttl/z", "4"));

    store.transact(tx -> {
      tx.delete("ttl/a");
      tx.put("ttl/a", "5", keepExpiry());
      tx.put("ttl/z", "5", expireAfter(HOUR));
      tx.put("ttl/z", "6", keepExpiry());
      return true;
    });
    assertThat(ttlMillis("ttl/a")).isZero();
    assertThat(ttlMillis("ttl/z")).isPositive();
    assertThatThrownBy(() -> store.put("ttl/a", "7", keepExpiry(), EVENTUAL))
        .hasMessageContaining("always STRONG");
  }

  @Test
  void aWatchReportsItsCopyAndLeavesOutRenewals() {
    store.put("user/4x/a", "1", expireAfter(HOUR));
    store.put("user/5x/a", "1");
    WatchOptions both = WatchOptions.key("user/4x/a", "user/5x/a").snapshotFirst();
    List<String> seen = new CopyOnWriteArrayList<>();
    try (Watch watch =
            store.watch(
                both.withoutRenewals(), each -> seen.add(each.type() + " " + each.value()));
        Watch empty = store.watch(WatchOptions.prefix("none/").snapshotFirst(), each -> {})) {
      watch.copied().join();
      empty.copied().join();
      assertThat(seen).containsExactly("ENTRY 1", "ENTRY 1");
      seen.clear();
      List.of("1", "2", "2").forEach(value -> store.put("user/4x/a", value, expireAfter(HOUR)));
      store.clearPrefix("user/4x/");
      store.put("user/4x/a", "2", expireAfter(HOUR));
      store.put("user/4x/a", "2");
      store.delete("user/4x/a");
      await().until(() -> seen.contains("DELETE null"));
      assertThat(seen)
          .containsExactly("PUT 2", "RANGE_DELETE null", "PUT 2", "PUT 2", "DELETE null");
    } finally {
      store.delete("user/5x/a");
    }
    store.put("broken", "");
    Watch broken = store.watch(WatchOptions.key("broken").snapshotFirst(), each -> fail("planted"));
    assertThat(broken.ended()).failsWithin(Duration.ofMinutes(1));
    assertThatThrownBy(broken.copied()::join).hasMessageContaining("planted");
    assertThatThrownBy(() -> both.withoutRenewals().keysOnly()).hasMessageContaining("leave out");
  }

  @Test
  void callsAreReportedToMicrometer() {
    MeterRegistry registry = new SimpleMeterRegistry();
    CairnClient client =
        TestNodes.clientOf(node).listener(new MicrometerListener(registry)).build();
    try (DistributedKVStore measured = DistributedKVStore.over(client)) {
      measured.put("word", "no number");
      assertThatThrownBy(() -> measured.increment("word", 1)).hasMessageContaining("number");
    }
    assertThat(registry.get("cairn.client.calls").tag("call", "Put").timer().count()).isOne();
    assertThat(registry.get("cairn.client.errors").tag("reason", "NOT_A_NUMBER").counter().count())
        .isOne();

    MeterRegistry global = new SimpleMeterRegistry();
    Metrics.addRegistry(global);
    try {
      store.exists("word");
      assertThat(global.get("cairn.client.calls").tag("call", "Exists").timer().count())
          .isPositive();
    } finally {
      Metrics.removeRegistry(global);
    }
  }
}
