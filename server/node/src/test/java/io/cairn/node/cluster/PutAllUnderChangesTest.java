package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One putAll runs while its shards merge, split and lose their leader. */
@Tag("cluster")
@Tag("soak")
@Timeout(400)
@SuppressWarnings("StreamToIterable") // putAll iterates once
class PutAllUnderChangesTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final AtomicLong read = new AtomicLong();
  private final AtomicLong seen = new AtomicLong();

  /** Only unused shards are merged, so the keys reach the last two only after their merge. */
  private final AtomicInteger digits = new AtomicInteger(7);

  private final AtomicBoolean ends = new AtomicBoolean();

  @Test
  void aWatchSeesEveryEntryOnce(@TempDir Path directory) {
    Set<String> distinct = ConcurrentHashMap.newKeySet();
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "7,8"));
        DistributedKVStore store = DistributedKVStore.over(cluster.patientClient())) {
      store.watch(
          "",
          change -> {
            distinct.add(change.key());
            seen.incrementAndGet();
          });
      Stream<Map.Entry<String, String>> entries =
          LongStream.iterate(0, i -> !ends.get(), i -> read.incrementAndGet())
              .mapToObj(i -> Map.entry(i % digits.get() + "/" + i, ""));
      CompletableFuture<?> call = CompletableFuture.runAsync(() -> store.putAll(entries::iterator));

      awaitProgress(call);
      cluster.propose(new ChangeSetting(ClusterSetting.MERGE_AFTER, 1_000));
      await().atMost(PATIENCE).until(() -> cluster.metadata().shards().size() == 2);
      digits.set(10);
      awaitProgress(call);
      int shard = cluster.metadata().shardsByKey().getFirst().shard();
      cluster.split(shard, "5");
      awaitProgress(call);
      int leader = cluster.metadataOf(shard).leader();
      cluster.stop(leader);
      awaitProgress(call);
      ends.set(true);
      call.join();

      await().atMost(PATIENCE).until(() -> distinct.size() == read.get());
      assertThat(seen).hasValue(read.get());
    }
  }

  private void awaitProgress(CompletableFuture<?> call) {
    long goal = read.get() + 10_000;
    await().atMost(PATIENCE).until(() -> call.isDone() || read.get() > goal);
    assertThat(call).isNotDone();
  }
}
