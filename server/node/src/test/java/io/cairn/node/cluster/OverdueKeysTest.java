package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.node.HeldSnapshot;
import io.cairn.node.TestNodes;
import io.cairn.node.kv.read.Lookup;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.ShardKeys.MergePlan;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.storage.StoreBatch;
import io.cairn.v1.Consistency;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads while the sweep is late. The keys get no deadlines, so that the sweep never finds them. */
@Tag("cluster")
@Tag("drawn")
@Timeout(120)
class OverdueKeysTest {
  private static final int KEYS = 4_000;

  @TempDir Path directory;

  @Test
  void noReadShowsThemAndOnlyEventualReadsLeaveThemInTheStore() {
    try (TestCluster cluster =
        TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()))) {
      TestCalls.put(cluster, "first", "opens the epoch");
      Shard leader = cluster.node(cluster.leader()).shards().get(0);
      for (int id = 1; id <= 3; id++) {
        plant(cluster.node(id).shards().get(0), leader.status().logEndOffset());
        assertThat(
                TestCalls.get(cluster.node(id), "EVENTUAL/10001", Consistency.CONSISTENCY_EVENTUAL))
            .isNullOrEmpty();
      }
      try (CairnClient client = CairnClient.connect(TestNodes.address(cluster.node(1)))) {
        for (ConsistencyLevel level : ConsistencyLevel.values()) {
          String name = level.name();
          boolean stays = level == ConsistencyLevel.EVENTUAL;
          assertThat(client.get(key(name, 1), level)).isNull();
          assertThat(client.exists(key(name, 2), level)).isFalse();
          assertThat(client.multiGet(List.of(key(name, 3), key(name, 100)), level))
              .extracting(Objects::nonNull)
              .containsExactly(false, true);
          for (int i = 1; i <= 3; i++) {
            assertThat(has(leader, key(name, i))).isEqualTo(stays);
          }
          assertThat(count(client, under(name).at(level).limit(3))).isEqualTo(3);
          assertThat(has(leader, key(name, 150))).isEqualTo(stays);
          assertThat(count(client, under(name).at(level).reversed())).isEqualTo(KEYS / 100);
          assertThat(has(leader, key(name, KEYS - 1))).isEqualTo(stays);
        }
        assertThat(count(client, under("EVENTUAL").atOneMoment())).isEqualTo(KEYS / 100);
        assertThat(has(leader, key("EVENTUAL", 1))).isFalse();
      }
    }
  }

  @Test
  void strongReadsShowNoneWhileTheShardSplitsAndChangesItsLeader() {
    try (TestCluster cluster =
            TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()));
        CairnClient client = CairnClient.connect(TestNodes.address(cluster.node(1)))) {
      TestCalls.put(cluster, "first", "opens the epoch");
      int leader = cluster.leader();
      long offset = cluster.node(leader).shards().get(0).status().logEndOffset();
      for (int id = 1; id <= 3; id++) {
        plant(cluster.node(id).shards().get(0), offset);
      }
      CompletableFuture<Void> changes =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 6; i++) {
              int next = (leader + i) % 3 + 1;
              cluster.transfer(0, next);
              Shard shard = cluster.node(next).shards().get(0);
              await().until(() -> shard.status().role() == ReplicaStatus.Role.LEADER);
            }
            cluster.split(0, "STRONG");
          });
      for (int i = 1; !changes.isDone(); i = (i + 1) % KEYS) {
        assertThat(client.exists(key("STRONG", i), ConsistencyLevel.STRONG))
            .as("key %d", i)
            .isEqualTo(i % 100 == 0);
      }
      changes.join();
    }
  }

  @Test
  void aSnapshotReadOutlastsASplitAMergeAnotherLeaderAndNewValues() {
    try (TestCluster cluster =
            TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()));
        CairnClient client = cluster.patientClient(1, 2, 3)) {
      TestCalls.put(cluster, "first", "opens the epoch");
      int leader = cluster.leader();
      long offset = cluster.node(leader).shards().get(0).status().logEndOffset();
      for (int id = 1; id <= 3; id++) {
        plant(cluster.node(id).shards().get(0), offset);
      }
      ManagedChannel channel = TestNodes.channel(cluster.node(leader));
      try (HeldSnapshot split = new HeldSnapshot(channel, "STRONG/", "STRONG0").taken();
          HeldSnapshot merged = new HeldSnapshot(channel, "EVENTUAL/", "EVENTUAL0").taken();
          HeldSnapshot handedOver = new HeldSnapshot(channel, "SESSION/", "SESSION0").taken()) {
        cluster.split(0, "STRONG/12000");
        for (int i = 3_001; i <= 3_010; i++) { // more than fits in one response
          client.put(key("STRONG", i), new byte[500_000]);
        }
        client.delete(key("STRONG", 3_100));
        assertThat(split.keys()).isEqualTo(living("STRONG"));

        // The heir's log must be the longer one, however many keys the other shard has deleted.
        client.putAll(
            IntStream.range(0, KEYS).mapToObj(i -> Map.entry(key("0", i), new byte[1])).toList());
        long committed = cluster.node(leader).shards().get(0).status().highWatermark();
        assertThat(committed).isGreaterThan(offset + KEYS);
        MergePlan plan = MergePlan.of(cluster.metadataOf(1), cluster.metadataOf(0), committed);
        cluster.propose(new MergeChange.PlanMerge(1, plan));
        await().until(() -> cluster.metadata().isMerged(1));
        assertThat(merged.keys()).isEqualTo(living("EVENTUAL"));

        cluster.transfer(0, leader % 3 + 1);
        Shard next = cluster.node(leader % 3 + 1).shards().get(0);
        await().until(() -> next.status().role() == ReplicaStatus.Role.LEADER);
        client.put(key("SESSION", 1), new byte[1]);
        assertThat(handedOver.keys()).isEqualTo(living("SESSION"));

        assertThat(List.of(key("STRONG", KEYS - 1), key("EVENTUAL", 1), key("SESSION", 2)))
            .as("what a snapshot has left out cannot return")
            .noneMatch(key -> has(next, key));
        assertThat(client.exists(key("SESSION", 1))).isTrue();
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static List<String> living(String prefix) {
    return IntStream.range(0, KEYS / 100)
        .mapToObj(i -> new String(key(prefix, 100 * i), UTF_8))
        .toList();
  }

  /** Each hundredth key expires in the far future, and the others have expired long ago. */
  private static void plant(Shard shard, long offset) {
    await()
        .until(() ->
            shard.status().appliedOffset() == offset && shard.status().overdue().millis() > 0);
    try (StoreBatch batch = shard.store().newBatch()) {
      for (ConsistencyLevel level : ConsistencyLevel.values()) {
        for (int i = 0; i < KEYS; i++) {
          byte[] key = key(level.name(), i);
          batch.put(key, 0, key.length, 0, 1, 1, 1, i % 100 == 0 ? 1L << 50 : 1);
        }
      }
      batch.forgetDeadlines(1L << 50);
      shard.store().apply(batch, offset);
    }
  }

  private static boolean has(Shard shard, byte[] key) {
    PendingTail.Entry found = Lookup.withoutValues(shard, Key.of(key)).found(0);
    return found != null && !found.deleted();
  }

  private static long count(CairnClient client, ScanOptions options) {
    return client.async().scan(options, entry -> {}).join();
  }

  private static ScanOptions under(String prefix) {
    return ScanOptions.in(KeyRange.prefix(prefix.getBytes(UTF_8)));
  }

  private static byte[] key(String prefix, int number) {
    return (prefix + "/" + (10_000 + number)).getBytes(UTF_8);
  }
}
