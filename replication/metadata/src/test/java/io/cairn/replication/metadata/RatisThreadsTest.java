package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs in isolation, because it would otherwise see the threads of other tests. */
@Tag("cluster")
@Tag("drawn")
@Isolated
class RatisThreadsTest {
  private static final Duration LIMIT = RatisCluster.LIMIT;

  @TempDir Path directory;

  /**
   * Waits because gRPC has one thread pool for the whole process, whose idle threads end only after
   * a delay.
   */
  @Test
  void closingLeavesNoThread() throws Exception {
    runAndClose("first"); // Ratis has timers for the whole process
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    runAndClose("second");
    await()
        .atMost(LIMIT.multipliedBy(3))
        .untilAsserted(() ->
            assertThat(
                    Thread.getAllStackTraces().entrySet().stream()
                        .filter(entry -> !before.contains(entry.getKey()))
                        .filter(entry -> !entry.getKey().getName().startsWith("awaitility"))
                        .map(entry -> entry.getKey() + " in " + List.of(entry.getValue())))
                .as("threads and where they are")
                .isEmpty());
  }

  /** A thread that spins allocates about 80 MB between two samples. */
  @Test
  void theControllerDoesNotSpinWhileAMemberIsDown() throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory)) {
      cluster.awaitAllKnow(cluster.apply(Changes.minInsyncReplicas(1)));
      cluster.stop(cluster.controller() % 3 + 1);

      AtomicLong before = new AtomicLong(bytesOfAppenders());
      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(500))
          .during(Duration.ofSeconds(1))
          .untilAsserted(() -> {
            long now = bytesOfAppenders();
            assertThat(now - before.getAndSet(now)).isBetween(1L, 4L << 20);
          });
    }
  }

  /** Returns the bytes allocated by the threads that send the log to the followers. */
  private static long bytesOfAppenders() {
    ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
    return Stream.of(threads.dumpAllThreads(false, false, 0))
        .filter(thread -> thread.getThreadName().contains("LogAppender"))
        .mapToLong(thread -> threads.getThreadAllocatedBytes(thread.getThreadId()))
        .sum();
  }

  private void runAndClose(String name) throws Exception {
    try (RatisCluster cluster = RatisCluster.ofThree(directory.resolve(name))) {
      cluster.apply(Changes.minInsyncReplicas(1));
    }
  }
}
