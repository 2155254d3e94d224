package io.cairn.test;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.rig.LocalNodes;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Real nodes on this machine, each in a process of its own: a standalone node, or a cluster. Their
 * data is in a temporary folder. They exit when this process ends, even if it is killed.
 */
public final class CairnCluster implements AutoCloseable {
  private static final int START_ATTEMPTS = 3;
  private static final int PATIENCE_SECONDS = 60;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Path folder;
  private final List<TestNode> nodes = new ArrayList<>();
  private final List<Map<String, String>> nodeSettings;

  /** For the cluster's own questions. Tests get another client, which they may close. */
  private final CairnClient client;

  private CairnClient usersClient; // guarded by this
  private DistributedKVStore store; // guarded by this

  private CairnCluster(int size, Map<String, String> settings) {
    folder = newFolder();
    Map<String, String> all = new HashMap<>(TestNode.SMALL);
    all.putAll(settings);
    nodeSettings = LocalNodes.cluster("test", size, folder, all);
    for (Map<String, String> own : nodeSettings) {
      nodes.add(new TestNode(nodes.size() + 1, own, folder));
    }
    client = CairnClient.connect(endpoints());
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
    for (int attempt = 1; ; attempt++) {
      CairnCluster cluster = new CairnCluster(nodes, settings);
      try {
        cluster.startAll();
        return cluster;
      } catch (RuntimeException | Error failed) {
        cluster.close();
        // Another program may have taken a port meanwhile.
        if (attempt == START_ATTEMPTS || !LocalNodes.hasTakenPort(cluster.nodeSettings)) {
          throw failed;
        }
      }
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
    if (usersClient.isClosed() && !client.isClosed()) {
      usersClient = CairnClient.connect(endpoints());
      store = DistributedKVStore.over(usersClient);
    }
  }

  /** The addresses of all nodes, for {@link DistributedKVStore#connect}. */
  public String endpoints() {
    return nodes.stream().map(TestNode::address).collect(Collectors.joining(","));
  }

  /** All nodes, including those that are not running. */
  public List<TestNode> nodes() {
    return List.copyOf(nodes);
  }

  /**
   * Waits until there is a running leader, and returns it. With several shards, returns the leader
   * of the first shard.
   */
  public TestNode leader() {
    TestNode[] found = new TestNode[1];
    await(
        "a leader",
        () -> {
          int leader = client.describe().getShards(0).getLeader();
          found[0] = leader == 0 ? null : nodes.get(leader - 1);
          return leader != 0 && found[0].isRunning();
        });
    return found[0];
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
    List<TestNode> missing = nodes.stream().filter(node -> !node.isRunning()).toList();
    missing.forEach(TestNode::launch);
    missing.forEach(TestNode::awaitServing);
    awaitInSync();
  }

  /** Waits until all nodes have everything that was confirmed. */
  public void awaitInSync() {
    await(
        "all nodes to be in sync",
        () -> {
          List<ShardDescription> shards = client.describe().getShardsList();
          return !shards.isEmpty()
              && shards.stream()
                  .allMatch(
                      shard ->
                          shard.getLeader() != 0 && shard.getInSyncReplicasCount() == nodes.size());
        });
  }

  private void await(String what, BooleanSupplier condition) {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadlineNanos > 0 || Thread.currentThread().isInterrupted()) {
        throw new IllegalStateException(
            "Timed out after " + PATIENCE_SECONDS + " s waiting for " + what + ".\n" + logs());
      }
      LockSupport.parkNanos(POLL_NANOS);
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
    client.close();
    client().close();
    nodes.forEach(TestNode::kill);
    LocalNodes.delete(folder);
  }
}
