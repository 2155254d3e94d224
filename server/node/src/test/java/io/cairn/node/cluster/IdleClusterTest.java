package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
@Tag("drawn")
class IdleClusterTest {
  /** For the timers and workers of three nodes. They need about 105 at rest, and otherwise 375. */
  private static final int WAKE_UPS_A_SECOND = 140;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  @TempDir Path folder;

  private final long lastOlderThread = Arrays.stream(THREADS.getAllThreadIds()).max().orElse(0);
  private final Map<Long, Long> waits = new HashMap<>();
  private long countedNanos = System.nanoTime();

  @Test
  void itSeldomWakesAndStillFailsOver() {
    Map<String, String> settings = TestCluster.withLongTimeouts(Map.of("split-keys", "h,p"));
    try (TestCluster cluster = TestCluster.started(folder, 3, settings)) {
      wakeUpsASecond();

      await()
          .pollInterval(Duration.ofSeconds(1))
          .atMost(Duration.ofSeconds(90))
          .untilAsserted(() -> assertThat(wakeUpsASecond()).isLessThan(WAKE_UPS_A_SECOND));

      cluster.stop(cluster.leader());
      cluster.awaitInSync(2);
    }
  }

  /** Returns the rate since the last call. A busy machine only lowers it. */
  private double wakeUpsASecond() {
    long count = 0;
    for (ThreadInfo thread : THREADS.dumpAllThreads(false, false, 0)) {
      if (thread.getThreadId() > lastOlderThread && thread.getThreadName().startsWith("cairn-")) {
        count += thread.getWaitedCount() - waits.getOrDefault(thread.getThreadId(), 0L);
        waits.put(thread.getThreadId(), thread.getWaitedCount());
      }
    }
    long before = countedNanos;
    countedNanos = System.nanoTime();

    return count * 1e9 / (countedNanos - before);
  }
}
