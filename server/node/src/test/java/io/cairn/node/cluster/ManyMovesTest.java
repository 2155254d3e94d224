package io.cairn.node.cluster;

import static io.cairn.replication.core.Utf8.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.TransferLeadership;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Timeout(240)
class ManyMovesTest {
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f");

  @Test
  void anOperatorMovesAllLeadersWithOneVersionOfTheMetadata(@TempDir Path directory) {
    Map<String, String> settings = TestCluster.withLongTimeouts(Map.of("split-keys", "b,c,d,e,f"));
    try (TestCluster cluster = TestCluster.started(directory, 3, settings)) {
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      try (CairnClient client = cluster.patientClient(1)) {
        KEYS.forEach(key -> client.put(bytes(key), bytes(key), ConsistencyLevel.STRONG));
        long before = ledByThree(cluster.metadata());
        assertThat(before).isLessThan(KEYS.size() - 1);
        Set<Long> seen = ConcurrentHashMap.newKeySet();
        cluster.node(1).cluster().quorum().listen(metadata -> seen.add(ledByThree(metadata)));

        client.change(
            ChangeRequest.newBuilder()
                .setTransfer(TransferLeadership.newBuilder().setTo(3))
                .build());

        await().until(() -> seen.contains((long) KEYS.size()));
        assertThat(seen).isSubsetOf(before, (long) KEYS.size());
        KEYS.forEach(key -> assertThat(client.exists(bytes(key))).as(key).isTrue());
      }
    }
  }

  private static long ledByThree(ClusterMetadata metadata) {
    return metadata.shards().values().stream().filter(shard -> shard.leader() == 3).count();
  }
}
