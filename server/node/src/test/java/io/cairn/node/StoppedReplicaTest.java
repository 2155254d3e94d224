package io.cairn.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.node.cluster.TestCluster;
import io.cairn.storage.StoreException.Category;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No replica of a cluster stays in place with a log or a store that has stopped. */
@Timeout(180)
@Tag("cluster")
@Tag("drawn")
class StoppedReplicaTest {
  private static final byte[] KEY = "k".getBytes(UTF_8);

  @TempDir Path directory;

  private final Map<Integer, FailingEngines> engines = new HashMap<>();

  @Test
  void allStoresAreReopenedAndOneThatKeepsFailingGivesWay() {
    try (TestCluster cluster = start(3);
        CairnClient client = cluster.patientClient()) {
      engines.values().forEach(each -> each.failApplies(Category.CORRUPTION, 1));
      long first = client.put(KEY, KEY);
      awaitApplied(cluster, first);

      int leader = cluster.metadataOf(0).leader();
      FailingEngines failing = Objects.requireNonNull(engines.get(leader));
      failing.failReopenings(true);
      failing.failApplies(Category.FAILED, 1);
      long second = client.put(KEY, KEY);
      awaitApplied(cluster, second);
      assertThat(client.get(KEY)).isNotNull().matches(found -> found.version() == second);
    }
  }

  @Test
  void theLastReplicaStopsItsNodeIfItsLogHasStopped() {
    try (TestCluster cluster = start(1);
        CairnClient client = cluster.patientClient()) {
      client.put(KEY, KEY);
      engines.values().forEach(FailingEngines::damageLogs);
      var _ = client.async().put(KEY, KEY);
      await().until(() -> cluster.node(1).failureOrNull() != null);
      assertThat(cluster.node(1).failureOrNull()).contains("Writing the log of shard 0 failed");
      cluster.stop(1);
      cluster.start(1, Map.of());
      assertThat(client.get(KEY)).isNotNull();
    }
  }

  private TestCluster start(int size) {
    TestCluster cluster = new TestCluster(directory, size, TestCluster.withLongTimeouts(Map.of()));
    for (int id = 1; id <= size; id++) {
      int own = id;
      cluster.start(
          id, Map.of(), config -> FailingEngines.start(config, made -> engines.put(own, made)));
    }
    cluster.awaitInSync(size);
    return cluster;
  }

  /** Waits until all three nodes run, and have the write in a store that works. */
  private void awaitApplied(TestCluster cluster, long version) {
    await()
        .untilAsserted(() -> {
          for (int id : engines.keySet()) {
            assertThat(cluster.node(id).failureOrNull()).isNull();
            assertThat(cluster.node(id).shards())
                .singleElement()
                .matches(shard -> shard.status().appliedOffset() > version);
          }
        });
    cluster.awaitInSync(3);
  }
}
