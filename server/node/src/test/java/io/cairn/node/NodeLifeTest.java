package io.cairn.node;

import static io.cairn.node.TestNodes.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.client.spi.EmbeddedNode;
import io.cairn.client.spi.EmbeddedNodeProvider;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeStartException;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.NodeHealth;
import io.grpc.ManagedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Starts and stops of a node. Runs in isolation, because the threads of other tests have the same
 * names.
 */
@Isolated
@Timeout(120)
class NodeLifeTest {
  @TempDir Path directory;

  @Test
  void closeLeavesNoThreadBehind() throws Exception {
    CairnNode node = TestNodes.start(directory, Map.of("split-keys", "m"));
    ManagedChannel channel = TestNodes.channel(node);
    KvGrpc.newBlockingStub(channel).put(put("k", "v"));
    assertThat(threads()).isNotEmpty();
    TestNodes.close(channel);
    node.close();
    node.close();
    node.awaitTermination();
    awaitNoThread();
  }

  @Test
  void aNewStandaloneNodeBeginsAtTheNewestFeatureLevel() {
    try (CairnNode node = TestNodes.start(directory)) {
      assertThat(node.identity().level()).isEqualTo(FeatureLevel.NEWEST);
      assertThat(FeatureLevel.canRise(node.cluster().quorum().current())).isFalse();
    }
  }

  /** An interrupt must neither close a store that is in use nor get lost. */
  @Test
  void closeOnAnInterruptedThreadIsDoneInOrder() throws Exception {
    CairnNode node = TestNodes.start(directory, Map.of("split-keys", "m"));
    ManagedChannel channel = TestNodes.channel(node);
    KvGrpc.newBlockingStub(channel).put(put("k", "v"));
    TestNodes.close(channel);
    Thread.currentThread().interrupt();
    node.close();
    assertThat(Thread.interrupted()).isTrue();
    awaitNoThread();
    TestNodes.start(directory).close();
  }

  /** An event loop reports its end shortly before its thread ends. */
  private static void awaitNoThread() {
    await().atMost(10, TimeUnit.SECONDS).untilAsserted(() -> assertThat(threads()).isEmpty());
  }

  private static List<String> threads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("cairn"))
        .filter(name -> !name.equals("cairn-client-retry")) // all clients of a JVM share it
        .toList();
  }

  /**
   * The disk of a shard may not be mounted, or an old copy of its folder may have been restored.
   */
  @Test
  void aShardNeverComesBackEmptyOrOldUnnoticed() throws Exception {
    Path data = directory.resolve("data");
    Path shard = data.resolve("shards/0");
    Path old = directory.resolve("old");
    Path newest = directory.resolve("newest");
    write(data, "old");
    Files.move(shard, old);
    assertRefused(data, "is missing or empty");
    Files.createDirectory(shard);
    assertRefused(data, "is missing or empty");
    Files.delete(shard);
    TestFolders.copy(old, shard);
    write(data, "new");
    Files.move(shard, newest);
    TestFolders.copy(old, shard);
    assertRefused(data, "is an old copy");
    Files.writeString(shard.resolve("owner"), "a".repeat(32) + "\n");
    assertRefused(data, "belongs to another data directory");
    Files.move(shard, directory.resolve("foreign"));
    Files.move(newest, shard);
    try (CairnNode node = TestNodes.start(data)) {
      ManagedChannel channel = TestNodes.channel(node);
      assertThat(TestNodes.get(KvGrpc.newBlockingStub(channel), "k")).isEqualTo("new");
      TestNodes.close(channel);
    }
  }

  /** A crash between the merge and the deletion leaves the same. */
  @Test
  void theFolderOfAShardThatTheMetadataLacksDoesNotHoldUpTheStart() throws Exception {
    Path data = directory.resolve("data");
    write(data, "old");
    try (DataDirectory stopped = DataDirectory.open(TestNodes.config(data, Map.of()))) {
      stopped.checkShard(1);
    }
    try (CairnNode node = TestNodes.start(data)) {
      assertThat(node.view().healthReporter().health()).isEqualTo(NodeHealth.NODE_HEALTH_SERVING);
    }
  }

  private static void write(Path data, String value) throws Exception {
    try (CairnNode node = TestNodes.start(data)) {
      ManagedChannel channel = TestNodes.channel(node);
      KvGrpc.newBlockingStub(channel).put(put("k", value));
      TestNodes.close(channel);
    }
  }

  private static void assertRefused(Path data, String reason) {
    assertThatThrownBy(() -> TestNodes.start(data))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining(data.resolve("shards/0").toString())
        .hasMessageContaining(reason);
  }

  @Test
  void aPortThatIsTakenIsToldAndNothingIsLeftBehind() {
    try (CairnNode first = TestNodes.start(directory.resolve("a"))) {
      String taken = TestNodes.address(first);
      assertThatThrownBy(() -> TestNodes.start(directory.resolve("b"), Map.of("listen", taken)))
          .isInstanceOf(NodeStartException.class)
          .hasMessageContaining(taken);
      String metrics = "127.0.0.1:" + first.ports().metrics();
      assertThatThrownBy(
              () -> TestNodes.start(directory.resolve("b"), Map.of("metrics-listen", metrics)))
          .isInstanceOf(NodeStartException.class)
          .hasMessageContaining(metrics);
    }
    TestNodes.start(directory.resolve("b")).close();
    awaitNoThread();
  }

  @Test
  void aHostThatNobodyKnowsIsTold() {
    // DNS cannot encode so long a label, so not even a resolver that knows all names is asked.
    String host = "x".repeat(64) + ".invalid";
    Map<String, String> listen = Map.of("listen", host + ":0", "insecure", "true");
    assertThatThrownBy(() -> TestNodes.start(directory, listen))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("listen (" + host + ":0)")
        .hasMessageContaining("knows no host " + host);
    Map<String, String> metrics = Map.of("metrics-listen", host + ":0");
    assertThatThrownBy(() -> TestNodes.start(directory, metrics))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("metrics-listen (" + host + ":0)")
        .hasMessageContaining("knows no host " + host);
  }

  @Test
  void theFirstLinesSayWhatAUserNeeds() {
    try (CairnNode node = TestNodes.start(directory)) {
      assertThat(node.firstLines())
          .hasSize(7)
          .anySatisfy(line -> assertThat(line).contains("Node        " + node.identity().nodeId()))
          .anySatisfy(line -> assertThat(line).contains(node.dataDirectory().toString()))
          .anySatisfy(line -> assertThat(line).contains(TestNodes.address(node)))
          .anySatisfy(line -> assertThat(line).contains("block cache 8 MiB"))
          .anySatisfy(line -> assertThat(line).contains("cairn put"));
    }
  }

  @Test
  void anEmbeddedNodeKeepsItsDataAndLeavesNoThreadBehind() throws Exception {
    EmbeddedNodeProvider provider =
        ServiceLoader.load(EmbeddedNodeProvider.class).findFirst().orElseThrow();
    try (EmbeddedNode node = provider.start(directory)) {
      ManagedChannel channel = node.newChannel();
      KvGrpc.newBlockingStub(channel).put(put("k", "v"));
      TestNodes.close(channel);
    }
    awaitNoThread();
    try (EmbeddedNode node = provider.start(directory)) {
      ManagedChannel channel = node.newChannel();
      assertThat(TestNodes.get(KvGrpc.newBlockingStub(channel), "k")).isEqualTo("v");
      TestNodes.close(channel);
    }
  }
}
