package io.cairn.cli.cluster;

import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestNode;
import io.cairn.cli.TestShell;
import io.cairn.cli.shell.ExitCode;
import io.cairn.node.CairnNode;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Nodes of one cluster in this process: three members of the metadata quorum, and up to two others.
 */
final class TestMembers implements AutoCloseable {

  private static final int SIZE = 3;
  private static final int OTHERS = 2;

  private final Path directory;
  private final String members;

  /**
   * In this order: two ports for each quorum member, then a client port for each node, then a peer
   * port for each other node. All are reserved together, so that the system does not choose one
   * twice.
   */
  private final List<Integer> ports;

  private final Map<Integer, CairnNode> nodes = new TreeMap<>();

  TestMembers(Path directory) throws IOException {
    this.directory = directory;
    ports = TestPorts.take(3 * SIZE + 2 * OTHERS);
    List<String> parts = new ArrayList<>();
    for (int i = 0; i < SIZE; i++) {
      parts.add(
          String.format(
              Locale.ROOT, "%d=127.0.0.1:%d/%d", i + 1, ports.get(2 * i), ports.get(2 * i + 1)));
    }
    members = String.join(",", parts);
    for (int nodeId = 1; nodeId <= SIZE; nodeId++) {
      start(nodeId);
    }
    await().until(() -> shell().run("cluster", "status").exitCode() == ExitCode.OK);
  }

  /** Starts one of the three members (1 to 3) or one of the two other nodes (4 and 5). */
  CairnNode start(int nodeId) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node-id", Integer.toString(nodeId));
    settings.put("listen", "127.0.0.1:" + ports.get(2 * SIZE + nodeId - 1));
    settings.put("split-keys", "m");
    settings.put("cluster.name", "test");
    settings.put("cluster.members", members);
    if (nodeId > SIZE) {
      settings.put("peer-listen", "127.0.0.1:" + ports.get(2 * SIZE + OTHERS + nodeId - 1));
    }
    settings.put("log.segment-size", "4MiB");
    settings.put("log.max-record", "1MiB");
    settings.put("limits.max-value", "512KiB");
    settings.put("limits.max-unapplied", "4MiB");
    settings.put("log.disk-reserve", "16MiB");
    CairnNode node = TestNode.start(directory.resolve("node-" + nodeId), settings);
    nodes.put(nodeId, node);
    return node;
  }

  CairnNode node(int nodeId) {
    return Objects.requireNonNull(nodes.get(nodeId));
  }

  /** Returns a shell whose commands connect to the first node. */
  TestShell shell() {
    return TestNode.shell(node(1));
  }

  @Override
  public void close() {
    AtOnce.forEach(nodes.values(), CairnNode::close);
  }
}
