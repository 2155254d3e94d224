package io.cairn.test;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Program;
import io.cairn.v1.DescribeResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Real nodes on this machine, each in a process of its own: a standalone node, or a cluster. Their
 * data is in a temporary folder. They exit when this process ends, even if it is killed.
 */
public final class CairnCluster implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 15;

  private final LocalCluster cluster;
  private final List<TestNode> nodes;
  private CairnClient usersClient; // guarded by this
  private DistributedKVStore store; // guarded by this

  private CairnCluster(LocalCluster cluster) {
    this.cluster = cluster;
    nodes = cluster.nodes().stream().map(TestNode::new).toList();
    awaitInSync();
    usersClient = CairnClient.connect(endpoints());
    store = DistributedKVStore.over(usersClient);
  }

  /** Starts nodes with small files and otherwise the usual settings. */
  public static CairnCluster start(int nodes) {
    return start(nodes, Map.of());
  }

  /**
   * Starts nodes. Returns when all of them are in sync.
   *
   * @param nodes 1, 3 or 5
   * @param settings of each node; names and values are those of the configuration file
   */
  public static CairnCluster start(int nodes, Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(TestNode.SMALL);
    all.putAll(settings);
    Path folder = newFolder();
    LocalCluster cluster =
        new LocalCluster(Program.java(TestNode.JVM, folder), folder, POLL_MILLIS);
    try {
      cluster.start("test", nodes, all);
      return new CairnCluster(cluster);
    } catch (RuntimeException | Error failed) {
      cluster.close();
      LocalNodes.delete(folder);
      throw failed;
    }
  }

  private static Path newFolder() {
    try {
      return Files.createTempDirectory("cairn-test-");
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /**
   * A client connected to all nodes. It finds the leader by itself, and is closed with the cluster.
   * After a test has closed it, this method returns a new one.
   */
  public synchronized DistributedKVStore store() {
    reopenIfClosed();
    return store;
  }

  /** The same as {@link #store} for bytes. */
  public synchronized CairnClient client() {
    reopenIfClosed();
    return usersClient;
  }

  private void reopenIfClosed() {
    if (usersClient.isClosed() && !cluster.isClosed()) {
      usersClient = CairnClient.connect(endpoints());
      store = DistributedKVStore.over(usersClient);
    }
  }

  /** The addresses of all nodes, for {@link DistributedKVStore#connect}. */
  public String endpoints() {
    return cluster.endpoints();
  }

  Path folder() {
    return cluster.folder();
  }

  /** All nodes, including those that are not running. */
  public List<TestNode> nodes() {
    return nodes;
  }

  /**
   * Waits until there is a running leader, and returns it. With several shards, returns the leader
   * of the first shard.
   */
  public TestNode leader() {
    return nodes.get(await("a leader", this::hasRunningLeader).getShards(0).getLeader() - 1);
  }

  private boolean hasRunningLeader(DescribeResponse view) {
    int leader = view.getShards(0).getLeader();
    return leader != 0 && cluster.node(leader).isRunning();
  }

  /** The nodes that run and do not lead. */
  public List<TestNode> followers() {
    TestNode leader = leader();
    return nodes.stream().filter(node -> node != leader && node.isRunning()).toList();
  }

  /**
   * Resumes paused nodes and starts those that are not running, in parallel. Returns when all are
   * in sync, so that any of them may fail next.
   */
  public void startAll() {
    cluster.startAll();
    awaitInSync();
  }

  /** Waits until all nodes have everything that was confirmed. */
  public void awaitInSync() {
    await("all nodes to be in sync", view -> LocalCluster.isInSync(view, nodes.size()));
  }

  private DescribeResponse await(String what, Predicate<DescribeResponse> test) {
    try {
      return cluster.awaitView(what, PATIENCE, test);
    } catch (NotInTimeException late) {
      throw new IllegalStateException(
          "Timed out after " + PATIENCE.toSeconds() + " s waiting for " + what + ".\n" + logs(),
          late);
    }
  }

  /** The logs of all nodes. */
  public String logs() {
    return nodes.stream()
        .map(node -> "--- log of Cairn node " + node.id() + " ---\n" + node.log())
        .collect(Collectors.joining("\n"));
  }

  /** Kills all nodes and deletes their data. */
  @Override
  public void close() {
    cluster.close();
    client().close();
    LocalNodes.delete(folder());
  }
}
