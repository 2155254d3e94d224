package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.files.DurableFiles;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardKeys;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.record.Operation.ByteSource;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ForceLeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node misses a split or a merge, and then its files are the last copy of the keys. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class MissedSplitTest {
  private final Map<String, String> written = new TreeMap<>();

  @TempDir Path directory;
  @AutoClose private TestCluster cluster;

  /** The replica that survives, the two that are lost, and a node that holds no shard. */
  private int survivor;

  private List<Integer> others;
  private int spare;

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory, 5, Map.of("cluster.failure-timeout", "2s"));
    cluster.startAll();
    cluster.awaitInSync(3);
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    List<Integer> replicas = cluster.replicas();
    survivor = replicas.stream().filter(node -> node != cluster.leader()).findFirst().orElseThrow();
    others = replicas.stream().filter(node -> node != survivor).toList();
    spare =
        IntStream.rangeClosed(1, 5).filter(node -> !replicas.contains(node)).max().orElseThrow();
    for (int i = 0; i < 100; i++) {
      written.put("a/" + i, "v");
      written.put("users/" + i, "v");
    }
    try (CairnClient client = cluster.patientClient()) {
      written.forEach((key, value) -> client.put(bytes(key), bytes(value)));
    }
  }

  @Test
  void aForcedLeaderOfEachPartLosesOnlyTheWriteThatItLacks() {
    long version = versionOfNewWrite("users/lock");
    stopSurvivor();
    byte[] unconfirmed =
        Operation.put(
            ByteSource.of(bytes("users/in the log")),
            ByteSource.of(bytes("v")),
            Operation.NO_CLIENT,
            0);
    cluster.appendToLog(survivor, unconfirmed);
    written.put("users/in the log", "v");
    TestCalls.put(cluster, "a/missed", "v");
    TestCalls.put(cluster, "a/late", "v");
    cluster.split(0, "m");
    cluster.split(1, "users/5");
    loseTheOthers();
    cluster.start(survivor);
    force(0);
    cluster.stop(survivor);
    cluster.start(survivor);
    force(1);
    force(2);

    assertServesAll();
    assertThat(versionOfNewWrite("users/lock")).isGreaterThan(version);
    try (CairnClient client = cluster.patientClient(survivor)) {
      assertThat(client.status().getRepairsList())
          .anySatisfy(
              note -> assertThat(note).contains("Shard 1 ", "without some confirmed writes"));
    }
  }

  @Test
  void aParentThatHasMovedAwayGivesItsKeysFirst() {
    stopSurvivor();
    TestCalls.put(cluster, "a/late", "v");
    cluster.split(0, "m");
    cluster.propose(new ReplicaChange.RemoveReplica(0, survivor));
    loseTheOthers();
    cluster.start(survivor);
    force(1);

    written.keySet().removeIf(key -> key.startsWith("a/"));
    assertServesAll();
  }

  @Test
  void aNewShardWaitsForItsDamagedParentAndServesWhatTheMendedFilesHave() throws IOException {
    Path older = cluster.copy(survivor);
    TestCalls.put(cluster, "a/late", "v");
    cluster.split(0, "m");
    cluster.awaitInSync(3);
    loseTheOthers();
    cluster.stop(survivor);
    cluster.wipe(survivor);
    Files.move(older, cluster.dataDirectory(survivor));
    Path manifest = TestFolders.files(shards().resolve("0/store"), "MANIFEST-.*").getFirst();
    byte[] sound = Files.readAllBytes(manifest);
    Files.writeString(manifest, "not a manifest");
    cluster.start(survivor);
    awaitProblem("Shard 1 waits for its parent, shard 0");

    cluster.stop(survivor);
    Files.write(manifest, sound);
    cluster.start(survivor);

    assertServesAll();
  }

  @Test
  void theKeysOfAMissedMergeAreSetAside() throws IOException {
    cluster.split(0, "users/98");
    cluster.awaitInSync(3);
    TestCalls.put(cluster, "a/longer log", "v");
    stopSurvivor();
    await()
        .until(() -> {
          ShardMetadata small = cluster.metadata().shards().get(1);
          if (small != null && small.keys().mergePlan() == null) {
            long end = cluster.shard(cluster.node(cluster.leader())).status().highWatermark();
            cluster.propose(
                new MergeChange.PlanMerge(
                    1, ShardKeys.MergePlan.of(small, cluster.metadataOf(0), end)));
          }
          return small == null;
        });
    loseTheOthers();
    cluster.start(survivor);
    force(0);

    awaitProblem("--data-dir " + shards().resolve("1.set-aside-1"));
    assertThat(DurableFiles.list(shards().resolve("1.set-aside-1/shards/1/store"))).isNotEmpty();
  }

  @Test
  void aReplicaIsNotForcedWhileAnotherOneMayHaveMore() throws IOException {
    cluster.split(0, "m");
    cluster.awaitInSync(3);
    cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    int leader = others.getFirst();
    int emptied = others.getLast();
    cluster.stop(survivor);
    cluster.stop(emptied);
    cluster.awaitInSync(1);
    cluster.stop(leader);
    cluster.wipe(emptied);
    cluster.start(survivor);
    cluster.start(emptied);
    awaitRefusal(emptied, "Node " + survivor + " has more of shard 1");

    cluster.stop(survivor);
    awaitRefusal(emptied, "its replica is empty");

    for (int node : List.of(leader, survivor)) {
      cluster.wipe(node);
      cluster.start(node);
    }
    force(1); // no disk has the keys any more
  }

  private void stopSurvivor() {
    cluster.stop(survivor);
    cluster.awaitInSync(2);
  }

  private void loseTheOthers() {
    others.forEach(cluster::stop);
  }

  private void force(int shard) {
    try (CairnClient client = cluster.patientClient(spare)) {
      await().ignoreExceptions().until(() -> client.change(forcing(shard, survivor)) > 0);
    }
  }

  private void awaitRefusal(int node, String reason) {
    try (CairnClient client = cluster.patientClient(spare)) {
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.change(forcing(1, node)))
                  .hasMessageContaining(reason));
    }
  }

  private static ChangeRequest forcing(int shard, int node) {
    return ChangeRequest.newBuilder()
        .setForceLeader(
            ForceLeader.newBuilder().setShard(shard).setNodeId(node).setAcceptDataLoss(true))
        .build();
  }

  private long versionOfNewWrite(String key) {
    cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
    try (CairnClient client = cluster.patientClient(survivor)) {
      long version = client.put(bytes(key), bytes("v"));
      cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 0));
      return version;
    }
  }

  private void assertServesAll() {
    await()
        .ignoreExceptions()
        .until(() -> {
          cluster.propose(new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 1));
          return true;
        });
    try (CairnClient client = cluster.patientClient(survivor)) {
      assertThat(written.keySet()).filteredOn(key -> client.get(bytes(key)) == null).isEmpty();
    }
  }

  private void awaitProblem(String text) {
    await()
        .untilAsserted(() ->
            assertThat(cluster.node(survivor).problems())
                .anySatisfy(problem -> assertThat(problem).contains(text)));
  }

  private Path shards() {
    return cluster.dataDirectory(survivor).resolve("shards");
  }
}
