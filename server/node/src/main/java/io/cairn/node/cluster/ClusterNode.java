package io.cairn.node.cluster;

import io.cairn.api.FailureStatus;
import io.cairn.node.access.Access;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.Advice;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.flow.HeapAccount;
import io.cairn.node.kv.commit.CommitLinks;
import io.cairn.node.kv.commit.Commits;
import io.cairn.node.peer.ClusterIdCheck;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.quorum.MetadataClient;
import io.cairn.node.quorum.QuorumMember;
import io.cairn.node.shard.ReplicaLinks;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.snapshot.SnapshotFetcher;
import io.cairn.node.snapshot.SnapshotSource;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.peer.v1.Commit;
import io.cairn.peer.v1.CommitRequest;
import io.cairn.peer.v1.Hello;
import io.cairn.peer.v1.PeerMessage;
import io.cairn.replication.core.cluster.ClusterConnectivity;
import io.cairn.replication.core.cluster.LinkStatus;
import io.cairn.replication.core.cluster.Readiness;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.metadata.StandaloneMetadata;
import io.cairn.v1.KvGrpc;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in its cluster: owns the metadata and the connections to the other nodes. Opens
 * the components for these, starts them in order, and closes them. A standalone node is a cluster
 * of one, whose metadata is a file.
 *
 * <p>The metadata is agreed by the <i>metadata quorum</i>, whose <i>members</i> are the nodes in
 * {@code cluster.members}. Any further node gets a copy from them. In both cases the rest of the
 * node uses the metadata through {@link #quorum()}. Despite its name, {@link Membership} exists on
 * every node: it registers this process in the metadata, and acts on each new version.
 */
public final class ClusterNode implements AutoCloseable {
  private final NodeConfig config;
  private final DataDirectory directory;
  private final FailStop failStop;

  /** The cluster's thread, which handles heartbeats and the metadata. */
  private final NodeThread timer;

  /** Does the quorum's work that waits for the disk, which must not delay heartbeats. */
  private final NodeThread quorumThread;

  /** Checks this node's files of the metadata for damage. */
  private final MetadataScrub scrub;

  /** Decides, for the health probes, whether this node has lost contact with its cluster. */
  private final ClusterConnectivity connectivity = new ClusterConnectivity();

  /** Keeps the records of the last restore point and of unfinished restores. */
  private final BackupNoteExchange notes;

  private final Access access;

  /** Compares this node's access file with those of the quorum's members. */
  private final AccessExchange accessFiles;

  /** Asks the affected nodes whether they object to an operator's change. */
  private final ChangePreflight preflight;

  /** The message with which this process introduces itself to other nodes. */
  private final Hello hello;

  private final PeerRouter router = new PeerRouter();

  /** Null for a standalone node. */
  private final @Nullable PeerNetwork network;

  private final NodeQuorum quorum;

  /** This node's Raft server; null if this node is not a member of a metadata quorum. */
  private final @Nullable QuorumMember member;

  /**
   * Fetches the metadata from the quorum's members. Null unless this node is in a cluster, but not
   * a member of its metadata quorum.
   */
  private final @Nullable MetadataClient client;

  // Null until start()
  private volatile @Nullable Shards shards;
  private volatile @Nullable Membership membership;
  private volatile @Nullable SnapshotFetcher fetcher;
  private volatile @Nullable ShardSizeMonitor sizes;
  private @Nullable SnapshotSource snapshots;

  /** Opens the metadata; nothing is sent or registered yet. */
  public ClusterNode(
      HeapAccount heap,
      DataDirectory directory,
      @Nullable TlsFiles tls,
      Access access,
      FailStop failStop) {
    config = heap.budget().config();
    this.access = access;
    this.directory = directory;
    this.failStop = failStop;
    timer = new NodeThread("cairn-cluster", failStop);
    quorumThread = new NodeThread("cairn-quorum", failStop);
    hello = PeerCodec.hello(directory.identity().clusterId(), directory.process()).build();
    NodeConfig.Cluster cluster = config.cluster();
    try {
      MetadataQuorum plain;
      network =
          cluster == null
              ? null
              : new PeerNetwork(
                  hello,
                  new ClusterIdCheck(directory, new ClusterIdentity()),
                  tls,
                  timer,
                  failStop,
                  heap.of(HeapAccount.Use.PEER_BACKLOG),
                  router);
      if (cluster == null || network == null) {
        member = null;
        client = null;
        StandaloneMetadata own =
            StandaloneFile.open(directory, NodeThread.factory("cairn-metadata", failStop));
        plain = own;
        scrub = new MetadataScrub(own::check);
      } else if (cluster.memberOrNull(directory.identity().nodeId()) != null) {
        client = null;
        member =
            new QuorumMember(
                config, directory, tls, hello, network::newChannel, quorumThread, failStop);
        plain = member.metadata();
        scrub = new MetadataScrub(member::check);
      } else {
        member = null;
        client =
            new MetadataClient(directory, cluster.members(), network::newChannel, timer, failStop);
        plain = client.metadata();
        scrub = new MetadataScrub(client::check);
      }
      quorum =
          new NodeQuorum(
              plain, hello.getNodeId(), hello.getClusterId(), network, () -> shards, timer);
      notes = new BackupNoteExchange(directory, quorum, network, quorumThread);
      accessFiles = new AccessExchange(access, directory.identity(), quorum, network);
      long reserveBytes = config.log().diskReserveBytes();
      preflight =
          new ChangePreflight(
              directory, reserveBytes, quorum::current, () -> shards, network, quorumThread);
      router.attach(network, member);
    } catch (IOException | RuntimeException failed) {
      timer.shutdownNow();
      if (failed instanceof NodeStartException refused) {
        throw refused;
      }
      throw new NodeStartException(
          "The cluster's metadata cannot be opened: "
              + failed.getMessage()
              + "."
              + Advice.after(failed),
          failed);
    }
  }

  /**
   * Tells {@link ClusterIdCheck}, which refuses calls between different clusters of the same name,
   * what this node knows of its cluster. A node is <i>founded</i> if its data directory has been
   * part of a metadata quorum. A node outside the quorum never counts as founded: it cannot harm
   * the quorum, and learns the cluster's id with the metadata. A <i>disk</i> is a node id together
   * with the id of a data directory.
   */
  private final class ClusterIdentity implements ClusterIdCheck.ClusterIdentity {
    @Override
    public boolean isFounded() {
      return member != null && member.isFounded();
    }

    @Override
    public boolean knows(IsrMember disk) {
      NodeMetadata node = quorum.current().nodes().get(disk.nodeId());
      return (node != null && node.storeId().equals(disk.storeId()))
          || (member != null && member.knows(disk));
    }
  }

  /**
   * Returns the links from this node's replicas to the cluster. They may be used before {@link
   * #start}.
   */
  public ReplicaLinks replicaLinks() {
    return router;
  }

  /** Returns the links by which transactions reach the leaders of other shards. */
  public CommitLinks commitLinks() {
    return new CommitLinks() {
      @Override
      public int leaderOf(int shard) {
        ShardMetadata agreed = quorum.current().shards().get(shard);
        return agreed == null ? NodeMetadata.NONE : agreed.leader();
      }

      @Override
      public boolean send(int nodeId, Commit message) {
        return network != null
            && network.send(nodeId, PeerMessage.newBuilder().setCommit(message).build());
      }

      @Override
      public @Nullable FailureStatus refusalOrNull(int from, CommitRequest part) {
        return access.refusalOrNull(
            from, part.getPrincipal(), KvGrpc.getTxnMethod(), part.getPrepare());
      }
    };
  }

  /** True for a standalone node: no other node can have led its shards. */
  public boolean isAlone() {
    return config.cluster() == null;
  }

  /**
   * Joins the cluster: registers this process and passes the metadata to the shards.
   *
   * @param clientAddress address at which clients call this node; empty if it is unknown
   * @param commits takes part in transactions over several shards
   */
  public void start(Shards opened, PeriodicTasks upkeep, String clientAddress, Commits commits) {
    if (isAlone()) {
      StandaloneFile.checkNotLost(
          directory, opened.held().stream().anyMatch(shard -> shard.log().lastEpoch() > 0));
    }
    shards = opened;
    router.attach(opened);
    router.attach(commits);
    String peerAddress = "";
    NodeConfig.Cluster cluster = config.cluster();
    if (network != null && cluster != null) {
      snapshots =
          new SnapshotSource(
              opened,
              directory.path().resolve("snapshots"),
              config.replication().snapshotBytesPerSecond(),
              failStop);
      SnapshotFetcher copies =
          new SnapshotFetcher(
              directory,
              network::newChannelOrNull,
              quorum,
              new CopiedReplicas(opened, router::onReopened),
              failStop,
              hello,
              new SnapshotFetcher.Limits(
                  config.replication().snapshotBytesPerSecond(), config.log().diskReserveBytes()));
      fetcher = copies;
      router.attach(copies);
      PeerService service =
          new PeerService(
              directory,
              network::hello,
              router,
              quorum,
              member == null ? null : member.answers(),
              snapshots,
              new PeerService.Exchanges(notes, accessFiles, preflight));
      Address listening = network.listen(cluster.peerListen(), service);
      if (member != null) {
        opened.onTick(member.answers()::tick);
      }
      NodeConfig.Member configured = cluster.memberOrNull(directory.identity().nodeId());
      Address called = configured == null ? listening : configured.peer();
      network.introduce(called, configured == null ? 0 : configured.metadataPort());
      peerAddress = called.toString();
    }
    Membership started =
        new Membership(
            config,
            directory,
            List.of(peerAddress, clientAddress),
            StandaloneFile.firstStarts(config, directory),
            new Membership.Dependencies(quorum, network, opened, upkeep, failStop, timer, router));
    membership = started;
    router.attach(started);
    ShardSizeMonitor watch =
        new ShardSizeMonitor(hello.getNodeId(), opened, upkeep, started::propose);
    sizes = watch;
    upkeep.onMeasured(watch::check);
    if (client != null) {
      client.start();
    }
    started.start();
    if (member != null) {
      member.start();
    }
    notes.start();
    accessFiles.start(timer);
    scrub.start(quorumThread, config.storage().scrubEveryMillis());
  }

  /** Checks and repairs this node's files of the metadata, and names the damaged ones. Blocks. */
  public List<String> checkMetadata() throws IOException {
    return scrub.check();
  }

  public BackupNoteExchange backupNotes() {
    return notes;
  }

  public AccessExchange accessFiles() {
    return accessFiles;
  }

  public ChangePreflight objections() {
    return preflight;
  }

  public MetadataQuorum quorum() {
    return quorum;
  }

  /** Returns the time until the feature level is raised automatically, or -1 if no raise is due. */
  public long millisUntilLevelRises() {
    Membership started = membership;
    return started == null ? -1 : started.millisUntilLevelRises();
  }

  /**
   * Why replicas or leaders are not where they should be, one sentence each. Empty unless this node
   * is the controller.
   */
  public Placement.Plan placementPlan() {
    Membership started = membership;
    return started == null ? Placement.Plan.NONE : started.placementPlan();
  }

  /** Returns the metadata port of each member of the quorum. May be called from any thread. */
  public Map<Integer, Integer> metadataPorts() {
    NodeConfig.Cluster cluster = config.cluster();
    if (cluster == null || network == null) {
      return Map.of();
    }
    Map<Integer, Integer> ports = network.metadataPorts();
    cluster.members().forEach(one -> ports.putIfAbsent(one.nodeId(), one.metadataPort()));
    return ports;
  }

  /** Returns the links of the cluster, as this node sees them. May be called from any thread. */
  public LinkStatus links() {
    Membership started = membership;
    return started != null ? started.links() : isAlone() ? LinkStatus.ALONE : LinkStatus.UNKNOWN;
  }

  /** The address at which clients call a node, or null if it is unknown. */
  public @Nullable String clientAddressOrNull(int nodeId) {
    NodeMetadata node = quorum.current().nodes().get(nodeId);
    return node == null || node.clientAddress().isEmpty() ? null : node.clientAddress();
  }

  /**
   * Returns why most members of the metadata quorum refuse this node as one of another cluster, or
   * null. The clients that call this node then want the members' cluster, and must not be given the
   * shard map of this node's.
   */
  public @Nullable String misplacedOrNull() {
    NodeConfig.Cluster cluster = config.cluster();
    PeerNetwork peers = network;
    Membership started = membership;
    if (cluster == null || peers == null || (started != null && started.isRegistered())) {
      return null;
    }
    List<String> refusals =
        cluster.members().stream()
            .flatMap(other -> Stream.ofNullable(peers.strangerOrNull(other.nodeId())))
            .toList();
    return 2 * refusals.size() > cluster.members().size() ? refusals.getFirst() : null;
  }

  /** The problems that hinder nothing yet, one sentence each. */
  public List<String> risks() {
    ShardSizeMonitor watch = sizes;
    return watch == null ? List.of() : watch.problems();
  }

  /** Why other nodes cannot be reached: sentences, each with the node that it is about. */
  public Map<String, Integer> unreachable() {
    return network == null ? Map.of() : network.unreachable();
  }

  /** The problems of this node in its cluster, one sentence each, except {@link #unreachable}. */
  public List<String> ownProblems() {
    List<String> problems = new ArrayList<>(member == null ? List.of() : member.problems());
    Membership started = membership;
    if (!isAlone() && started != null && !started.isRegistered()) {
      problems.add(NodeRegistrar.NOT_TAKEN_IN);
    }
    if (started != null) {
      problems.addAll(started.clockProblems());
    }
    SnapshotFetcher copies = fetcher;
    if (copies != null) {
      problems.addAll(copies.problems());
    }
    Shards opened = shards;
    if (opened != null && !opened.unserved().isEmpty()) {
      problems.add(
          "The data directory has data of shards "
              + opened.unserved()
              + ", which its cluster does not have, so nobody can read it: keep a copy of the"
              + " directory.");
    }
    return problems;
  }

  /**
   * The reasons why a rolling restart must wait for this node, one sentence each; see {@link
   * Readiness}. Empty for a standalone node.
   *
   * <p>A node normally counts as ready if it cannot catch up until more members are started,
   * because starting the nodes one by one would otherwise block forever. A member is <i>absent</i>
   * if no process listens at its address.
   *
   * @param isStrict true if absent members do not excuse this node from being ready. They never
   *     excuse a node that has lost its disk.
   */
  public List<String> readinessProblems(boolean isStrict) {
    NodeConfig.Cluster cluster = config.cluster();
    if (cluster == null || network == null) {
      return List.of();
    }
    // A node that calls this one is running, even if this one cannot call it back.
    Set<Integer> absent = network.absent();
    absent.removeAll(router.callers());
    // A late member is one that began on an empty disk, in a cluster that existed before.
    if (isStrict || (member != null && member.isLate())) {
      absent.clear();
    }
    List<Integer> members = cluster.members().stream().map(NodeConfig.Member::nodeId).toList();
    boolean isFounded = member == null || member.isFounded();
    int self = directory.identity().nodeId();
    LinkStatus seen = links();
    ClusterMetadata metadata = quorum.current();
    List<String> outdated = connectivity.outdatedReasons(self, seen, metadata, System.nanoTime());
    List<String> problems =
        new ArrayList<>(
            Readiness.problems(
                directory.process(),
                isFounded,
                metadata,
                members,
                absent,
                outdated,
                seen.aside().get(self),
                this::keepsUp));
    if (member != null) {
      problems.addAll(member.problems());
    }
    if (!problems.isEmpty()) {
      problems.addAll(network.unreachable().keySet());
    }
    return List.copyOf(problems);
  }

  private boolean keepsUp(int number) {
    Shards opened = shards;
    Shard shard = opened == null ? null : opened.openOrNull(number);
    return shard != null && Readiness.keepsUp(shard.status(), System.nanoTime());
  }

  /** The reasons why a load balancer should send its calls to other nodes, one sentence each. */
  public List<String> servingProblems() {
    if (isAlone()) {
      return List.of();
    }
    Membership started = membership;
    if (started == null || !started.isRegistered()) {
      return List.of(Readiness.NOT_TAKEN_IN);
    }
    ClusterMetadata metadata = quorum.current();
    return metadata.shards().isEmpty()
        ? List.of(Readiness.NO_SHARDS)
        : connectivity.cutOffReasons(
            directory.identity().nodeId(), links(), metadata, System.nanoTime());
  }

  // Stopping

  /** Hands over the shards that this node leads. Blocks until that is done or the timeout ends. */
  public void leave(long timeoutMillis) {
    Membership started = membership;
    if (started != null) {
      try {
        started.leave(timeoutMillis);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Closes the connections to other nodes. Call it before the shards are closed. */
  public void disconnect() {
    SnapshotFetcher started = fetcher;
    if (started != null) {
      started.close();
    }
    // First, or a controller would take the connections that it closes for failures of other nodes.
    timer.shutdown();
    if (network != null) {
      network.close();
    }
    timer.shutdownNow();
    NodeThread.end(timer, 5);
    NodeThread.end(quorumThread, 5);
    if (member != null) {
      member.disconnect();
    }
    if (snapshots != null) {
      snapshots.close();
    }
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
    quorum.close();
    if (network != null) {
      network.endThreads();
    }
  }
}
