package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.Change;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Watch;
import io.cairn.client.WatchOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Change feeds continue at another node, without a gap and without a repetition. */
@Tag("cluster")
@Timeout(180)
class FeedFailoverTest {

  @TempDir Path directory;

  @Test
  void aWatchOutlivesEachNodeInTurn() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of("split-keys", "k3"))) {

      try (CairnClient client = CairnClient.connect(cluster.endpoints())) {
        List<Long> strong = new CopyOnWriteArrayList<>();
        List<Long> eventual = new CopyOnWriteArrayList<>();
        Watch atLeaders = watch(client, ConsistencyLevel.STRONG, strong);
        Watch anywhere = watch(client, ConsistencyLevel.EVENTUAL, eventual);
        int written = 0;
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
          for (int i = 0; i < 50; i++) {
            client.put(
                ("k" + written % 7).getBytes(UTF_8), Long.toString(written++).getBytes(UTF_8));
          }
          cluster.stop(nodeId);
          for (int i = 0; i < 50; i++) {
            client.put(
                ("k" + written % 7).getBytes(UTF_8), Long.toString(written++).getBytes(UTF_8));
          }
          cluster.start(nodeId);
          cluster.awaitInSync(3);
        }
        int all = written;
        for (List<Long> seen : List.of(strong, eventual)) {
          await().until(() -> seen.size() >= all);
          assertThat(seen)
              .containsExactlyInAnyOrderElementsOf(
                  IntStream.range(0, all).mapToObj(Long::valueOf).toList());
        }
        atLeaders.close();
        anywhere.close();
      }
    }
  }

  private static Watch watch(CairnClient client, ConsistencyLevel level, List<Long> seen) {
    return client.watch(
        WatchOptions.all().at(level),
        batch -> {
          for (Change change : batch.changes()) {
            byte[] value = change.value();
            seen.add(value == null ? -1 : Long.parseLong(new String(value, UTF_8)));
          }
        });
  }
}
