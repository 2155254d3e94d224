package io.cairn.reliability;

import io.cairn.rig.LocalCluster;
import io.cairn.rig.LocalNode;
import io.cairn.rig.LocalNodes;
import io.cairn.rig.NotInTimeException;
import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A {@link LocalCluster} whose nodes are connected by {@link Wires}. */
final class FaultyCluster implements AutoCloseable {
  private static final int YIELD_MILLIS = 250;
  private static final int POLL_MILLIS = 200;
  private static final Duration VIEW_LIMIT = Duration.ofSeconds(60);

  /** The number of shards with which the cluster begins. */
  static final int SHARDS = 3;

  private static final int REPLICAS = 3;

  /** The shards begin at these keys. */
  private static final String SPLIT_KEYS = "g,h";

  static final List<String> FIRST_STARTS = List.of(("," + SPLIT_KEYS).split(",", -1));

  private static final String MEMBERS = "CAIRN_CLUSTER_MEMBERS";
  private static final String PEER_LISTEN = "CAIRN_PEER_LISTEN";

  private final Path cairn;
  private final LocalCluster cluster;
  private final int nodes;
  private final List<ClusterMember> members = new ArrayList<>();
  private volatile long awaitedSinceNanos;
  private volatile boolean awaitsStart;
  private final ClusterMember spare;
  private final Set<String> starts = new ConcurrentSkipListSet<>(FIRST_STARTS);
  private Wires wires;

  /**
   * @param dataDirectories one for each node, in the order of their ids, and one more for the spare
   */
  FaultyCluster(Path cairn, Path directory, List<Path> dataDirectories) throws IOException {
    this.cairn = cairn;
    cluster = new LocalCluster(Program.cairn(cairn), directory, POLL_MILLIS);
    nodes = dataDirectories.size() - 1;
    for (int nodeId = 1; nodeId <= nodes + 1; nodeId++) {
      members.add(newMember(nodeId, nodeId, dataDirectories.get(nodeId - 1)));
    }
    spare = members.remove(nodes);
    members.forEach(member -> cluster.add(member.node()));
    wires = layWires();
  }

  /** Returns the shard of a key. */
  static int shardOf(String key) {
    return (int)
        Arrays.stream(SPLIT_KEYS.split(",", -1)).filter(s -> s.compareTo(key) <= 0).count();
  }

  /**
   * Creates a node without starting it.
   *
   * @param place its number in the {@link Wires}: a node id, or a higher number for a clone
   */
  private ClusterMember newMember(int nodeId, int place, Path data) throws IOException {

    Map<String, String> environment = new HashMap<>(Experiment.ENVIRONMENT);
    environment.put("CAIRN_SPLIT_KEYS", SPLIT_KEYS);
    environment.put("CAIRN_CLUSTER_NAME", "faults");
    environment.putAll(small(writeHosts(place)));
    return new ClusterMember(
        nodeId, cairn, data, cluster.folder().resolve("node-" + place + ".log"), environment);
  }

  /** Chooses the ports between nodes and configures all nodes. No node may run. */
  private Wires layWires() throws IOException {
    Map<Integer, List<Integer>> ports = new TreeMap<>();
    for (ClusterMember member : members) {
      int peerPort = LocalNodes.freePort();
      ports.put(member.nodeId(), List.of(peerPort, LocalNodes.freePort()));
      listenAt(member, member.nodeId(), peerPort);
    }
    listenAt(spare, spare.nodeId(), LocalNodes.freePort());
    String memberList =
        ports.entrySet().stream()
            .map(e -> memberText(e.getKey(), e.getValue()))
            .collect(Collectors.joining(","));
    members.forEach(member -> member.configure(MEMBERS, memberList));
    spare.configure(MEMBERS, memberList);
    return Wires.between(ports, placeOfClones());
  }

  private static void listenAt(ClusterMember member, int place, int port) {
    member.configure(PEER_LISTEN, Wires.address(place, place) + ":" + port);
  }

  /** Gives all nodes new addresses for each other. No node may run. */
  void moveAll() throws IOException {
    wires.close();
    wires = layWires();
  }

  private int placeOfClones() {
    return nodes + 2;
  }

  /**
   * Creates a node with the same configuration on another machine. The host name still leads the
   * other nodes to the original.
   *
   * @param data the data directory of the clone
   */
  ClusterMember cloneOf(ClusterMember member, Path data) throws IOException {
    ClusterMember clone = newMember(member.nodeId(), placeOfClones(), data);
    clone.configure(MEMBERS, member.configured(MEMBERS));
    clone.runAtLevels(member.levels());
    String listen = member.configured(PEER_LISTEN);
    listenAt(clone, placeOfClones(), Integer.parseInt(listen.substring(listen.indexOf(':') + 1)));
    return clone;
  }

  private static String memberText(int nodeId, List<Integer> ports) {
    return nodeId + "=node-" + nodeId + ":" + ports.get(0) + "/" + ports.get(1);
  }

  /** Returns settings for several nodes on a small machine. */
  private static Map<String, String> small(Path hosts) {
    return Map.of(
        "CAIRN_HEAP",
        "256m",
        "CAIRN_JAVA_OPTS",
        "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + hosts,
        "CAIRN_LOG_DISK_RESERVE",
        "8MiB",
        "CAIRN_STORAGE_BLOCK_CACHE",
        "8MiB",
        "CAIRN_STORAGE_WRITE_BUFFER",
        "2MiB",
        "CAIRN_STORAGE_SCRUB_EVERY",
        "20s",
        "CAIRN_STORAGE_WRITE_MEMORY",
        "8MiB",
        "CAIRN_RETRY_WINDOW_BYTES",
        "2MiB");
  }

  /**
   * Writes a hosts file for this node: other nodes' names resolve to its end of the {@link Wires}.
   */
  private Path writeHosts(int place) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("127.0.0.1 localhost " + InetAddress.getLocalHost().getHostName());
    IntStream.rangeClosed(1, nodes)
        .forEach(other -> lines.add(Wires.address(place, other) + " node-" + other));
    return Files.write(cluster.folder().resolve("hosts-" + place), lines);
  }

  List<ClusterMember> members() {
    return members;
  }

  /** Returns the spare node, which has not joined the cluster. */
  ClusterMember spare() {
    return spare;
  }

  Wires wires() {
    return wires;
  }

  ClusterMember member(int nodeId) {
    return members.get(nodeId - 1);
  }

  ClusterMember any(Random random) {
    return members.get(random.nextInt(members.size()));
  }

  String endpoints() {
    return cluster.endpoints();
  }

  void startAll() throws IOException {
    for (ClusterMember member : members) {
      if (!member.node().isStarted()) {
        member.start();
      }
    }
  }

  /** Returns the newest metadata that any node knows. Waits until a node knows all shards. */
  DescribeResponse view() {
    return view("a node that describes the cluster", view -> true);
  }

  private DescribeResponse view(String what, Predicate<DescribeResponse> test) {
    return cluster.awaitView(
        what,
        VIEW_LIMIT,
        view -> {
          view.getShardsList().forEach(shard -> starts.add(shard.getStart().toStringUtf8()));
          return view.getShardsCount() >= SHARDS && test.test(view);
        });
  }

  /** Returns the start keys of all shards seen so far, including shards that were merged since. */
  List<String> starts() {
    view();
    return List.copyOf(starts);
  }

  /** Waits until the shard has a leader, and returns the leader's node id. */
  int awaitLeader(int shard) {
    return view("a leader of shard " + shard, view -> view.getShards(shard).getLeader() != 0)
        .getShards(shard)
        .getLeader();
  }

  int awaitController() {
    return view("a controller", view -> view.getController() != 0).getController();
  }

  /**
   * Waits until every node answers and knows the same metadata, no replica moves, and all are in
   * sync.
   */
  void awaitInSync(int limitSeconds) {
    awaitedSinceNanos = System.nanoTime() | 1;
    try {
      await("all nodes in sync", limitSeconds, this::isInSync);
    } finally {
      awaitedSinceNanos = 0;
      awaitsStart = false;
    }
  }

  /**
   * The time that the running {@link #awaitInSync} has taken so far; 0 if none runs. Any thread.
   */
  long awaitedSeconds() {
    long since = awaitedSinceNanos;
    return since == 0 ? 0 : TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - since);
  }

  /**
   * Slows a client's thread down while {@link #awaitInSync} waits for a node that does not know its
   * cluster yet. All processes share one machine, and under full load a JVM takes several times as
   * long to start. The load stays full during faults and while the node catches up.
   */
  void yieldToStartingNode() {
    if (awaitsStart) {
      Waits.pauseMillis(YIELD_MILLIS);
    }
  }

  /** Runs {@code cairn cluster verify}, and returns what it has printed. */
  String verify() {
    try {
      return Shell.run(cairn.toString(), "cluster", "verify", "--endpoints", endpoints());
    } catch (IOException failed) {
      return String.valueOf(failed.getMessage());
    }
  }

  /**
   * Waits until all replicas were verified at once, and are sound and equal.
   *
   * @param mayHeal false if damage is a violation, even if it heals
   */
  void awaitSound(int limitSeconds, boolean mayHeal) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(limitSeconds);
    for (String found = verify();
        !found.endsWith("All replicas are sound and equal.");
        found = verify()) {
      if (found.contains("DIFFER")
          || (!mayHeal && found.contains("DAMAGED"))
          || System.nanoTime() - deadline > 0) {
        throw new NotInTimeException("the replicas are not sound and equal: " + found);
      }
      Waits.pauseMillis(1_000);
    }
  }

  private boolean isInSync() {
    List<@Nullable DescribeResponse> views = new ArrayList<>();
    members.forEach(member -> views.add(member.node().describeOrNull()));
    awaitsStart = views.stream().anyMatch(view -> view == null || view.getShardsCount() == 0);
    long version = -1;
    for (DescribeResponse view : views) {
      if (view == null
          || view.getShardsCount() < SHARDS
          || (version >= 0 && view.getVersion() != version)
          || !view.getShardsList().stream().allMatch(FaultyCluster::isInSync)
          || !members.stream().allMatch(m -> isAlive(view, m.nodeId()))) {
        return false;
      }
      version = view.getVersion();
    }
    return true;
  }

  private static boolean isInSync(ShardDescription shard) {
    return shard.getLeader() != 0
        && shard.getAdding() == 0
        && shard.getReplicasCount() >= REPLICAS
        && shard.getInSyncReplicasCount() == shard.getReplicasCount();
  }

  static boolean isAlive(DescribeResponse view, int nodeId) {
    return view.getNodesList().stream()
        .filter(node -> node.getNodeId() == nodeId)
        .anyMatch(NodeDescription::getAlive);
  }

  /** Waits for a condition. After the time limit the exception contains what all nodes know. */
  void await(String what, int limitSeconds, BooleanSupplier condition) {
    cluster.await(what, Duration.ofSeconds(limitSeconds), condition);
  }

  /** Sends an operator's change to the controller, which may refuse it. */
  void change(ChangeRequest request) {
    ClusterGrpc.newBlockingStub(cluster.node(awaitController()).channel())
        .withDeadlineAfter(10, TimeUnit.SECONDS)
        .change(request);
  }

  /** Returns a message for each node that ended without being killed or stopped. */
  List<String> endedByThemselves() {
    return cluster.nodes().stream()
        .filter(LocalNode::hasEndedByItself)
        .map(node -> "node " + node.id() + " ended by itself: see its log")
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
    spare.close();
    wires.close();
  }
}
