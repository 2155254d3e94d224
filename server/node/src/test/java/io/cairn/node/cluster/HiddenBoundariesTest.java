package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Tokens;
import io.cairn.client.CairnClient;
import io.cairn.client.ChangeBatch;
import io.cairn.client.Changes;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.WatchOptions;
import io.cairn.node.TestNodes;
import io.cairn.node.tls.TestCertificate;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterSetting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client whose map has placeholders for boundaries, in a cluster with a leader on each node. */
@Tag("cluster")
@Timeout(200)
class HiddenBoundariesTest {
  private static final List<String> OWN = List.of("orders/1", "orders/7", "users/1");

  @TempDir Path folder;

  @Test
  void callsAndWatchesWorkThroughSplitsAndAfterNewRights() throws Exception {
    TestCertificate authority = TestCertificate.authority("nodes");
    TestCertificate node = authority.sign("node");
    Path ca = Files.writeString(folder.resolve("ca.pem"), authority.pem());
    Map<String, String> settings =
        Map.of(
            "split-keys", "orders/5,sessions/a-secret,sessions/m-secret",
            "access.file", grant("orders/, users/").toString(),
            "tls.certificate", Files.writeString(folder.resolve("n.pem"), node.pem()).toString(),
            "tls.key", Files.writeString(folder.resolve("n.key"), node.keyPem()).toString(),
            "tls.peer-names", "node",
            "tls.peer-ca", ca.toString());
    try (TestCluster cluster =
            TestCluster.started(folder, 3, TestCluster.withLongTimeouts(settings));
        CairnClient client =
            CairnClient.builder()
                .endpoints(cluster.endpoints())
                .tls(ca)
                .token("token")
                .deadline(Duration.ofMinutes(1))
                .build()) {
      cluster.awaitInSync(3);
      cluster.propose(new ChangeSetting(ClusterSetting.PLACEMENT_HOLD, 1));
      for (int shard = 0; shard < 4; shard++) {
        cluster.transfer(shard, shard % 3 + 1);
      }

      try (Changes changes = client.watch(prefixes("orders/", "users/"))) {
        assertArrive(client, changes, OWN);
        cluster.split(0, "carts/secret");
        cluster.split(3, "tokens/secret");
        assertArrive(client, changes, OWN);
      }

      // The client's map still has all of sessions/ in one shard.
      String before = TestNodes.securityStatus(cluster.node(1)).getAccessDigest();
      grant("orders/, sessions/, users/");
      for (int nodeId : List.of(1, 2, 3)) {
        await()
            .until(() ->
                !TestNodes.securityStatus(cluster.node(nodeId)).getAccessDigest().equals(before));
      }
      try (Changes changes = client.watch(prefixes("orders/", "sessions/", "users/"))) {
        assertArrive(client, changes, List.of("sessions/0", "sessions/b", "sessions/z"));
      }
    }
  }

  private static void assertArrive(CairnClient client, Changes changes, List<String> keys) {
    for (String key : keys) {
      long version = client.put(key.getBytes(UTF_8), new byte[1]);
      assertThat(client.get(key.getBytes(UTF_8), ConsistencyLevel.SESSION))
          .extracting(value -> value.version())
          .isEqualTo(version);
    }
    List<String> seen = new ArrayList<>();
    while (seen.size() < keys.size()) {
      ChangeBatch batch = changes.next();
      batch.changes().forEach(change -> seen.add(new String(change.key(), UTF_8)));
      assertThat(new String(batch.cursor(), UTF_8)).doesNotContain("carts/", "tokens/");
    }
    assertThat(seen).containsExactlyInAnyOrderElementsOf(keys);
  }

  private static WatchOptions prefixes(String... prefixes) {
    return WatchOptions.in(
        List.of(prefixes).stream()
            .map(prefix -> KeyRange.prefix(prefix.getBytes(UTF_8)))
            .toArray(KeyRange[]::new));
  }

  private Path grant(String prefixes) throws IOException {
    Path next =
        Files.writeString(
            folder.resolve("access.new"),
            """
            roles: {shop: {write: [%s]}}
            users: {shop: {roles: shop, tokens: '%s'}}
            """
                .formatted(prefixes, Tokens.hash("token")));
    return Files.move(next, folder.resolve("access.yaml"), StandardCopyOption.ATOMIC_MOVE);
  }
}
