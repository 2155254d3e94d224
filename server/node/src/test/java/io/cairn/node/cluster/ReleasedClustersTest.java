package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.node.CairnNode;
import io.cairn.node.releases.Recording;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.metadata.QuorumFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The clusters of every release run again, at other addresses. Each member has its snapshot of the
 * metadata at another place in the quorum's log, or none.
 */
@Tag("cluster")
class ReleasedClustersTest {
  private static final List<Integer> MEMBERS = List.of(1, 2, 4);

  static List<String> releases() throws IOException {
    return Recording.releasesWith("cluster");
  }

  @ParameterizedTest
  @MethodSource("releases")
  void allNodesRunAndAgree(String release, @TempDir Path folder) throws IOException {
    Recording recording = Recording.unpack(release, "cluster", folder);
    ClusterMetadata last = QuorumFiles.read(recording.node(4).resolve("metadata-quorum"), false);
    try (TestCluster cluster = new TestCluster(folder, 4, Map.of())) {
      List<CairnNode> nodes =
          MEMBERS.stream()
              .map(nodeId -> cluster.start(nodeId, "cluster.members", cluster.members(1, 2, 4)))
              .toList();
      await()
          .failFast(() -> nodes.forEach(node -> assertThat(node.failureOrNull()).isNull()))
          .untilAsserted(() -> {
            for (CairnNode node : nodes) {
              assertThat(node.cluster().readinessProblems(false)).isEmpty();
              assertThat(node.cluster().quorum().current()).isEqualTo(cluster.metadata());
            }
          });
      cluster.awaitInSync(3);
      assertThat(cluster.metadata().forgotten()).containsExactly(3);
      assertThat(cluster.metadata().shards().keySet()).isEqualTo(last.shards().keySet());
      try (CairnClient client = Recording.client(cluster.node(1))) {
        recording.assertWhole(client);
      }
      nodes.forEach(node -> assertThat(node.failureOrNull()).isNull());
    }
  }
}
