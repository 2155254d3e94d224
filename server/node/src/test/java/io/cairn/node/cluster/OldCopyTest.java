package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.CairnNode;
import io.cairn.v1.Consistency;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Starts nodes on copies of data directories. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
class OldCopyTest {

  @TempDir Path directory;

  private static void awaitFailure(CairnNode node, String reason) {
    await().untilAsserted(() -> assertThat(String.valueOf(node.failureOrNull())).contains(reason));
  }

  /**
   * The node was leader after the copy was taken, so it may be the only one with that epoch's last
   * writes.
   */
  @Test
  void anOldCopyOfTheLeaderEndsAndTheNewestDirectoryIsWelcome() throws IOException {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of())) {
      TestCalls.put(cluster, "key", "old");
      cluster.stop(3);
      Path copy = cluster.copy(3);
      cluster.start(3);
      cluster.awaitInSync(3);
      cluster.transfer(0, 3);
      TestCalls.put(cluster, "key", "new");
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        cluster.stop(nodeId);
      }
      Path newest = directory.resolve("newest");
      Files.move(cluster.dataDirectory(3), newest);
      Files.move(copy, cluster.dataDirectory(3));

      cluster.startAll();
      awaitFailure(cluster.node(3), "old copy");
      cluster.stop(3);
      cluster.wipe(3);
      Files.move(newest, cluster.dataDirectory(3));
      cluster.start(3);
      cluster.awaitInSync(3);
      TestCalls.awaitValue(
          () -> cluster.node(cluster.leader()), "key", Consistency.CONSISTENCY_STRONG, "new");
      assertThat(cluster.node(1).failureOrNull()).isNull();
      assertThat(cluster.node(2).failureOrNull()).isNull();
    }
  }

  /** A second process starts on a copy that was taken before the running process started. */
  @Test
  void aCopyThatIsStartedBesideTheOriginalEnds() throws IOException {
    Map<String, String> impatient = Map.of("cluster.failure-timeout", "500ms");
    try (TestCluster cluster = new TestCluster(directory, 3, impatient)) {
      cluster.startAll();
      cluster.startNew(4);
      cluster.awaitAlive(4, true);
      cluster.stop(4);
      Path before = cluster.copy(4);
      try (CairnNode original = cluster.startNew(4)) {
        cluster.awaitAlive(4, true);
        Path earlier = Files.move(before, directory.resolve("earlier"));
        Path meanwhile = cluster.copy(4);
        try (CairnNode second = startBeside(cluster, earlier)) {
          awaitFailure(second, "old copy");
        }
        try (CairnNode second = startBeside(cluster, meanwhile)) {
          awaitFailure(second, "cannot join");
        }
        assertThat(original.failureOrNull()).isNull();
        cluster.awaitAlive(4, true);
      }
    }
  }

  private static CairnNode startBeside(TestCluster cluster, Path copy) {
    return cluster.start(
        4, "data-dir", copy.toString(), "listen", "127.0.0.1:0", "peer-listen", "127.0.0.1:0");
  }
}
