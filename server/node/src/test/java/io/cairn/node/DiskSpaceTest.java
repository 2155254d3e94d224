package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.replication.core.log.LogSpace;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ForceLeader;
import io.cairn.v1.ShardStatus;
import io.cairn.v1.SplitShard;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A full disk passes, and the status shows the present state of the disk. */
class DiskSpaceTest extends OwnNodeTest {

  @Test
  void deletedKeysLeaveADiskThatRefusesPuts() {
    start();
    for (int i = 0; i < 20; i++) {
      byte[] noise = new byte[12_000];
      new Random(i).nextBytes(noise);
      store.put("key/" + i, Base64.getEncoder().encodeToString(noise));
    }
    stop();
    startFailing(Map.of(), disk -> disk.plantSpace(LogSpace.DELETES_ONLY));
    long full = client.status().getShards(0).getStoreBytes();
    for (int i = 1; i < 20; i++) {
      store.delete("key/" + i);
    }

    await().until(() -> client.status().getShards(0).getStoreBytes() < full / 4);
    assertThat(store.keys()).containsExactly("key/0");
  }

  @Test
  @Tag("slow")
  @Tag("soak")
  void theStoresLearnHowMuchRoomTheirCompactionsHave() {
    startFailing(Map.of());
    await().atMost(Duration.ofMinutes(1)).until(engines::hasAdapted);
  }

  @Test
  void theDiskIsOneProblemThatEndsWithItsCause() {
    Map<String, String> settings = Map.of("split-keys", "g,m,t", "log.disk-reserve", "1024GiB");
    startFailing(settings, disk -> disk.plantSpace(LogSpace.DELETES_ONLY));
    assertThat(node.findProblems().own()).singleElement().asString().contains("refuses puts");

    engines.plantNoInodes(true);
    engines.plantSpace(LogSpace.AVAILABLE);
    assertThat(node.problems()).noneMatch(problem -> problem.contains("disk-reserve"));
    await().until(() -> !node.findProblems().own().isEmpty());
    assertThat(node.findProblems().own()).singleElement().asString().contains("no inodes");

    engines.plantNoInodes(false);
    await().until(() -> node.findProblems().own().isEmpty());
  }

  @Test
  void aSplitOutlastsAFullDiskAndEachHalfCountsItsKeysInTheBackground() throws Exception {
    startFailing(Map.of());
    List.of("a", "b", "c", "x", "y").forEach(key -> store.put(key, "value"));
    awaitKeys(client, 5L);

    engines.failNextSplit();
    split("m");

    awaitKeys(client, 3L, 2L);
    assertThat(store.get("x")).isEqualTo("value");
    assertThat(TestNodes.metric(node, "cairn_store_keys{shard=\"0\"}")).isEqualTo(3);
    assertThat(engines.estimators()).containsExactly("cairn-upkeep");
  }

  @Test
  void onlyASplitThatDoesNotFitIsRefused() {
    startFailing(Map.of());
    for (int i = 0; i < 10; i++) {
      byte[] noise = new byte[12_000];
      new Random(i).nextBytes(noise);
      store.put("key/" + i, Base64.getEncoder().encodeToString(noise));
    }
    stop();
    startFailing(Map.of(), disk -> disk.plantFreeBytes(100_000));
    assertThatThrownBy(() -> split("key/5")).hasMessageContaining("lacks at least 1 MiB");
    assertThat(client.describe().getShards(0).getSplitAt()).isEmpty();

    split("later/");
    await().until(() -> client.describe().getShardsCount() == 2);
    engines.plantFreeBytes(1 << 20);
    split("key/5");
    await().until(() -> client.describe().getShardsCount() == 3);
  }

  @Test
  void aReplicaWithoutItsStoreIsNotForcedToLead() throws IOException {
    start();
    ForceLeader.Builder force = ForceLeader.newBuilder().setNodeId(1).setAcceptDataLoss(true);
    ChangeRequest request = ChangeRequest.newBuilder().setForceLeader(force).build();
    assertThatThrownBy(() -> client.change(request)).hasMessageContaining("without loss of data");

    Files.delete(node.dataDirectory().resolve("shards/0/store/CURRENT"));
    assertThatThrownBy(() -> client.change(request)).hasMessageContaining("has no store");
  }

  private void split(String at) {
    client.change(
        ChangeRequest.newBuilder()
            .setSplitShard(SplitShard.newBuilder().setAt(TestNodes.bytes(at)))
            .build());
  }

  private static void awaitKeys(CairnClient client, Long... keys) {
    await()
        .untilAsserted(() ->
            assertThat(client.status().getShardsList())
                .map(ShardStatus::getEstimatedKeys)
                .containsExactly(keys));
  }
}
