package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyValue;
import io.cairn.client.OutcomeUnknownException;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.v1.Consistency;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ScanRequest;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Readers sum accounts during transfers, while the shards split, move and merge. */
@Tag("cluster")
@Tag("drawn")
@Timeout(240)
class SnapshotReadOverShardsTest {
  private static final ScanOptions ALL = ScanOptions.all().atOneMoment();
  private static final List<String> ACCOUNTS = List.of("a", "c", "h", "k", "p", "u", "z");

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @SuppressWarnings("UndefinedEquals") // identity is meant
  private final Map<CompletableFuture<Void>, AtomicLong> loops = new HashMap<>();

  private volatile boolean stopped;

  @Test
  void theSumIsNeverWrongAndALostSnapshotIsReported(@TempDir Path directory) {
    try (TestCluster cluster =
        TestCluster.started(
            directory, 3, TestCluster.withLongTimeouts(Map.of("split-keys", "g,n,y")))) {
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      CairnNode first = cluster.node(1);
      ManagedChannel plain = TestNodes.channel(first);
      try (CairnClient client = cluster.patientClient(1)) {
        ACCOUNTS.forEach(account -> client.increment(account.getBytes(UTF_8), 0));
        for (int shard = 0; shard < 3; shard++) {
          lead(cluster, shard, shard + 1);
        }
        repeat(() -> transfer(client));
        repeat(() -> requireSum(balances(client.scan(ALL.reversed()))));
        repeat(() -> requireSum(balances(KvGrpc.newBlockingStub(plain))));
        awaitProgress();

        CloseableIterator<KeyValue> slow = begin(client);
        cluster.split(2, "t");
        lead(cluster, 1, 3);
        awaitProgress();
        requireSum(balances(slow)); // it has outlived the split and the new leader

        CloseableIterator<KeyValue> doomed = begin(client);
        mergeLastShard(cluster, client);
        awaitProgress();
        stopped = true;
        loops.keySet().forEach(CompletableFuture::join);

        cluster.stop(3);
        assertThatThrownBy(() -> balances(doomed))
            .isInstanceOfSatisfying(
                CairnException.class,
                lost -> assertThat(lost.reason()).isEqualTo(Failure.MOMENT_LOST));
      } finally {
        stopped = true;
        threads.shutdownNow();
        plain.shutdownNow();
      }
    }
  }

  private static void lead(TestCluster cluster, int shard, int node) {
    await().pollDelay(Duration.ZERO).untilAsserted(() -> cluster.transfer(shard, node));
  }

  private static void mergeLastShard(TestCluster cluster, CairnClient client) {
    long committed = client.txn(new Txn().increment("u", 0)).versions().get(0);
    List<ShardMetadata> shards = cluster.metadata().shardsByKey();
    cluster.propose(
        new MergeChange.PlanMerge(
            shards.get(4).shard(),
            ShardKeys.MergePlan.of(shards.get(4), shards.get(3), committed)));
    await().until(() -> cluster.metadata().shards().size() == 4);
  }

  private static CloseableIterator<KeyValue> begin(CairnClient client) {
    CloseableIterator<KeyValue> scan = client.scan(ALL);
    assertThat(scan.hasNext()).isTrue();
    return scan;
  }

  private static void transfer(CairnClient client) {
    List<String> two = new ArrayList<>(ACCOUNTS);
    two.remove("z"); // only a shard without writes can be merged
    Collections.shuffle(two);
    try {
      client.txn(new Txn().increment(two.get(0), -1).increment(two.get(1), 1));
    } catch (OutcomeUnknownException acrossLeaders) {
      // the sum stays the same either way
    }
  }

  private static List<String> balances(CloseableIterator<KeyValue> scan) {
    return scan.stream().map(entry -> entry.value().text()).toList();
  }

  private static List<String> balances(KvGrpc.KvBlockingStub kv) {
    List<String> balances = new ArrayList<>();
    kv.scan(ScanRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_ONE_MOMENT).build())
        .forEachRemaining(chunk ->
            chunk
                .getEntriesList()
                .forEach(entry -> balances.add(entry.getValue().getData().toStringUtf8())));
    return balances;
  }

  private static void requireSum(List<String> balances) {
    assertThat(balances).hasSameSizeAs(ACCOUNTS);
    assertThat(balances.stream().mapToLong(Long::parseLong).sum()).as("%s", balances).isZero();
  }

  /** Repeats the work on a thread. A merge may take a scan's snapshot. */
  private void repeat(Runnable work) {
    AtomicLong done = new AtomicLong();
    Runnable loop =
        () -> {
          while (!stopped) {
            try {
              work.run();
              done.incrementAndGet();
            } catch (CairnException | StatusRuntimeException failed) {
              assertThat(failed).hasMessageContaining("lost its moment");
            }
          }
        };
    loops.put(CompletableFuture.runAsync(loop, threads), done);
  }

  private void awaitProgress() {
    loops.values().forEach(done -> done.set(0));
    loops.forEach((loop, done) -> {
      await().until(() -> done.get() >= 5 || loop.isDone());
      assertThat(loop).isNotDone();
    });
  }
}
