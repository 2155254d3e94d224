package io.cairn.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.Lock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A lock and its queue while the shard of its key splits, and its leaders stop. */
@Tag("cluster")
@Timeout(180)
class LockFailoverTest {
  private static final byte[] KEY = "locks/job".getBytes(UTF_8);

  /** Longer than the test, so that a lock that is left behind fails it. */
  private static final Duration TTL = Duration.ofMinutes(10);

  @TempDir Path directory;

  @Test
  void waitersKeepTheirOrder() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of());
        CairnClient client = cluster.patientClient()) {
      List<Integer> turns = new CopyOnWriteArrayList<>();
      List<CompletableFuture<?>> waiters = new ArrayList<>();
      try (Lock _ = client.lock(KEY, TTL)) {
        for (int i = 1; i <= 8; i++) {
          int number = i;
          waiters.add(
              inThread(() -> {
                try (Lock _ = client.lock(KEY, TTL)) {
                  turns.add(number);
                }
              }));
          awaitWaiters(client, number);
        }
        // The node answers this wait's first put after all earlier ones, which then have tickets.
        assertThat(client.tryLock(KEY, TTL, Duration.ofSeconds(1))).isNull();
        cluster.split(0, "locks/");
        cluster.awaitInSync(3);
        cluster.stop(cluster.metadataOf(1).leader());
        awaitWaiters(client, 8);
      }
      waiters.forEach(CompletableFuture::join);

      assertThat(turns).containsExactly(1, 2, 3, 4, 5, 6, 7, 8);
    }
  }

  @Test
  @Tag("soak")
  void aBusyLockHasOneHolderAtATime() {
    try (TestCluster cluster = TestCluster.started(directory, 3, Map.of());
        CairnClient client = cluster.patientClient()) {
      AtomicBoolean isOver = new AtomicBoolean();
      AtomicInteger holders = new AtomicInteger();
      List<Long> tokens = new CopyOnWriteArrayList<>();
      List<CompletableFuture<?>> users = new ArrayList<>();
      for (int i = 0; i < 16; i++) {
        users.add(
            inThread(() -> {
              while (!isOver.get()) {
                try (Lock lock = client.lock(KEY, TTL)) {
                  assertThat(holders.incrementAndGet()).isEqualTo(1);
                  tokens.add(lock.token());
                  holders.decrementAndGet();
                }
              }
            }));
      }
      Runnable awaitTurns =
          () -> {
            int before = tokens.size();
            await().until(() -> tokens.size() > before + 100);
          };
      awaitTurns.run();
      cluster.split(0, "locks/");
      for (int nodeId = 1; nodeId <= 3; nodeId++) {
        awaitTurns.run();
        cluster.awaitInSync(3);
        cluster.stop(nodeId);
        awaitTurns.run();
        cluster.start(nodeId);
      }
      isOver.set(true);
      users.forEach(CompletableFuture::join);

      assertThat(tokens).isSorted().doesNotHaveDuplicates();
      assertThat(client.exists(KEY)).isFalse();
    }
  }

  private static CompletableFuture<?> inThread(Runnable work) {
    return CompletableFuture.runAsync(work, Thread::startVirtualThread);
  }

  private static void awaitWaiters(CairnClient client, int count) {
    await().pollInterval(Duration.ofMillis(5)).until(() -> Lock.waiters(client, KEY) == count);
  }
}
