package io.cairn.rig;

import com.google.protobuf.TextFormat;
import io.cairn.v1.DescribeResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster on this machine, with each node in a process of its own, for {@code cairn demo}, tests
 * and benchmarks. One thread starts and adds the nodes. Any thread may query them or close the
 * cluster.
 */
public final class LocalCluster implements AutoCloseable {
  private static final int START_ATTEMPTS = 3;

  private final Program program;
  private final Path folder;
  private final long pollMillis;
  private final List<LocalNode> nodes = new CopyOnWriteArrayList<>();
  private boolean closed; // guarded by this

  /**
   * Creates a cluster without nodes.
   *
   * @param folder for the nodes' data and logs. The caller deletes it.
   * @param pollMillis the pause between two checks of a condition in {@link #await}
   */
  public LocalCluster(Program program, Path folder, long pollMillis) {
    this.program = program;
    this.folder = folder;
    this.pollMillis = pollMillis;
  }

  /**
   * Starts the founders on free ports, and returns when they accept calls. A single node is
   * standalone. Tries again if another program has taken a port meanwhile.
   *
   * @param settings further settings of all nodes
   */
  public void start(String name, int size, Map<String, String> settings) {
    if (size < 1) {
      throw new IllegalArgumentException("A cluster needs at least one node, not " + size + ".");
    }
    for (int attempt = 1; ; attempt++) {
      Path data = attempt == 1 ? folder : folder.resolve("attempt-" + attempt);
      List<Map<String, String>> founders = LocalNodes.cluster(name, size, data, settings);
      founders.forEach(own -> add(newNode(own)));
      try {
        startAll();
        return;
      } catch (LocalNode.NotStartedException failed) {
        nodes.forEach(LocalNode::close);
        if (attempt == START_ATTEMPTS || !LocalNodes.hasTakenPort(founders)) {
          throw failed;
        }
        nodes.clear();
      }
    }
  }

  /** Starts a further node, outside the metadata quorum. Returns it when it accepts calls. */
  public LocalNode join() {
    LocalNode node = newNode(LocalNodes.joining(node(1).settings(), nodes.size() + 1, folder));
    add(node);
    node.start();
    return node;
  }

  private LocalNode newNode(Map<String, String> settings) {
    return new LocalNode(program, settings, folder.resolve("node-" + (nodes.size() + 1) + ".log"));
  }

  /** Adds the node with the next id, which has its own program and addresses. Does not start it. */
  public synchronized void add(LocalNode node) {
    if (closed) {
      throw new IllegalStateException("The cluster is closed.");
    }
    nodes.add(node);
  }

  /** Starts or resumes all nodes that do not run, in parallel. Returns when they accept calls. */
  public void startAll() {
    nodes.forEach(LocalNode::launch);
    nodes.forEach(LocalNode::awaitAddress);
  }

  public Path folder() {
    return folder;
  }

  /** All nodes in the order of their ids, including those that do not run. */
  public List<LocalNode> nodes() {
    return List.copyOf(nodes);
  }

  public LocalNode node(int nodeId) {
    return nodes.get(nodeId - 1);
  }

  /** The addresses of all nodes for clients, separated by commas. */
  public String endpoints() {
    return nodes.stream().map(LocalNode::address).collect(Collectors.joining(","));
  }

  /** Waits until each shard has a leader, and all nodes are in sync with it. */
  public DescribeResponse awaitInSync(Duration limit) {
    return awaitView("all nodes in sync", limit, view -> isInSync(view, nodes.size()));
  }

  /** True if there are shards, and each has a leader and this number of in-sync replicas. */
  public static boolean isInSync(DescribeResponse view, int replicas) {
    return view.getShardsCount() > 0
        && view.getShardsList().stream()
            .allMatch(
                shard -> shard.getLeader() != 0 && shard.getInSyncReplicasCount() == replicas);
  }

  /** Returns the newest metadata that any node knows, once it has shards and passes the test. */
  public DescribeResponse awaitView(String what, Duration limit, Predicate<DescribeResponse> test) {
    AtomicReference<@Nullable DescribeResponse> last = new AtomicReference<>();
    await(
        what,
        limit,
        () -> {
          DescribeResponse view = newestOrNull();
          last.set(view);
          return view != null && view.getShardsCount() > 0 && test.test(view);
        });
    return Objects.requireNonNull(last.get());
  }

  private @Nullable DescribeResponse newestOrNull() {
    return nodes.stream()
        .map(LocalNode::describeOrNull)
        .filter(Objects::nonNull)
        .max(
            Comparator.comparingLong(DescribeResponse::getVersion)
                .thenComparing(view -> view.getController() != 0))
        .orElse(null);
  }

  /**
   * Waits for a condition.
   *
   * @throws NotInTimeException after the limit, with the metadata that each node knows
   */
  public void await(String what, Duration limit, BooleanSupplier condition) {
    if (!Waits.until(limit, pollMillis, condition)) {
      String views = nodes.stream().map(LocalCluster::viewLine).collect(Collectors.joining());
      throw new NotInTimeException(
          "waited " + limit.toSeconds() + " s in vain for " + what + "; " + views);
    }
  }

  private static String viewLine(LocalNode node) {
    DescribeResponse view = node.describeOrNull();
    TextFormat.Printer printer = TextFormat.printer();
    return "\n  node "
        + node.id()
        + ": "
        + (view == null ? "no answer" : printer.printToString(view).replaceAll("\n *", " "));
  }

  public synchronized boolean isClosed() {
    return closed;
  }

  /** Kills all nodes, and prevents further starts. */
  @Override
  public synchronized void close() {
    closed = true;
    nodes.forEach(LocalNode::close);
  }
}
