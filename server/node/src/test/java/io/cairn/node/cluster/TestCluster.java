package io.cairn.node.cluster;

import static org.awaitility.Awaitility.await;

import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.files.DurableFiles;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.config.NodeConfigLoader;
import io.cairn.node.quorum.FoundingFile;
import io.cairn.node.shard.Shard;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestFolders;
import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.Utf8;
import io.cairn.replication.core.log.ReplicaLog;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.quorum.FoundingRecord;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.journal.ChronicleLog;
import io.cairn.replication.journal.JournalOptions;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.replication.metadata.RatisOptions;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Several nodes in this process, on free loopback ports. */
public final class TestCluster implements AutoCloseable {
  private static final int PORTS_OF_A_NEW_NODE = 2;

  private final Path directory;
  private final String members;

  /**
   * Two ports for each quorum member, then one client port for each node, then the ports of a node
   * outside the quorum.
   */
  private final List<Integer> ports;

  private final int size;
  private final Map<String, String> settings;
  private final Map<Integer, CairnNode> nodes = new TreeMap<>();

  public TestCluster(Path directory, int size, Map<String, String> settings) {
    if (System.getProperty("cairn.excluded.tags", "").contains("cluster")) {
      throw new IllegalStateException("A test that starts a cluster needs @Tag(\"cluster\").");
    }
    this.directory = directory;
    this.size = size;
    this.settings = settings;
    ports = TestPorts.take(3 * size + PORTS_OF_A_NEW_NODE);
    List<String> parts = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      parts.add((i + 1) + "=127.0.0.1:" + ports.get(2 * i) + "/" + ports.get(2 * i + 1));
    }
    members = String.join(",", parts);
  }

  /** Starts all nodes, and waits until they are in sync. */
  public static TestCluster started(Path directory, int size, Map<String, String> settings) {
    TestCluster cluster = new TestCluster(directory, size, settings);
    try {
      cluster.startAll();
      cluster.awaitInSync(size);
      return cluster;
    } catch (RuntimeException | Error failed) {
      cluster.close();
      throw failed;
    }
  }

  /**
   * Adds timeouts so long that a busy machine takes no node out. The nightly run keeps the
   * product's own, with {@code -Dcairn.default.timeouts=true}.
   */
  public static Map<String, String> withLongTimeouts(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    if (!Boolean.getBoolean("cairn.default.timeouts")) {
      all.put("cluster.failure-timeout", "60s");
      all.put("replication.lag-timeout", "60s");
    }
    return all;
  }

  CairnNode start(int nodeId, String... more) {
    Map<String, String> others = new HashMap<>();
    for (int i = 0; i < more.length; i += 2) {
      others.put(more[i], more[i + 1]);
    }
    return start(nodeId, others);
  }

  public CairnNode start(int nodeId, Map<String, String> others) {
    return start(nodeId, others, CairnNode::start);
  }

  /** Starts a node in another way, for example with engines that fail. */
  public CairnNode start(
      int nodeId, Map<String, String> others, Function<NodeConfig, CairnNode> starter) {
    CairnNode node = starter.apply(config(nodeId, others));
    nodes.put(nodeId, node);
    return node;
  }

  NodeConfig config(int nodeId, Map<String, String> others) {
    Map<String, String> flags = new HashMap<>(settings);
    flags.put("node-id", Integer.toString(nodeId));
    flags.put("cluster.name", "test");
    flags.put("cluster.members", members);
    flags.put("data-dir", directory.resolve("node-" + nodeId).toString());
    flags.put("listen", "127.0.0.1:" + ports.get(2 * size + nodeId - 1));
    flags.put("metrics-listen", "off");
    flags.put("log.segment-size", "4MiB");
    flags.put("log.max-record", "1MiB");
    flags.put("limits.max-value", "512KiB");
    flags.put("limits.max-unapplied", "4MiB");
    flags.put("log.disk-reserve", "16MiB");
    flags.putAll(others);
    return NodeConfigLoader.load(flags, Map.of(), null).config();
  }

  /** Starts a node outside the metadata quorum. */
  public CairnNode startNew(int nodeId) {
    return start(nodeId, "peer-listen", newPeerAddress());
  }

  /** The address on which a node outside the quorum can listen to other nodes. */
  String newPeerAddress() {
    return "127.0.0.1:" + ports.getLast();
  }

  /** Returns the client, peer and metadata port of a member of the quorum. */
  public List<Integer> ports(int nodeId) {
    return List.of(
        ports.get(2 * size + nodeId - 1), ports.get(2 * nodeId - 2), ports.get(2 * nodeId - 1));
  }

  Path dataDirectory(int nodeId) {
    return directory.resolve("node-" + nodeId);
  }

  /**
   * Copies the data directory of a node, which may run. Files that the node deletes meanwhile are
   * skipped.
   */
  Path copy(int nodeId) throws IOException {
    Path from = dataDirectory(nodeId);
    Path to = directory.resolve("copy-of-" + nodeId);
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectory(to.resolve(from.relativize(folder)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            try {
              Files.copy(file, to.resolve(from.relativize(file)));
            } catch (NoSuchFileException deleted) {
              return visitFileFailed(file, deleted);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException && Files.notExists(file)) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }
        });
    return to;
  }

  /** Deletes the data directory of a stopped node. */
  void wipe(int nodeId) throws IOException {
    DurableFiles.delete(dataDirectory(nodeId));
  }

  /** Removes the vote of a member of the quorum, as a full disk may do. */
  void loseVote(int nodeId) throws IOException {
    Path quorum = dataDirectory(nodeId).resolve("metadata-quorum");
    Files.write(TestFolders.files(quorum, ".*/raft-meta").get(0), new byte[0]);
  }

  /**
   * Appends operations to the log of a stopped node. A leader leaves such a log when it dies before
   * others have its EVENTUAL writes.
   */
  void appendToLog(int nodeId, byte[]... operations) {
    Path path = directory.resolve("node-" + nodeId + "/shards/0/log");
    JournalOptions options = new JournalOptions(4 << 20, 8 << 20, 0, 16 << 20, 4 << 20, 0);
    try (ReplicaLog log = ChronicleLog.open(path, options, null)) {
      List<ReplicaLog.EpochStart> epochs = log.epochHistory();
      log.append(
          LogRecord.of(
              LogRecord.Type.DATA,
              epochs.getLast().epoch(),
              log.endOffset(),
              log.lastRecordCrc(),
              0,
              List.of(operations)));
      log.fsync();
    }
  }

  /** The lines of the file in which a node saves the writes that it cut off the log of shard 0. */
  List<String> cutOff(int nodeId) throws IOException {
    Path file = directory.resolve("node-" + nodeId + "/cut-off/shard-0.jsonl");
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  FoundingRecord founding(int nodeId) throws IOException {
    return Objects.requireNonNull(
        FoundingFile.readOrNull(directory.resolve("node-" + nodeId + "/metadata-quorum")));
  }

  Shard shard(CairnNode node) {
    return node.shards().get(0);
  }

  /** Returns the replicas of shard 0. */
  List<Integer> replicas() {
    ShardMetadata shard = metadata().shards().get(0);
    return shard == null ? List.of() : shard.replicas();
  }

  void startAll() {
    for (int nodeId = 1; nodeId <= size; nodeId++) {
      start(nodeId);
    }
  }

  public void stop(int nodeId) {
    CairnNode node = nodes.remove(nodeId);
    if (node != null) {
      node.close();
    }
  }

  /** The value of cluster.members with only these nodes. */
  String members(Integer... nodeIds) {
    String[] all = members.split(",", -1);
    return Arrays.stream(nodeIds).map(id -> all[id - 1]).collect(Collectors.joining(","));
  }

  /** The address of a member as in cluster.members: host:port/port. */
  String place(int nodeId) {
    return members.split(",", -1)[nodeId - 1].replaceAll("^\\d+=", "");
  }

  /** The value of cluster.members with another address for one node. */
  String membersWith(int nodeId, String place) {
    return members.replace(nodeId + "=" + place(nodeId), nodeId + "=" + place);
  }

  /**
   * Replaces a member by another node, as docs/run/cluster.md says, and forgets the old one.
   *
   * @param members value of cluster.members so far
   * @param newMembers value from now on, which only the new node gets
   */
  void replaceMember(int old, int next, String members, String newMembers) {
    start(next, "cluster.members", members, "peer-listen", peerAddress(next));
    awaitAlive(next, true);
    propose(new ReplicaChange.AddReplica(0, next, old));
    await().until(() -> !replicas().contains(old));
    stop(old);
    awaitAlive(old, false);
    propose(new NodeChange.Remove(old));
    stop(next);
    start(next, "cluster.members", newMembers);
    await().until(() -> !quorum(next).contains(old) && quorum(next).contains(next));
  }

  /** The members of the metadata quorum, as this member knows them. */
  List<Integer> quorum(int nodeId) {
    return ((RatisMetadata) ((NodeQuorum) node(nodeId).cluster().quorum()).plain())
        .members().stream().map(RatisOptions.Peer::nodeId).sorted().toList();
  }

  /** The address for other nodes, as in cluster.members. */
  String peerAddress(int nodeId) {
    return members.split(",", -1)[nodeId - 1].replaceAll("^\\d+=|/\\d+$", "");
  }

  /** Returns the client addresses of these nodes, or of all running nodes if none is named. */
  public String endpoints(Integer... nodeIds) {
    return (nodeIds.length == 0 ? nodes.keySet() : List.of(nodeIds))
        .stream().map(id -> TestNodes.address(node(id))).collect(Collectors.joining(","));
  }

  /** Returns a client of the {@link #endpoints}, whose calls may take a minute. */
  public CairnClient patientClient(Integer... nodeIds) {
    return CairnClient.builder()
        .endpoints(endpoints(nodeIds))
        .deadline(Duration.ofMinutes(1))
        .build();
  }

  /** Returns a store on the {@link #endpoints}. */
  DistributedKVStore store(Integer... nodeIds) {
    return DistributedKVStore.connect(endpoints(nodeIds));
  }

  public CairnNode node(int nodeId) {
    return Objects.requireNonNull(nodes.get(nodeId));
  }

  public ClusterMetadata metadata() {
    return nodes.values().stream()
        .map(node -> node.cluster().quorum().current())
        .max(Comparator.comparingLong(ClusterMetadata::version))
        .orElseThrow();
  }

  /** The leader of shard 0; 0 for none. */
  int leader() {
    ShardMetadata shard = metadata().shards().get(0);
    return shard == null ? 0 : shard.leader();
  }

  public ShardMetadata metadataOf(int shard) {
    return Objects.requireNonNull(metadata().shards().get(shard));
  }

  /** Returns the epoch of shard 0. */
  long epoch() {
    return metadataOf(0).epoch();
  }

  /** Waits until every shard has a leader and this number of in-sync replicas. */
  public void awaitInSync(int replicas) {
    await()
        .until(() -> {
          ClusterMetadata metadata = metadata();
          return !metadata.shards().isEmpty()
              && metadata.shards().values().stream()
                  .allMatch(
                      shard -> shard.hasLeader() && metadata.nodesInSync(shard).size() == replicas);
        });
  }

  void awaitAlive(int nodeId, boolean alive) {
    await()
        .until(() -> {
          NodeMetadata node = metadata().nodes().get(nodeId);
          return node != null && node.alive() == alive;
        });
  }

  /** Makes the node the controller. Tries again, because it may lose an election. */
  void makeController(int nodeId) {
    MetadataQuorum quorum = node(nodeId).cluster().quorum();
    await()
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          quorum.campaign();
          return quorum.isController();
        });
  }

  /** Splits a shard at the key, and waits until the metadata has the new shard. */
  void split(int shard, String at) {
    int number = metadata().nextNumber();
    propose(new SplitChange.PlanSplit(shard, Utf8.key(at)));
    await().until(() -> metadata().shards().containsKey(number));
  }

  /** Proposes the node as the shard's leader, unless it already leads. */
  public void transfer(int shard, int nodeId) {
    ShardMetadata now = metadataOf(shard);
    if (now.leader() != nodeId) {
      propose(new IsrChange.Transfer(shard, now.epoch(), nodeId));
    }
  }

  /** Proposes a change. The test fails if it is refused. */
  public void propose(MetadataChange change) {
    CairnNode node =
        nodes.containsKey(leader()) ? node(leader()) : nodes.values().iterator().next();
    ChangeResult result = node.cluster().quorum().propose(change).join();
    if (!(result instanceof ChangeResult.Applied)) {
      throw new AssertionError(change + ": " + result);
    }
  }

  @Override
  public void close() {
    AtOnce.forEach(nodes.values(), CairnNode::close);
    nodes.clear();
  }

  void stopAll() {
    nodes.values().parallelStream().forEach(CairnNode::close);
    nodes.clear();
  }
}
