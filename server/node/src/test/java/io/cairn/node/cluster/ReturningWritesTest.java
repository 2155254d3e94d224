package io.cairn.node.cluster;

import static io.cairn.v1.Consistency.CONSISTENCY_STRONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.client.Txn;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shard continues without acknowledged writes, and then the node that has them returns. */
@Tag("cluster")
@Timeout(180)
class ReturningWritesTest {
  @TempDir Path directory;
  @AutoClose private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = TestCluster.started(directory, 3, Map.of("cluster.failure-timeout", "500ms"));
    TestCalls.put(cluster, "early", "on all nodes");
  }

  /**
   * Nodes 1 and 2 acknowledge the writes and lose power, before node 2 has saved its commit mark.
   * Node 1 returns on a disk snapshot from before the writes, together with node 3.
   */
  private void loseOnADiskSnapshot(Consumer<DistributedKVStore> writes) throws IOException {
    cluster.stop(3);
    cluster.awaitInSync(2);
    TestCalls.put(cluster, "early", "on two nodes");
    Path snapshot = cluster.copy(1);
    try (DistributedKVStore store = cluster.store(1, 2)) {
      writes.accept(store);
    }
    Path crashed = cluster.copy(2);
    cluster.stopAll();
    Files.deleteIfExists(crashed.resolve("committed.0"));
    Files.deleteIfExists(crashed.resolve("committed.1"));
    putBack(crashed, 2);
    putBack(snapshot, 1);
    cluster.start(1);
    cluster.start(3);
    await()
        .until(() -> cluster.shard(cluster.node(1)).status().role() == ReplicaStatus.Role.LEADER);
  }

  private void putBack(Path copy, int node) throws IOException {
    cluster.wipe(node);
    Files.move(copy, cluster.dataDirectory(node));
  }

  private @Nullable String value(String key) {
    try (DistributedKVStore store = cluster.store(1, 3)) {
      return store.get(key);
    }
  }

  private List<String> repairsOf2() {
    return TestCalls.withStub(
        cluster.node(2),
        kv ->
            ClusterGrpc.newBlockingStub(kv.getChannel())
                .status(StatusRequest.getDefaultInstance())
                .getRepairsList());
  }

  @Test
  void theWritesComeBackUnlessTheirKeysHaveChanged() throws IOException {
    loseOnADiskSnapshot(store -> {
      Txn batch = new Txn();
      for (int i = 0; i < 50; i++) {
        batch.put("late" + i, "acknowledged");
      }
      store.txn(batch);
      store.increment("counter", 1);
      store.increment("counter", 1);
      store.txn(new Txn().ifAbsent("order").put("order", "paid").increment("stock", -1));
      store.delete("early");
    });
    TestCalls.put(cluster, "late7", "newer");

    cluster.start(2);
    TestCalls.awaitValue(() -> cluster.node(cluster.leader()), "early", CONSISTENCY_STRONG, "");
    await()
        .untilAsserted(() ->
            assertThat(repairsOf2())
                .singleElement()
                .asString()
                .contains("Shard 0", "55 writes", "54 are back", "1 were overwritten"));
    assertThat(cluster.node(2).problems()).isEmpty();
    try (DistributedKVStore store = cluster.store(1, 3)) {
      assertThat(store.scan("late"))
          .hasSize(50)
          .allSatisfy((key, value) ->
              assertThat(value).isEqualTo(key.equals("late7") ? "newer" : "acknowledged"));
      assertThat(store.multiGet(List.of("counter", "order", "stock")))
          .isEqualTo(Map.of("counter", "2", "order", "paid", "stock", "-1"));
    }
  }

  @Test
  @Tag("drawn")
  void aTransactionThatCannotComeBackWholeIsAProblemUntilItIsReviewed() throws IOException {
    loseOnADiskSnapshot(store -> {
      store.txn(new Txn().increment("from", -1).increment("to", 1));
      store.txn(new Txn().ifAbsent("lock").put("guarded", "written"));
      store.put("last", "acknowledged");
    });
    TestCalls.put(cluster, "from", "5");
    TestCalls.put(cluster, "lock", "taken");

    cluster.start(2);
    await().until(() -> "acknowledged".equals(value("last")));
    assertThat(value("to")).isNull();
    assertThat(value("guarded")).isNull();
    await().until(() -> cluster.node(2).problems().toString().contains("3 could not"));
    cluster.stop(2);
    cluster.start(2);
    Path folder = cluster.dataDirectory(2).resolve("cut-off");
    Path report =
        DurableFiles.list(folder).stream()
            .filter(file -> file.toString().endsWith(".in-doubt"))
            .findFirst()
            .orElseThrow();
    await()
        .untilAsserted(() ->
            assertThat(cluster.node(2).problems())
                .singleElement()
                .asString()
                .contains("3 could not", folder.resolve("shard-0.jsonl").toString(), report + "."));
    Files.delete(report);
    await().until(() -> cluster.node(2).problems().isEmpty());
  }

  @Test
  @Tag("drawn")
  void aReplicaKeepsWhatAForcedLeaderLacks() {
    cluster.transfer(0, 2);
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    cluster.propose(new ReplicaChange.RemoveReplica(0, 1));
    cluster.stop(3);
    cluster.awaitInSync(1);
    TestCalls.put(cluster, "late", "acknowledged");

    cluster.stop(2);

    cluster.start(3);
    cluster.awaitAlive(3, true);
    cluster.awaitAlive(2, false);
    cluster.propose(new IsrChange.ForceLeader(0, cluster.epoch(), 3));

    cluster.start(2);
    await().until(() -> cluster.node(2).problems().toString().contains("0.set-aside-1"));
  }
}
