package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.node.CairnNode;
import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.v1.Consistency;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Settings change node by node, so at times no two nodes have the same ones. */
@Tag("cluster")
@Tag("drawn")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(300)
class DifferentSettingsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final Map<String, String> LARGE =
      Map.ofEntries(
          Map.entry("limits.max-key", "1MiB"),
          Map.entry("limits.max-value", "16MiB"),
          Map.entry("limits.max-message", "64MiB"),
          Map.entry("limits.max-in-flight", "256MiB"),
          Map.entry("limits.max-unapplied", "64MiB"),
          Map.entry("limits.scan-chunk", "4MiB"),
          Map.entry("log.segment-size", "256MiB"),
          Map.entry("log.max-record", "64MiB"),
          Map.entry("log.max-unsynced-records", "1024"),
          Map.entry("log.disk-reserve", "256MiB"),
          Map.entry("retry-window", "1000000"),
          Map.entry("replication.max-in-flight", "1GiB"),
          Map.entry("replication.snapshot-rate", "1024GiB"));

  @TempDir Path directory;

  /** The smallest allowed value of every size and number. */
  private static Map<String, String> smallest() {
    Map<String, String> values = new HashMap<>();
    for (Setting setting : Settings.ALL) {
      if (setting.kind() == Setting.Kind.SIZE) {
        values.put(setting.key(), setting.min() + "B");
      } else if (setting.kind() == Setting.Kind.NUMBER && setting.min() > 0) {
        values.put(setting.key(), Long.toString(setting.min()));
      }
    }
    values.put("log.disk-reserve", "4MiB"); // must be four times limits.max-unapplied
    return values;
  }

  @Test
  void noSettingOfOneNodeStopsAnother() {
    try (TestCluster cluster = new TestCluster(directory, 3, Map.of())) {
      cluster.start(1, smallest());
      cluster.start(2);
      cluster.start(3, LARGE);
      cluster.awaitInSync(3);

      String largest = "x".repeat(16 << 20);
      putOn(cluster, 3, "a", largest);
      putOn(cluster, 2, "b", "y".repeat(512 << 10));
      putOn(cluster, 1, "c", "z");
      cluster.awaitInSync(3);

      cluster.stop(1);
      cluster.start(1, smallest());
      cluster.awaitInSync(3);
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        awaitValue(cluster.node(nodeId), "a", largest);
        awaitValue(cluster.node(nodeId), "c", "z");
        assertThat(cluster.node(nodeId).failureOrNull()).isNull();
      }
    }
  }

  /**
   * Waits for the value. A follower gets it soon, and a node with small limits serves one such read
   * at a time.
   */
  private static void awaitValue(CairnNode node, String key, String value) {
    TestCalls.awaitValue(() -> node, key, Consistency.CONSISTENCY_EVENTUAL, value);
  }

  /**
   * Puts the key while this node leads, so that its limits apply. On a busy machine another node
   * may take over meanwhile.
   */
  private static void putOn(TestCluster cluster, int nodeId, String key, String value) {
    await()
        .atMost(PATIENCE.multipliedBy(2))
        .ignoreExceptionsMatching(TestCalls::isTransient)
        .until(() -> {
          if (cluster.leader() != nodeId) {
            cluster
                .node(nodeId)
                .cluster()
                .quorum()
                .propose(new IsrChange.Transfer(0, cluster.epoch(), nodeId))
                .join();
            return false;
          }
          return TestCalls.putOnce(cluster.node(nodeId), key, value) != null;
        });
  }
}
