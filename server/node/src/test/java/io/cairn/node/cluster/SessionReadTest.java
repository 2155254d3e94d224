package io.cairn.node.cluster;

import static io.cairn.client.ConsistencyLevel.SESSION;
import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.KeyRange;
import io.cairn.client.ScanOptions;
import io.cairn.client.Txn;
import io.cairn.client.VersionedValue;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads that any replica answers, and that never go back in time. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class SessionReadTest {

  @TempDir static Path directory;
  @AutoClose private static TestCluster cluster;

  @BeforeAll
  static void startCluster() {
    cluster = new TestCluster(directory, 3, Map.of());
    for (int nodeId = 1; nodeId <= 3; nodeId++) {
      start(nodeId);
    }
    cluster.awaitInSync(3);
    cluster.split(0, "p");
    // A clear may end with an unknown outcome if a starved machine is slow to hand a shard over.
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
  }

  private static void start(int nodeId) {
    cluster.start(nodeId, "metrics-listen", "127.0.0.1:0");
  }

  @BeforeEach
  void awaitInSync() {
    cluster.awaitInSync(3);
  }

  private static CairnNode aFollower() {
    return cluster.node(cluster.leader() % 3 + 1);
  }

  /** Only a new client certainly reads from its first endpoint: later it takes the fastest node. */
  private static CairnClient newClientAt(CairnNode near) {
    return TestNodes.clientOf(near).defaultConsistency(SESSION).build();
  }

  @Test
  void aProgramReadsWhatItWroteFromAFollower() throws Exception {
    CairnNode near = aFollower();
    double before = answeredBy(near);
    for (int first = 0; first < 300; first += 2) {
      CairnClient client = newClientAt(near);
      try (DistributedKVStore store = DistributedKVStore.over(client)) {
        for (int i = first; i < first + 2; i++) {
          String value = Integer.toString(i);
          store.put("k", value);
          assertThat(store.get("k", SESSION)).isEqualTo(value);
          assertThat(store.exists("k", SESSION)).isTrue();
          assertThat(client.multiGet(List.of(bytes("k"), bytes("none")), SESSION).get(0))
              .satisfies(found -> assertThat(found.text()).isEqualTo(value));
        }
      }
    }
    CairnClient client = newClientAt(near);
    try (DistributedKVStore store = DistributedKVStore.over(client)) {
      store.put("k", "last");
      try (var scan = client.scan(ScanOptions.in(KeyRange.all()).at(SESSION))) {
        assertThat(scan.next().value().text()).isEqualTo("last");
      }
      client.delete(bytes("k"));
      assertThat(store.exists("k", SESSION)).isFalse();
      assertThat(answeredBy(near) - before).isGreaterThan(100);
      assertThatThrownBy(() -> store.put("k", "1", SESSION))
          .hasMessageContaining("SESSION is a level of reads");
    }
  }

  @Test
  void aFollowerAnswersWhenItsDataIsNewEnough() throws Exception {
    CairnNode near = aFollower();
    String endpoints = TestNodes.address(near);
    try (CairnClient writer = CairnClient.connect(endpoints);
        CairnClient reader =
            CairnClient.builder().endpoints(endpoints).maxStaleness(Duration.ofMinutes(1)).build();
        CairnClient strict =
            CairnClient.builder().endpoints(endpoints).maxStaleness(Duration.ofMillis(1)).build()) {
      writer.put(bytes("k"), bytes("new"));
      await().until(() -> reader.get(bytes("k"), SESSION) != null);
      double before = answeredBy(near);
      for (int i = 0; i < 50; i++) {
        try (CairnClient fresh =
            CairnClient.builder()
                .endpoints(endpoints)
                .maxStaleness(Duration.ofMinutes(1))
                .build()) {
          assertThat(fresh.get(bytes("k"), SESSION))
              .extracting(VersionedValue::text)
              .isEqualTo("new");
        }
        writer.put(bytes("k2"), bytes(Integer.toString(i)));
        strict.get(bytes("none"), SESSION); // so that it has seen something
      }
      assertThat(answeredBy(near) - before).isGreaterThanOrEqualTo(50);
      try (var scan = reader.scan(ScanOptions.in(KeyRange.all()).at(SESSION))) {
        assertThat(scan.next().value().text()).isEqualTo("new");
      }
      assertThat(strict.multiGet(List.of(bytes("k")), SESSION).get(0).text()).isEqualTo("new");
    }
  }

  /** A scan reads the store, which on every replica lags behind the log. */
  @Test
  void aScanSeesTheProgramsOwnTransactionOverShards() {
    try (CairnClient client = CairnClient.connect(TestNodes.address(aFollower()))) {
      for (int i = 0; i < 100; i++) {
        String value = Integer.toString(i);
        client.txn(new Txn().put("l", value).put("z", value));
        assertThat(scanned(client, "z")).containsExactly(value);
      }
    }
  }

  @Test
  void anAnswerFromSeveralShardsAdvancesTheSession() {
    String endpoints = TestNodes.address(aFollower());
    try (CairnClient writer = CairnClient.connect(endpoints);
        CairnClient client = CairnClient.connect(endpoints)) {
      for (int i = 0; i < 30; i++) {
        String value = Integer.toString(i);
        writer.put(bytes("q"), bytes(value));
        client.multiGet(List.of(bytes("o"), bytes("q")), ConsistencyLevel.STRONG);
        assertThat(scanned(client, "q")).as("after multiGet").containsExactly(value);
        client.clear(KeyRange.between(bytes("o"), bytes("r")), ConsistencyLevel.STRONG);
        assertThat(scanned(client, "q")).as("after clear").isEmpty();
      }
    }
  }

  private static List<String> scanned(CairnClient client, String prefix) {
    List<String> values = new ArrayList<>();
    try (var scan = client.scan(ScanOptions.in(KeyRange.prefix(bytes(prefix))).at(SESSION))) {
      scan.forEachRemaining(entry -> values.add(entry.value().text()));
    }
    return values;
  }

  /** Returns how many gets a node has answered. */
  private static double answeredBy(CairnNode node) throws Exception {
    return TestNodes.metric(node, "cairn_call_seconds_count{call=\"get\"}");
  }

  @Test
  void aFailoverDoesNotTakeAProgramBack() {
    try (DistributedKVStore store = cluster.store()) {
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        for (int i = 0; i < 20; i++) {
          store.put("k", nodeId + "." + i);
          assertThat(store.get("k", SESSION)).isEqualTo(nodeId + "." + i);
        }
        cluster.stop(nodeId);
        assertThat(store.get("k", SESSION)).isEqualTo(nodeId + ".19");
        start(nodeId);
        assertThat(store.get("k", SESSION)).isEqualTo(nodeId + ".19");
        cluster.awaitInSync(3);
      }
    }
  }
}
