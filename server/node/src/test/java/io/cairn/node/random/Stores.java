package io.cairn.node.random;

import io.cairn.files.DurableFiles;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Starts nodes in a temporary folder, gives them to a test, and removes them. */
final class Stores {
  static final int MAX_KEY_BYTES = 64 << 10;
  static final int MAX_VALUE_BYTES = 128 << 10;
  static final int MAX_KEYS = 1_000;
  private static final int NODES = 3;

  private Stores() {}

  static void withStandalone(Map<String, String> settings, Consumer<CairnNode> test)
      throws IOException {
    Path folder = Files.createTempDirectory("cairn-random");
    try (CairnNode node = TestNodes.start(folder, withLimits(settings))) {
      test.accept(node);
    } finally {
      delete(folder);
    }
  }

  static void withCluster(
      Map<String, String> settings, BiConsumer<TestCluster, List<CairnNode>> test)
      throws IOException {
    Map<String, String> all = TestCluster.withLongTimeouts(withLimits(settings));
    all.put("metrics-listen", "127.0.0.1:0");
    Path folder = Files.createTempDirectory("cairn-random");
    try (TestCluster cluster = new TestCluster(folder, NODES, Map.of())) {
      List<CairnNode> nodes =
          IntStream.rangeClosed(1, NODES).mapToObj(id -> cluster.start(id, all)).toList();
      cluster.awaitInSync(NODES);
      test.accept(cluster, nodes);
    } finally {
      delete(folder);
    }
  }

  private static Map<String, String> withLimits(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.putIfAbsent("limits.max-value", MAX_VALUE_BYTES + "B");
    return all;
  }

  static String endpoints(List<CairnNode> nodes) {
    return nodes.stream().map(node -> TestNodes.address(node)).collect(Collectors.joining(","));
  }

  private static void delete(Path folder) throws IOException {
    DurableFiles.delete(folder);
  }
}
