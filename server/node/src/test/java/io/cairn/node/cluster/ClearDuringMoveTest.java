package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.v1.Consistency;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
@Timeout(180)
class ClearDuringMoveTest {

  @Test
  void aShardThatMovesIsClearedAndTheOtherOnlyOnce(@TempDir Path directory) {
    Map<String, String> settings = TestCluster.withLongTimeouts(Map.of("split-keys", "m"));
    try (TestCluster cluster = TestCluster.started(directory, 3, settings);
        CairnClient client = cluster.patientClient()) {
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      await().until(() -> clearsDuringMove(cluster, client));
      assertThat(client.exists(bytes("a"))).isFalse();
      assertThat(client.exists(bytes("z"))).isTrue();
    }
  }

  /** Otherwise the node would delete, much later, what was written after the caller gave up. */
  @Test
  void aNodeStopsFinishingAClearWhenItsCallerIsGone(@TempDir Path directory) {
    Map<String, String> settings = TestCluster.withLongTimeouts(Map.of("split-keys", "m"));
    try (TestCluster cluster = new TestCluster(directory, 3, settings)) {
      CairnNode node = cluster.start(1, "metrics-listen", "127.0.0.1:0");
      cluster.start(2);
      cluster.start(3);
      cluster.awaitInSync(3);
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      cluster.transfer(0, 1);
      cluster.transfer(1, 1);
      TestCalls.put(node, "z", "kept");
      cluster.propose(new ReplicaChange.RemoveReplica(1, 2));
      cluster.stop(3);
      await().until(() -> node.shards().get(1).status().lacksInSync());

      try (CairnClient client = TestNodes.clientOf(node).deadline(Duration.ofHours(1)).build()) {
        CompletableFuture<?> clear = client.async().clear(KeyRange.all(), ConsistencyLevel.STRONG);
        await().until(() -> TestNodes.metric(node, "cairn_calls_forwarded_total") > 0);
        assertThat(clear).isNotDone();
        clear.cancel(true);
      }

      await().until(() -> TestNodes.inFlightBytes(node) == 0);
      assertThat(TestCalls.get(node, "z", Consistency.CONSISTENCY_EVENTUAL)).isEqualTo("kept");
    }
  }

  /** Returns false if the machine was so slow that the old leader had begun the shard's clear. */
  private static boolean clearsDuringMove(TestCluster cluster, CairnClient client) {
    cluster.transfer(0, 1);
    cluster.transfer(1, 1);
    client.put(bytes("a"), bytes("old"));
    client.put(bytes("z"), bytes("old"));

    Shard first = cluster.shard(cluster.node(1));
    first.holdWrites(first.status().epoch());
    CompletableFuture<?> clear = client.async().clear(KeyRange.all(), ConsistencyLevel.STRONG);
    await().pollInterval(Duration.ofMillis(5)).until(() -> !client.exists(bytes("z")));
    client.put(bytes("z"), bytes("new"));
    cluster.transfer(0, 2);
    try {
      clear.join();
      return true;
    } catch (CompletionException failed) {
      if (failed.getCause() instanceof CairnException call
          && call.reason() == Failure.LEADERSHIP_LOST) {
        return false;
      }
      throw failed;
    }
  }
}
