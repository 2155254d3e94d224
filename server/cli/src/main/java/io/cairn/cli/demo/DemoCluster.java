package io.cairn.cli.demo;

import io.cairn.cli.shell.CliException;
import io.cairn.cli.shell.Deletion;
import io.cairn.client.CairnClient;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Three nodes with one shard on this machine. Each is a process with its own data directory. */
public final class DemoCluster {

  static final int SIZE = 3;

  private static final int START_ATTEMPTS = 3;
  private static final long POLL_MILLIS = 20;

  /**
   * Settings for small files, because all nodes share one disk and allocate their logs in advance.
   */
  public static final Map<String, String> SMALL =
      Map.of(
          "log.segment-size", "16MiB",
          "limits.max-unapplied", "16MiB",
          "log.disk-reserve", "64MiB",
          "storage.block-cache", "32MiB");

  private final Path launcher;
  private final Path folder;
  private final Map<Integer, DemoNode> nodes = new TreeMap<>(); // guarded by this
  private final Map<Integer, Map<String, String>> settings = new TreeMap<>();
  private boolean ended; // guarded by this

  /**
   * @param folder for everything that the nodes write
   */
  DemoCluster(Path launcher, Path folder) {
    this.launcher = launcher;
    this.folder = folder;
  }

  /** Starts all nodes on free ports. Tries again if another program has taken a port meanwhile. */
  void start() throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        configure(attempt);
        for (int nodeId = 1; nodeId <= SIZE; nodeId++) {
          launch(nodeId);
        }
        for (DemoNode node : all()) {
          awaitAddress(node);
        }
        return;
      } catch (CliException notStarted) {
        if (attempt == START_ATTEMPTS || !notStarted.sentence().contains("in use")) {
          throw notStarted;
        }
        all().forEach(DemoNode::killMinusNine);
      }
    }
  }

  private void configure(int attempt) throws IOException {
    List<Integer> ports = freePorts(3 * SIZE);
    List<String> members = new ArrayList<>();
    for (int nodeId = 1; nodeId <= SIZE; nodeId++) {
      members.add(
          String.format(
              Locale.ROOT,
              "%d=127.0.0.1:%d/%d",
              nodeId,
              ports.get(2 * nodeId - 2),
              ports.get(2 * nodeId - 1)));
    }
    Path directory = attempt == 1 ? folder : folder.resolve("attempt-" + attempt);
    for (int nodeId = 1; nodeId <= SIZE; nodeId++) {
      Map<String, String> flags = new LinkedHashMap<>(SMALL);
      flags.put("node-id", Integer.toString(nodeId));
      flags.put("cluster.name", "demo");
      flags.put("cluster.members", String.join(",", members));
      flags.put("data-dir", directory.resolve("node-" + nodeId).toString());
      flags.put("listen", "127.0.0.1:" + ports.get(2 * SIZE + nodeId - 1));
      flags.put("metrics-listen", "off");
      settings.put(nodeId, flags);
    }
  }

  /**
   * Returns free ports. All are reserved together, so that the system does not choose one twice.
   */
  private static List<Integer> freePorts(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return sockets.stream().map(ServerSocket::getLocalPort).toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  private Map<String, String> settingsOf(int nodeId) {
    return settings.getOrDefault(nodeId, Map.of());
  }

  /** Starts a node, unless the demo has ended. {@link #end} kills every node that was started. */
  private synchronized DemoNode launch(int nodeId) throws IOException {
    if (ended) {
      throw interrupted();
    }
    DemoNode node =
        DemoNode.launch(
            launcher, nodeId, settingsOf(nodeId), folder.resolve("node-" + nodeId + ".log"));
    nodes.put(nodeId, node);
    return node;
  }

  /** Starts another node, which is not a member of the metadata quorum. */
  DemoNode add(int nodeId) throws IOException {
    List<Integer> ports = freePorts(2);
    Map<String, String> flags = new LinkedHashMap<>(settingsOf(1));
    flags.put("node-id", Integer.toString(nodeId));
    flags.put("data-dir", folder.resolve("node-" + nodeId).toString());
    flags.put("listen", "127.0.0.1:" + ports.get(0));
    flags.put("peer-listen", "127.0.0.1:" + ports.get(1));
    settings.put(nodeId, flags);
    DemoNode node = launch(nodeId);
    awaitAddress(node);
    return node;
  }

  /** Restarts a killed node on its data. */
  void restart(int nodeId) throws IOException {
    awaitAddress(launch(nodeId));
  }

  private void awaitAddress(DemoNode node) throws IOException {
    try {
      node.awaitAddress();
    } catch (CliException notStarted) {
      throw isEnded() ? interrupted() : notStarted;
    }
  }

  private synchronized boolean isEnded() {
    return ended;
  }

  private static CliException interrupted() {
    return CliException.failed("The demo was interrupted.");
  }

  synchronized List<DemoNode> all() {
    return List.copyOf(nodes.values());
  }

  /** Kills a node for good. */
  void lose(int nodeId) {
    DemoNode node = node(nodeId);
    synchronized (this) {
      nodes.remove(nodeId);
    }
    node.killMinusNine();
  }

  DemoNode node(int nodeId) {
    return all().stream().filter(node -> node.nodeId() == nodeId).findFirst().orElseThrow();
  }

  String endpoints() {
    return all().stream().map(DemoNode::address).collect(Collectors.joining(","));
  }

  /** Kills all nodes and prevents further starts. */
  void end() {
    synchronized (this) {
      ended = true;
    }
    all().forEach(DemoNode::killMinusNine);
  }

  static ShardDescription shard(DescribeResponse cluster) {
    return cluster.getShardsCount() == 0
        ? ShardDescription.getDefaultInstance()
        : cluster.getShards(0);
  }

  /** Waits until the shard has reached a state. */
  static DescribeResponse await(
      CairnClient client, Duration limit, String what, Predicate<ShardDescription> reached)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + limit.toNanos();
    while (true) {
      DescribeResponse cluster = client.describe();
      if (reached.test(shard(cluster))) {
        return cluster;
      }
      if (System.nanoTime() - deadlineNanos > 0) {
        throw CliException.failed("Waited " + limit.toSeconds() + " s in vain for " + what + ".");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Deletes all that the nodes wrote. */
  void delete() throws IOException {
    if (Files.exists(folder)) {
      Deletion.of(folder);
    }
  }
}
