package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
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
