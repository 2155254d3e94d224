package io.cairn.node.cluster;

import static org.awaitility.Awaitility.await;
import static org.junit.platform.commons.support.ReflectionSupport.tryToReadFieldValue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class DisconnectTest {
  @TempDir Path folder;

  @Test
  void aNodeStopsJudgingOthersBeforeItClosesItsConnections() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3, Map.of())) {
      ClusterNode node = cluster.start(1, Map.of()).cluster();
      ExecutorService judge = (ExecutorService) part(node, "timer");
      CompletableFuture<Void> disconnected;

      synchronized (part(node, "network")) { // keeps it from closing
        disconnected = CompletableFuture.runAsync(node::disconnect);
        await().atMost(Duration.ofSeconds(30)).until(judge::isShutdown);
      }

      disconnected.join();
    }
  }

  private static Object part(ClusterNode node, String name) throws Exception {
    return tryToReadFieldValue(ClusterNode.class.getDeclaredField(name), node).get();
  }
}
