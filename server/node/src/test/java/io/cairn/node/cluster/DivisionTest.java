package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Key;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Shards are split while clients write, read and watch, and notice nothing. */
@Tag("cluster")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class DivisionTest {
  private static final int KEYS = 60;

  @TempDir Path directory;

  private static String key(int number) {
    return String.format(Locale.ROOT, "k%02d", number);
  }

  /** Splits the shard that contains this key at the key, and waits until that is done. */
  private static void divide(TestCluster cluster, String at) {
    Key key = Key.of(at.getBytes(UTF_8));
    int shard =
        cluster.metadata().shards().values().stream()
            .filter(each -> cluster.metadata().keysOf(each).contains(key))
            .map(ShardMetadata::shard)
            .findFirst()
            .orElseThrow();
    cluster.split(shard, at);
  }

  /** Each writer counts up in its own keys, reads them back, and increments shared counters. */
  private static void write(
      DistributedKVStore store, int writer, AtomicInteger turns, AtomicBoolean end) {
    int[] written = new int[KEYS];
    for (int turn = 0; !end.get(); turn++) {
      turns.incrementAndGet();
      int number = (writer + 4 * turn) % KEYS;
      String key = key(number);
      String before = written[number] == 0 ? null : Integer.toString(written[number]);
      ConsistencyLevel level = turn % 3 == 0 ? ConsistencyLevel.SESSION : ConsistencyLevel.STRONG;
      assertThat(store.get(key, level)).as(key).isEqualTo(before);
      store.put(key, Integer.toString(++written[number]));
      store.increment(key(turn % KEYS) + "/sum", 1);
    }
  }

  @Test
  void programsNoticeNothing() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      String all = cluster.endpoints();
      ExecutorService writers = Executors.newFixedThreadPool(4);
      try (CairnClient client = CairnClient.connect(all);
          DistributedKVStore store = DistributedKVStore.connect(all)) {
        Map<String, List<Long>> seen = new ConcurrentHashMap<>();
        Map<String, String> copy = new ConcurrentHashMap<>();
        List<Watch> watches = new ArrayList<>();
        watches.add(client.watch(WatchOptions.all(), batch -> take(batch.changes(), seen, copy)));
        AtomicInteger turns = new AtomicInteger();
        AtomicBoolean end = new AtomicBoolean();
        List<Future<?>> running = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
          int writer = i;
          running.add(writers.submit(() -> write(store, writer, turns, end)));
        }
        Set<String> copied = ConcurrentHashMap.newKeySet();
        for (String at : List.of("k30", "k15", "k45", "k20")) {
          int next = turns.get() + 2 * KEYS;
          await().until(() -> turns.get() >= next);
          divide(cluster, at);
          watches.add(
              client.watch(
                  WatchOptions.prefix("k1").snapshotFirst(),
                  batch -> batch.changes().forEach(change -> copied.add(text(change.key())))));
        }
        end.set(true);
        for (Future<?> each : running) {
          each.get();
        }
        assertThat(cluster.metadata().shards()).hasSize(5);
        Map<String, String> expected = new TreeMap<>();
        store.keys().forEach(key -> expected.put(key, String.valueOf(store.get(key))));
        await().untilAsserted(() -> assertThat(copy).isEqualTo(expected));
        // Each key's values count upwards, so a gap or a repetition in the feed would be seen.
        seen.forEach((key, values) ->
            assertThat(values)
                .as(key)
                .isEqualTo(upTo(Long.parseLong(expected.getOrDefault(key, "0")))));
        Set<String> ofPrefix =
            expected.keySet().stream()
                .filter(key -> key.startsWith("k1"))
                .collect(Collectors.toSet());
        await().untilAsserted(() -> assertThat(copied).isEqualTo(ofPrefix));
        watches.forEach(Watch::close);
      } finally {
        writers.shutdownNow();
      }
      cluster.stop(2);
      cluster.start(2);
      cluster.awaitInSync(3);
      try (DistributedKVStore second = cluster.store(2)) {
        assertThat(second.keys()).hasSize(2 * KEYS);
      }
    }
  }

  private static void take(
      List<Change> changes, Map<String, List<Long>> seen, Map<String, String> copy) {
    for (Change change : changes) {
      String value = text(Objects.requireNonNull(change.value()));
      copy.put(text(change.key()), value);
      seen.computeIfAbsent(text(change.key()), _ -> new CopyOnWriteArrayList<>())
          .add(Long.parseLong(value));
    }
  }

  /** Returns 1, 2, 3 and so on. */
  private static List<Long> upTo(long last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  /** The feed's cursor was saved before the split, and nothing was written in between. */
  @Test
  void aFeedThatHadEverythingGetsTheChangesOfBothParts() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints());
          DistributedKVStore store = cluster.store(1)) {
        AtomicReference<byte[]> cursor = new AtomicReference<>();
        Map<String, String> copy = new ConcurrentHashMap<>();
        Consumer<ChangeBatch> take =
            batch -> {
              take(batch.changes(), new ConcurrentHashMap<>(), copy);
              cursor.set(batch.cursor());
            };
        store.put("a", "1");
        store.put("z", "1");
        try (Watch first = client.watch(WatchOptions.all().snapshotFirst(), take)) {
          await().until(() -> copy.size() == 2);
          assertThat(first.ended()).isNotDone();
        }
        divide(cluster, "m");
        store.put("a", "2");
        store.put("z", "2");
        try (Watch second =
            client.watch(WatchOptions.all().from(Objects.requireNonNull(cursor.get())), take)) {
          await().until(() -> copy.equals(Map.of("a", "2", "z", "2")));
          assertThat(second.ended()).isNotDone();
        }
      }
    }
  }

  @Test
  void aNodeThatWasDownCopiesWhatItMissed() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      try (DistributedKVStore store = cluster.store(1, 2)) {
        for (int i = 0; i < KEYS; i++) {
          store.put(key(i), "old");
        }
        cluster.stop(3);
        cluster.awaitInSync(2);
        store.put(key(50), "new");
        divide(cluster, "k40");
        store.put(key(51), "new");
      }
      cluster.start(3);
      cluster.awaitInSync(3);
      cluster.stop(1);
      cluster.awaitInSync(2);
      try (DistributedKVStore store = cluster.store(3)) {
        for (int i = 0; i < KEYS; i++) {
          String expected = i == 50 || i == 51 ? "new" : "old";
          assertThat(store.get(key(i), ConsistencyLevel.EVENTUAL)).isEqualTo(expected);
        }
      }
    }
  }
}
