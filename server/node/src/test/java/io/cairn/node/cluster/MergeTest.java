package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.ChangeBatch;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.VersionedValue;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import io.cairn.client.WriteOption;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Small shards are merged with their neighbours, and programs notice nothing. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class MergeTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir Path directory;

  private static void mergeSoon(TestCluster cluster) {
    cluster.propose(new ChangeSetting(ClusterSetting.MERGE_AFTER, 1_000));
  }

  private static void awaitShards(TestCluster cluster, Integer... numbers) {
    await()
        .untilAsserted(
            () -> assertThat(cluster.metadata().shards().keySet()).containsExactly(numbers));
  }

  private static String text(ChangeBatch batch) {
    StringBuilder text = new StringBuilder();
    for (Change change : batch.changes()) {
      byte[] value = change.value();
      text.append(new String(change.key(), UTF_8))
          .append('=')
          .append(value == null ? "" : new String(value, UTF_8))
          .append(' ');
    }
    return text.toString();
  }

  /** One shard is busy, the other one is emptied, and a program watches both. */
  @Test
  void programsNoticeNothing() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      ExecutorService writer = Executors.newSingleThreadExecutor();
      try (CairnClient client = CairnClient.connect(cluster.endpoints());
          DistributedKVStore store = cluster.store()) {
        List<String> seen = new CopyOnWriteArrayList<>();
        Consumer<ChangeBatch> take = batch -> seen.addAll(List.of(text(batch).split(" ", -1)));
        AtomicBoolean end = new AtomicBoolean();
        cluster.split(0, "m");
        try (Watch all = client.watch(WatchOptions.all(), take);
            Watch right = client.watch(WatchOptions.prefix("x"), take)) {
          store.put("x", "1");
          Future<Integer> busy = writer.submit(() -> count(store, end));
          store.delete("x");
          mergeSoon(cluster);
          awaitShards(cluster, 0);
          store.put("x", "2");
          assertThat(store.get("x", ConsistencyLevel.SESSION)).isEqualTo("2");
          end.set(true);
          int last = busy.get();
          await()
              .untilAsserted(() -> {
                assertThat(seen).contains("a=" + last);
                assertThat(seen.stream().filter(each -> each.startsWith("x")).toList())
                    .containsExactlyInAnyOrder("x=1", "x=1", "x=", "x=", "x=2", "x=2");
              });
          assertThat(seen.stream().filter(each -> each.startsWith("a"))).hasSize(last);
          assertThat(all.ended()).isNotDone();
          assertThat(right.ended()).isNotDone();
        }
      } finally {
        writer.shutdownNow();
      }
      for (int id = 1; id <= 3; id++) {
        Path shards = cluster.dataDirectory(id).resolve("shards");
        await().until(() -> Files.notExists(shards.resolve("1")));
      }
      cluster.stop(2);
      cluster.start(2);
      cluster.awaitInSync(3);
    }
  }

  /** The merged shard's keys are copied in several slices, and go to another node. */
  @Test
  void keysKeepTheirVersionsAndTimes() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "m"))) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        Map<String, VersionedValue> before = new TreeMap<>();
        for (String key : List.of("x1", "x2", "x3")) {
          client.put(bytes(key), bytes(key.repeat(200_000)));
          before.put(key, Objects.requireNonNull(client.get(bytes(key))));
        }
        client.put(bytes("y"), bytes("1"), WriteOption.expireAfter(Duration.ofHours(1)));
        lengthenFirstLog(client);
        mergeSoon(cluster);
        awaitShards(cluster, 0);
        before.forEach((key, old) -> assertThat(client.get(bytes(key))).isEqualTo(old));
        assertThat(Objects.requireNonNull(client.get(bytes("y"))).ttlMillis())
            .isBetween(1L, 3_660_000L);
        assertThat(client.put(bytes("x3"), bytes("new")))
            .isGreaterThan(Objects.requireNonNull(before.get("x3")).version());
      }
    }
  }

  /** Writes to the first shard, because a shard is merged only into one with a longer log. */
  private static void lengthenFirstLog(CairnClient client) {
    for (int i = 0; i < 20; i++) {
      client.put(bytes("a"), bytes(Integer.toString(i)));
    }
  }

  /** The conflicting put was in the merged shard's log, which is gone by the time of the commit. */
  @Test
  void aTransactionNoticesAChangeInAShardThatWasMergedSinceItsScan() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of("split-keys", "m"))) {
      try (CairnClient client = cluster.patientClient()) {
        lengthenFirstLog(client);
        AtomicBoolean first = new AtomicBoolean(true);
        int keys =
            client.transact(transaction -> {
              int found = transaction.scan(KeyRange.between(bytes("b"), bytes("z"))).size();
              if (first.getAndSet(false)) {
                client.put(bytes("x"), bytes("1"));
                mergeSoon(cluster);
                awaitShards(cluster, 0);
              }
              transaction.put(bytes("a"), bytes("counted"));
              return found;
            });
        assertThat(keys).isEqualTo(1);
      }
    }
  }

  /** Keeps incrementing a number and reading it back. Returns the last value. */
  private static int count(DistributedKVStore store, AtomicBoolean end) {
    int number = 0;
    while (!end.get()) {
      store.put("a", Integer.toString(++number));
      assertThat(store.get("a")).isEqualTo(Integer.toString(number));
    }
    return number;
  }

  @Test
  void theNumberOfAMergedShardIsNotGivenAgain() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      try (DistributedKVStore store = cluster.store()) {
        cluster.split(0, "h");
        cluster.split(1, "p");
        for (int i = 0; i < 20; i++) {
          store.put("z", "1"); // its log must be the longest
        }
        mergeSoon(cluster);
        awaitShards(cluster, 2);
        cluster.split(2, "c");
        assertThat(cluster.metadata().shards().keySet()).containsExactly(2, 3);
        assertThat(store.get("z")).isEqualTo("1");
      }
    }
  }

  /** A feed resumes from its old cursor, if it had read all changes of the merged shard. */
  @Test
  void aCursorFromBeforeTheMergeIsStillValid() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints());
          DistributedKVStore store = cluster.store()) {
        List<String> seen = new CopyOnWriteArrayList<>();
        AtomicReference<byte[]> newest = new AtomicReference<>();
        Consumer<ChangeBatch> take =
            batch -> {
              newest.set(batch.cursor());
              seen.add(text(batch));
            };
        cluster.split(0, "m");
        byte[] early;
        try (Watch first = client.watch(WatchOptions.all(), take)) {
          store.put("z", "1");
          await().until(() -> seen.contains("z=1 "));
          early = Objects.requireNonNull(newest.get());
          store.delete("z");
          await().until(() -> seen.contains("z= "));
          assertThat(first.ended()).isNotDone();
        }
        byte[] late = Objects.requireNonNull(newest.get());
        lengthenFirstLog(client);
        mergeSoon(cluster);
        awaitShards(cluster, 0);
        store.put("z", "2");
        seen.clear();
        try (Watch second = client.watch(WatchOptions.all().from(late), take)) {
          await().until(() -> String.join("", seen).endsWith("z=2 "));
          assertThat(String.join("", seen)).startsWith("a=0 a=1 ");
          assertThat(second.ended()).isNotDone();
        }
        assertThatExceptionOfType(CairnException.class)
            .isThrownBy(() -> client.watch(WatchOptions.all().from(early), take))
            .matches(failed -> failed.reason() == Failure.FEED_TRIMMED);
      }
    }
  }

  /**
   * The split-off shard is merged again, and its changes are gone with its log. The feed must say
   * so, and not skip them.
   */
  @Test
  void aFeedFromBeforeADivisionNoticesThatAPartIsGone() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of())) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        client.put(bytes("z"), bytes("1"));
        List<ChangeBatch> snapshot = snapshot(client, WatchOptions.all().snapshotFirst());
        client.put(bytes("z"), bytes("2"));
        cluster.split(0, "m");
        client.put(bytes("z"), bytes("3"));
        lengthenFirstLog(client);
        mergeSoon(cluster);
        awaitShards(cluster, 0);

        WatchOptions from = WatchOptions.all().from(snapshot.getLast().cursor());
        try (Watch watch = client.watch(from, batch -> {})) {
          assertThat(watch.ended())
              .failsWithin(PATIENCE)
              .withThrowableThat()
              .havingCause()
              .isInstanceOfSatisfying(
                  CairnException.class,
                  failed -> assertThat(failed.reason()).isEqualTo(Failure.FEED_TRIMMED));
        }
      }
    }
  }

  /** Returns the batches up to the end of a snapshot. */
  private static List<ChangeBatch> snapshot(CairnClient client, WatchOptions options) {
    List<ChangeBatch> batches = new CopyOnWriteArrayList<>();
    try (Watch watch = client.watch(options, batches::add)) {
      await()
          .until(() ->
              watch.ended().isDone() || batches.stream().anyMatch(batch -> !batch.isCopying()));
      assertThat(watch.ended()).isNotDone();
    }
    return batches;
  }

  @Test
  void aSnapshotContinuesInTheNeighbour() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of("split-keys", "m"))) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        List<String> keys = List.of("x1", "x2", "x3", "x4");
        keys.forEach(key -> client.put(bytes(key), new byte[400_000]));
        ChangeBatch first =
            snapshot(client, WatchOptions.prefix("x").snapshotFirst()).stream()
                .filter(batch -> !batch.changes().isEmpty())
                .findFirst()
                .orElseThrow();
        assertThat(first.changes()).hasSizeLessThan(keys.size());
        lengthenFirstLog(client);
        mergeSoon(cluster);
        awaitShards(cluster, 0);

        List<Change> all = new ArrayList<>(first.changes());
        snapshot(client, WatchOptions.prefix("x").from(first.cursor()))
            .forEach(batch -> all.addAll(batch.changes()));

        assertThat(all).extracting(change -> new String(change.key(), UTF_8)).isEqualTo(keys);
      }
    }
  }

  /** A transaction may be prepared after the shard that decides its outcome was merged away. */
  @Test
  void theLastShardEndsWhatAMergedOneHasLeftPrepared() {
    try (TestCluster cluster = TestCluster.started(directory, 1, Map.of("split-keys", "m"))) {
      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        lengthenFirstLog(client);
        mergeSoon(cluster);
        awaitShards(cluster, 0);
        client.put(bytes("a"), bytes("kept"));
      }
      cluster.stop(1);
      byte[] delete = Operation.delete(ByteSource.of(bytes("a")), Operation.NO_CLIENT, 0);
      TransactionPart part =
          new TransactionPart(List.of(), KeySelection.of(List.of()), List.of(delete));
      cluster.appendToLog(1, OpenTransactions.prepare(new TransactionId(1, 1, 1), part));
      cluster.start(1);
      cluster.awaitInSync(1);

      try (CairnClient client = cluster.patientClient()) {
        assertThat(Objects.requireNonNull(client.get(bytes("a"))).value()).isEqualTo(bytes("kept"));
      }
    }
  }
}
