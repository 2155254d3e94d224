package io.cairn.reliability;

import com.google.protobuf.TextFormat;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.ClusterGrpc;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.NodeDescription;
import io.cairn.v1.ShardDescription;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A cluster of node processes on this machine, connected by {@link Wires}. */
final class FaultyCluster implements AutoCloseable {
  private static final int YIELD_MILLIS = 250;

  /** The number of shards with which the cluster begins. */
  static final int SHARDS = 3;

  private static final int REPLICAS = 3;

  /** The shards begin at these keys. */
  private static final String SPLIT_KEYS = "g,h";

  static final List<String> FIRST_STARTS = List.of(("," + SPLIT_KEYS).split(",", -1));

  private static final String MEMBERS = "CAIRN_CLUSTER_MEMBERS";
  private static final String PEER_LISTEN = "CAIRN_PEER_LISTEN";

  private final Path cairn;
  private final Path directory;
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
    this.directory = directory;
    nodes = dataDirectories.size() - 1;
    for (int nodeId = 1; nodeId <= nodes + 1; nodeId++) {
      members.add(newMember(nodeId, nodeId, dataDirectories.get(nodeId - 1)));
    }
    spare = members.remove(nodes);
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
    int clientPort = RunningNode.freePort();
    Map<String, String> environment = new HashMap<>(Experiment.ENVIRONMENT);
    environment.put("CAIRN_NODE_ID", Integer.toString(nodeId));
    environment.put("CAIRN_SPLIT_KEYS", SPLIT_KEYS);
    environment.put("CAIRN_CLUSTER_NAME", "faults");
    environment.put("CAIRN_ADVERTISE", "127.0.0.1:" + clientPort);
    environment.putAll(small(writeHosts(place)));
    return new ClusterMember(
        nodeId, cairn, data, directory.resolve("node-" + place + ".log"), clientPort, environment);
  }

  /** Chooses the ports between nodes and configures all nodes. No node may run. */
  private Wires layWires() throws IOException {
    Map<Integer, List<Integer>> ports = new TreeMap<>();
    for (ClusterMember member : members) {
      int peerPort = RunningNode.freePort();
      ports.put(member.nodeId(), List.of(peerPort, RunningNode.freePort()));
      listenAt(member, member.nodeId(), peerPort);
    }
    listenAt(spare, spare.nodeId(), RunningNode.freePort());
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
    return Files.write(directory.resolve("hosts-" + place), lines);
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
    return members.stream().map(ClusterMember::clientAddress).collect(Collectors.joining(","));
  }

  void startAll() throws IOException {
    for (ClusterMember member : members) {
      if (!member.isRunning()) {
        member.start();
      }
    }
  }

  /** Returns the newest metadata that any node knows. Waits until a node knows all shards. */
  DescribeResponse view() {
    DescribeResponse[] found = new DescribeResponse[1];
    await(
        "a node that describes the cluster",
        60,
        () -> {
          found[0] = newestOrNull();
          return found[0] != null && found[0].getShardsCount() >= SHARDS;
        });
    found[0].getShardsList().forEach(shard -> starts.add(shard.getStart().toStringUtf8()));
    return found[0];
  }

  private @Nullable DescribeResponse newestOrNull() {
    DescribeResponse newest = null;
    for (ClusterMember member : members) {
      DescribeResponse answer = member.describeOrNull();
      if (answer != null
          && (newest == null
              || answer.getVersion() > newest.getVersion()
              || (answer.getVersion() == newest.getVersion() && newest.getController() == 0))) {
        newest = answer;
      }
    }
    return newest;
  }

  /** Returns the start keys of all shards seen so far, including shards that were merged since. */
  List<String> starts() {
    view();
    return List.copyOf(starts);
  }

  /** Waits until the shard has a leader, and returns the leader's node id. */
  int awaitLeader(int shard) {
    int[] leader = new int[1];
    await(
        "a leader of shard " + shard,
        60,
        () -> {
          leader[0] = view().getShards(shard).getLeader();
          return leader[0] != 0;
        });
    return leader[0];
  }

  int awaitController() {
    int[] controller = new int[1];
    await(
        "a controller",
        60,
        () -> {
          controller[0] = view().getController();
          return controller[0] != 0;
        });
    return controller[0];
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
      RunningNode.pauseMillis(YIELD_MILLIS);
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
      RunningNode.pauseMillis(1_000);
    }
  }

  private boolean isInSync() {
    List<@Nullable DescribeResponse> views = new ArrayList<>();
    members.forEach(member -> views.add(member.describeOrNull()));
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
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(limitSeconds);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() > deadline) {
        throw new NotInTimeException(
            "waited " + limitSeconds + " s in vain for " + what + "; " + describeAll());
      }
      RunningNode.pauseMillis(200);
    }
  }

  private String describeAll() {
    return members.stream()
        .map(
            member -> {
              DescribeResponse view = member.describeOrNull();
              return "node "
                  + member.nodeId()
                  + ": "
                  + (view == null
                      ? "no answer"
                      : TextFormat.printer().emittingSingleLine(true).printToString(view));
            })
        .collect(Collectors.joining("\n  ", "\n  ", ""));
  }

  /** Thrown if an expected state is not reached in time, although the fault has ended. */
  static final class NotInTimeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotInTimeException(String message) {
      super(message);
    }
  }

  /** Sends an operator's change to the controller, which may refuse it. */
  void change(ChangeRequest request) {
    ClusterGrpc.newBlockingStub(member(awaitController()).channel())
        .withDeadlineAfter(10, TimeUnit.SECONDS)
        .change(request);
  }

  /** Returns a message for each node that ended without being killed or stopped. */
  List<String> endedByThemselves() {
    return members.stream()
        .filter(ClusterMember::hasEndedByItself)
        .map(member -> "node " + member.nodeId() + " ended by itself: see its log")
        .toList();
  }

  @Override
  public void close() {
    members.forEach(ClusterMember::close);
    spare.close();
    wires.close();
  }
}
