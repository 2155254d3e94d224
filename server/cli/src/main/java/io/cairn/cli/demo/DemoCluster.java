package io.cairn.cli.demo;

import io.cairn.cli.shell.CliException;
import io.cairn.client.CairnClient;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NodeProcess;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

  /** A node of the demo, and the address at which clients call it. */
  record DemoNode(int nodeId, String address, NodeProcess process) {
    long pid() {
      return process.handle().pid();
    }

    void killMinusNine() {
      process.close();
    }
  }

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
  void start() {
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
        all().forEach(DemoNode::killMinusNine);
        if (attempt == START_ATTEMPTS || isEnded() || !LocalNodes.hasTakenPort(settings.values())) {
          throw notStarted;
        }
      }
    }
  }

  private void configure(int attempt) {
    Path directory = attempt == 1 ? folder : folder.resolve("attempt-" + attempt);
    List<Map<String, String>> all = LocalNodes.cluster("demo", SIZE, directory, SMALL);
    for (int nodeId = 1; nodeId <= SIZE; nodeId++) {
      settings.put(nodeId, all.get(nodeId - 1));
    }
  }

  private Map<String, String> settingsOf(int nodeId) {
    return settings.getOrDefault(nodeId, Map.of());
  }

  /** Starts a node, unless the demo has ended. {@link #end} kills every node that was started. */
  private synchronized DemoNode launch(int nodeId) {
    if (ended) {
      throw interrupted();
    }
    ProcessBuilder command = new ProcessBuilder(launcher.toString(), "start");
    // The nodes share this machine: little memory, and only the compiler that starts quickly.
    command.environment().putIfAbsent("CAIRN_HEAP", "256m");
    command
        .environment()
        .merge("CAIRN_JAVA_OPTS", "-XX:TieredStopAtLevel=1", (users, own) -> own + " " + users);
    Map<String, String> flags = settingsOf(nodeId);
    NodeProcess process = new NodeProcess(command, flags, log(nodeId));
    DemoNode node = new DemoNode(nodeId, Objects.requireNonNull(flags.get("listen")), process);
    nodes.put(nodeId, node);
    return node;
  }

  /** Starts another node, which is not a member of the metadata quorum. */
  DemoNode add(int nodeId) {
    settings.put(nodeId, LocalNodes.joining(settingsOf(1), nodeId, folder));
    DemoNode node = launch(nodeId);
    awaitAddress(node);
    return node;
  }

  /** Restarts a killed node on its data. */
  void restart(int nodeId) {
    awaitAddress(launch(nodeId));
  }

  private void awaitAddress(DemoNode node) {
    try {
      node.process().awaitAddress();
    } catch (IllegalStateException notStarted) {
      String why = NodeProcess.read(log(node.nodeId())).strip();
      throw isEnded()
          ? interrupted()
          : CliException.failed("Node " + node.nodeId() + " did not start:\n" + why);
    }
  }

  private Path log(int nodeId) {
    return folder.resolve("node-" + nodeId + ".log");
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
    if (!LocalNodes.delete(folder)) {
      throw new IOException("some files are left in " + folder);
    }
  }
}
