package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.v1.Consistency;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.ScanRequest;
import io.cairn.v1.ScanResponse;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Three nodes in one process, with real network, log and store. */
@Tag("cluster")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class ClusterTest {

  @TempDir Path directory;

  @Test
  void whatIsConfirmedAsStrongOutlivesTheLeader() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      for (int i = 0; i < 100; i++) {
        TestCalls.put(cluster, "key" + i, "value" + i);
      }
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        assertThat(TestCalls.get(cluster.node(nodeId), "key7", Consistency.CONSISTENCY_EVENTUAL))
            .isEqualTo("value7");
      }
      int leader = cluster.leader();
      cluster.stop(leader);
      await().until(() -> cluster.leader() != leader && cluster.leader() != 0);
      TestCalls.awaitValue(
          () -> cluster.node(cluster.leader()), "key99", Consistency.CONSISTENCY_STRONG, "value99");
      TestCalls.put(cluster, "key99", "other");
      cluster.start(leader);
      cluster.awaitInSync(3);
      await()
          .until(() ->
              TestCalls.get(cluster.node(leader), "key99", Consistency.CONSISTENCY_EVENTUAL)
                  .equals("other"));
    }
  }

  @Test
  void aNodeWhosePartOfTheQuorumLearnsNothingStillTakesTheLead() throws Exception {
    try (TestCluster cluster =
        TestCluster.started(directory, 3, TestCluster.withLongTimeouts(Map.of()))) {
      int deaf = cluster.leader() % 3 + 1;
      cluster.makeController(cluster.leader());
      TestCalls.put(cluster, "key", "value");
      cluster.node(deaf).cluster().quorum().close();
      cluster.propose(new IsrChange.Transfer(0, cluster.epoch(), deaf));
      TestCalls.awaitValue(
          () -> cluster.node(deaf), "key", Consistency.CONSISTENCY_STRONG, "value");
    }
  }

  @Test
  void aLeaderTellsHowFarEachFollowerIsBehind() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      cluster.start(1);
      cluster.start(2);
      cluster.start(3, "metrics-listen", "127.0.0.1:0");
      cluster.awaitInSync(3);
      cluster.transfer(0, 3);
      await().until(() -> followers(scrape(cluster.node(3))).equals(Set.of("1", "2")));
      cluster.stop(1);
      TestCalls.put(cluster, "key", "value");
      await()
          .untilAsserted(() ->
              assertThat(scrape(cluster.node(3)))
                  .containsPattern(
                      "cairn_follower_lag_operations\\{follower=\"1\",shard=\"0\",?\\} [1-9]")
                  .containsPattern(
                      "cairn_follower_lag_operations\\{follower=\"2\",shard=\"0\",?\\} 0")
                  .containsPattern("cairn_follower_lag_seconds\\{follower=\"1\""));
    }
  }

  private static Set<String> followers(String scraped) {
    return Pattern.compile("(?m)^cairn_follower_lag_operations\\{follower=\"(\\d+)\"")
        .matcher(scraped)
        .results()
        .map(found -> found.group(1))
        .collect(Collectors.toSet());
  }

  private static String scrape(CairnNode node) throws Exception {
    return TestNodes.http(node, "/metrics").body();
  }

  /** The leader has trimmed the log that the follower needs, so the store is copied. */
  @Test
  void aFollowerThatWasAwayForLongCopiesTheStore() throws IOException {
    Map<String, String> small =
        Map.of(
            "log.retention", "0B",
            "storage.flush-after", "1MiB",
            "retry-window-bytes", "1MiB",
            "retry-window", "10");
    try (TestCluster cluster = TestCluster.started(directory, 3, small)) {
      int away = cluster.leader() % 3 + 1;
      TestCalls.put(cluster, "first", "1");
      cluster.stop(away);
      String large = "x".repeat(400_000);
      for (int i = 0; i < 40; i++) {
        TestCalls.put(cluster, "large" + i, large + i);
      }
      CairnNode leader = cluster.node(cluster.leader());
      await().until(() -> cluster.shard(leader).log().startOffset() > 20);
      cluster.start(away);
      cluster.awaitInSync(3);
      assertThat(TestCalls.get(cluster.node(away), "large7", Consistency.CONSISTENCY_EVENTUAL))
          .isEqualTo(large + 7);
      assertThat(TestCalls.get(cluster.node(away), "first", Consistency.CONSISTENCY_EVENTUAL))
          .isEqualTo("1");
      assertThat(cluster.shard(cluster.node(away)).log().startOffset()).isGreaterThan(20);
    }
  }

  /**
   * Writes that a failover cut off the log are applied again, unless a newer write has replaced
   * them. Every write that was cut off is also saved in a file.
   */
  @Test
  void whatAFailoverHasCutOffIsOfferedToTheNewLeader() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      int old = cluster.leader();
      TestCalls.put(cluster.node(old), "key", "1");
      cluster.stop(old);
      cluster.awaitInSync(2);
      int next = IntStream.of(1, 2, 3).filter(n -> n != old && n != cluster.leader()).sum();
      IsrChange.Transfer transfer = new IsrChange.Transfer(0, cluster.epoch(), next);
      cluster.node(next).cluster().quorum().propose(transfer).get(60, TimeUnit.SECONDS);
      TestCalls.put(cluster.node(next), "beaten", "newer");
      cluster.appendToLog(old, eventualPut("beaten", "older"), eventualPut("lost", "found"));

      cluster.start(old);
      await()
          .until(() ->
              TestCalls.get(cluster.node(next), "lost", Consistency.CONSISTENCY_STRONG)
                  .equals("found"));
      await().until(() -> cluster.cutOff(old).size() == 4);
      assertThat(cluster.cutOff(old).get(2)).contains("\"outcome\":\"PLACED\"");
      assertThat(cluster.cutOff(old).get(3)).contains("\"outcome\":\"SUPERSEDED\"");
      assertThat(TestCalls.get(cluster.node(next), "beaten", Consistency.CONSISTENCY_STRONG))
          .isEqualTo("newer");
    }
  }

  private static byte[] eventualPut(String key, String value) {
    byte[] operation =
        Operation.put(
            Operation.ByteSource.of(key.getBytes(UTF_8)),
            Operation.ByteSource.of(value.getBytes(UTF_8)),
            Operation.NO_CLIENT,
            0);
    Operation.markOfferable(operation);
    return operation;
  }

  @Test
  void aFourthNodeTakesThePlaceOfAnother() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      for (int i = 0; i < 20; i++) {
        TestCalls.put(cluster, "key" + i, "value" + i);
      }
      CairnNode fourth = cluster.startNew(4);
      cluster.awaitAlive(4, true);
      int replaced = cluster.leader() % 3 + 1;
      ChangeResult result =
          fourth.cluster().quorum().propose(new ReplicaChange.AddReplica(0, 4, replaced)).join();
      assertThat(result).isInstanceOf(ChangeResult.Applied.class);
      await()
          .untilAsserted(
              () -> assertThat(cluster.replicas()).contains(4).doesNotContain(replaced).hasSize(3));
      // The node may be the last to learn that it is a replica.
      TestCalls.awaitValue(() -> fourth, "key19", Consistency.CONSISTENCY_EVENTUAL, "value19");
    }
  }

  @Test
  void aLeaderReadsByALeaseAndTheNextOneToo() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      cluster.propose(new ChangeSetting(ClusterSetting.READ_LEASE, 400));
      int first = cluster.leader();
      awaitLease(cluster, first);
      TestCalls.put(cluster.node(first), "key", "old");
      assertThat(TestCalls.get(cluster.node(first), "key", Consistency.CONSISTENCY_STRONG))
          .isEqualTo("old");

      cluster.stop(first);
      cluster.awaitInSync(2);
      CairnNode next = cluster.node(cluster.leader());
      TestCalls.put(next, "key", "new");
      awaitLease(cluster, cluster.leader());
      assertThat(TestCalls.get(next, "key", Consistency.CONSISTENCY_STRONG)).isEqualTo("new");
    }
  }

  private static void awaitLease(TestCluster cluster, int leader) {
    ReplicaStatus status = cluster.shard(cluster.node(leader)).status();
    await().until(() -> status.hasLease(System::nanoTime));
  }

  @Test
  void aControllerThatStopsHandsOverWhatItLeads() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      int controller = cluster.node(1).cluster().quorum().controllerOrNone();
      cluster.transfer(0, controller);
      await().until(() -> cluster.leader() == controller);
      CairnNode other = cluster.node(controller % 3 + 1);
      CairnNode leaving = cluster.node(controller);
      Thread stopping = new Thread(leaving::close);
      stopping.start();

      // Without the hand-over, the others would take 3 s to notice that the leader is gone.
      await()
          .atMost(Duration.ofMillis(2_500))
          .until(
              () ->
                  Objects.requireNonNull(other.cluster().quorum().current().shards().get(0))
                      .leader(),
              leader -> leader != controller && leader != NodeMetadata.NONE);
      stopping.join();
    }
  }

  @Test
  void othersLeadWhileAStoppingNodeWaitsForAScanThatNobodyReads() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("drain-timeout", "15s"))) {
      for (int i = 0; i < 16; i++) {
        TestCalls.put(cluster, "key" + i, "v".repeat(512 << 10));
      }
      int leader = cluster.leader();
      CairnNode leaving = cluster.node(leader);
      CairnNode other = cluster.node(leader % 3 + 1);
      ManagedChannel client = TestNodes.channel(leaving);
      Iterator<ScanResponse> scan =
          KvGrpc.newBlockingStub(client).scan(ScanRequest.getDefaultInstance());
      assertThat(scan.hasNext()).isTrue();

      Thread stopping = new Thread(leaving::close);
      stopping.start();
      await()
          .until(
              () ->
                  Objects.requireNonNull(other.cluster().quorum().current().shards().get(0))
                      .leader(),
              now -> now != leader && now != 0);
      TestCalls.put(cluster, "written", "meanwhile");
      assertThat(stopping.isAlive()).isTrue();
      client.shutdownNow();
      stopping.join();
    }
  }

  /** The controller is running, so it is replaced only because the others report it as lost. */
  @Test
  void aControllerThatAllOthersSayIsLostIsReplaced() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      AtomicInteger lost = new AtomicInteger(NodeMetadata.NONE);
      await()
          .until(() -> {
            // The quorum may choose another controller by itself, so the test reports the
            // present one.
            int controller = cluster.node(1).cluster().quorum().controllerOrNone();
            int candidate = lost.get() == 1 ? 2 : 1;
            if (lost.get() != NodeMetadata.NONE && controller == candidate) {
              return true;
            }
            if (controller != NodeMetadata.NONE) {
              lost.set(controller);
              for (int id = 1; id <= 3; id++) {
                if (id != controller) {
                  router(cluster.node(id)).onUnreachable(controller);
                }
              }
            }
            return false;
          });
      TestCalls.put(cluster, "key", "value");
    }
  }

  private static PeerRouter router(CairnNode node) {
    return (PeerRouter) node.cluster().replicaLinks();
  }

  /**
   * The leader's disk has less free space than {@code log.disk-reserve} (half), so it refuses all
   * puts. The client tries again until another node leads.
   */
  @Test
  void aLeaderWhoseDiskIsFullHandsOver() throws Exception {
    long free = Files.getFileStore(directory).getUsableSpace();
    assumeThat(free).isLessThan(1L << 39); // so that 2 * free is a valid disk reserve
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      CairnNode full = cluster.start(1, "log.disk-reserve", 2 * free + "B");
      cluster.start(2);
      cluster.start(3);
      cluster.awaitInSync(3);
      await().until(() -> cluster.leader() > 1);
      long epoch = cluster.epoch();
      try (DistributedKVStore store = DistributedKVStore.connect(TestNodes.address(full))) {
        store.put("key", "before");
        full.cluster().quorum().propose(new IsrChange.Transfer(0, epoch, 1)).get();
        while (cluster.epoch() <= epoch + 1) {
          store.put("key", "meanwhile");
        }
        store.put("key", "after");
        assertThat(cluster.leader()).isGreaterThan(1);
        assertThat(store.get("key")).isEqualTo("after");
      }
    }
  }
}
