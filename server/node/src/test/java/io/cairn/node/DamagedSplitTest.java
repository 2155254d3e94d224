package io.cairn.node;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.node.cluster.TestCluster;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.Utf8;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.storage.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shard's files stop opening after its split is agreed, and before the new shard is made. */
@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class DamagedSplitTest {
  private static final List<String> KEYS = List.of("a", "l", "m", "z");

  @TempDir Path directory;
  @AutoClose private TestCluster cluster;
  private final Map<Integer, FailingEngines> engines = new HashMap<>();
  private final Map<Path, byte[]> soundFiles = new HashMap<>();

  @BeforeEach
  void fill() {
    cluster = new TestCluster(directory, 3, Map.of());
    for (int node : List.of(1, 2, 3)) {
      cluster.start(
          node, Map.of(), config -> FailingEngines.start(config, made -> engines.put(node, made)));
    }
    cluster.awaitInSync(3);
    cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
    try (CairnClient client = cluster.patientClient()) {
      KEYS.forEach(key -> client.put(bytes(key), bytes(key)));
    }
  }

  @Test
  void theOnlyCopyKeepsBothHalvesIfItIsMendedWhileItsNodeRuns() throws IOException {
    damageDuringSplit(List.of(1));
    mend();
    assertAllIsRead();
  }

  @Test
  void theOnlyCopyKeepsBothHalvesOverFurtherRestarts() throws IOException {
    damageDuringSplit(List.of(1));
    cluster.stop(1);
    startDamaged(1);
    cluster.stop(1);
    mend();
    cluster.start(1, Map.of());
    assertAllIsRead();

    cluster.stop(1);
    cluster.start(1, Map.of());
    assertAllIsRead();
  }

  @Test
  void twoDamagedCopiesKeepBothHalves() throws IOException {
    damageDuringSplit(List.of(1, 2));
    mend();
    assertAllIsRead();
  }

  /** Leaves shard 0 on these nodes alone. They run, but their stores of it do not open. */
  private void damageDuringSplit(List<Integer> holders) throws IOException {
    await()
        .ignoreExceptionsInstanceOf(AssertionError.class)
        .until(() -> {
          cluster.transfer(0, 1);
          return cluster.metadataOf(0).leader() == 1;
        });
    for (int node : List.of(2, 3)) {
      if (!holders.contains(node)) {
        cluster.propose(new ReplicaChange.RemoveReplica(0, node));
      }
    }
    for (int node : holders) {
      Objects.requireNonNull(engines.get(node))
          .onCopied(copy -> {
            throw new StoreException(StoreException.Category.BUSY, "planted: no split yet");
          });
    }
    cluster.propose(new SplitChange.PlanSplit(0, Utf8.key("m")));
    await().until(() -> cluster.metadata().shards().containsKey(1));
    holders.forEach(cluster::stop);
    for (int node : holders) {
      Path store = directory.resolve("node-" + node + "/shards/0/store");
      for (Path manifest : TestFolders.files(store, ".*MANIFEST-.*")) {
        soundFiles.put(manifest, Files.readAllBytes(manifest));
        Files.writeString(manifest, "not a manifest");
      }
      startDamaged(node);
    }
  }

  /** Returns when the node has heard of the split. */
  private void startDamaged(int nodeId) {
    CairnNode node = cluster.start(nodeId, Map.of());
    await()
        .untilAsserted(() ->
            assertThat(node.problems()).anyMatch(each -> each.startsWith("Shard 0 is damaged")));
    await().until(() -> node.cluster().quorum().current().shards().containsKey(1));
    await().until(() -> node.cluster().ownProblems().isEmpty());
  }

  private void mend() throws IOException {
    for (Map.Entry<Path, byte[]> file : soundFiles.entrySet()) {
      Files.write(file.getKey(), file.getValue());
    }
  }

  private void assertAllIsRead() {
    try (CairnClient client = cluster.patientClient()) {
      for (String key : KEYS) {
        assertThat(client.get(bytes(key))).as(key).isNotNull();
        client.put(bytes(key + "+"), bytes("written again"));
      }
    }
  }
}
