package io.cairn.node.quorum;

import io.cairn.files.Inodes;
import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.AddressAdvice;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.tls.TlsFiles;
import io.cairn.peer.v1.FoundingAnswer;
import io.cairn.peer.v1.Hello;
import io.cairn.replication.core.metadata.IsrMember;
import io.cairn.replication.core.metadata.MetadataQuorum;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.metadata.RatisMetadata;
import io.cairn.replication.metadata.RatisOptions;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * This node as a member of the metadata quorum. It owns the Raft server ({@link RatisMetadata}) and
 * the parts around it: {@link QuorumBootstrap} founds or joins the quorum, {@link
 * QuorumReconfiguration} changes its members, and {@link QuorumAnswers} serves other nodes. It also
 * polls the other members, to notice blocked metadata ports ({@link ClosedPorts}) and a forked
 * history of the metadata ({@link ForkCheck}). Any thread may call it.
 */
public final class QuorumMember {
  private static final long TICK_MILLIS = 1_000;
  private static final long ANSWER_MILLIS = 2_000;

  /**
   * The other members are polled until the cluster has worked under one controller for this many
   * ticks. A fork can only have happened while this member was away, so it need not look for
   * longer.
   */
  private static final long FORK_TICKS = 10;

  private final RatisMetadata metadata;
  private final NodeThread timer;
  private final FailStop failStop;
  private final QuorumBootstrap founding;
  private final RandomId randomId;
  private final QuorumReconfiguration seats;
  private final QuorumAnswers answers;
  private final QuorumPeers peers;
  private final ClosedPorts closedPorts;
  private final ForkCheck forkCheck;

  /** The controller at the last tick. */
  private int controller = NodeMetadata.NONE;

  /** The ticks for which the cluster has worked under that controller. */
  private long workingTicks;

  /** For each node, the process to which this node last connected. */
  private final Map<Integer, ProcessId> answered = new ConcurrentHashMap<>();

  /**
   * Opens the metadata. The member does not vote before {@link #start}, unless it is the only one.
   *
   * @param hello introduces this process to the other members
   */
  public QuorumMember(
      NodeConfig config,
      DataDirectory directory,
      @Nullable TlsFiles tls,
      Hello hello,
      Function<String, ManagedChannel> newChannel,
      NodeThread timer,
      FailStop failStop)
      throws IOException {
    NodeConfig.Cluster cluster = Objects.requireNonNull(config.cluster());
    this.timer = timer;
    this.failStop = failStop;
    metadata =
        RatisMetadata.waiting(
            options(cluster, directory, tls),
            () -> Inodes.areFewerThan(Inodes.FOR_A_SHARD, directory.path()));
    stopWith(metadata, failStop);
    KnownIncarnations starts =
        new KnownIncarnations(directory.newestStarts(), directory.clusterMetadata());
    metadata.listen(starts::onMetadata);
    randomId = new RandomId(directory, metadata);
    long timeoutMillis = config.replication().failureTimeoutMillis();
    peers = new QuorumPeers(hello, randomId, cluster.members(), newChannel, timer, timeoutMillis);
    try {
      founding =
          new QuorumBootstrap(
              directory.clusterMetadata(),
              directory.earlierStarts(),
              starts,
              peers,
              metadata,
              metadata::isFullDisk,
              failStop);
      founding.beginIfAlone();
    } catch (IOException | RuntimeException refused) {
      metadata.close();
      if (peers.others().isEmpty() && AddressAdvice.isForeign(cluster.peerListen())) {
        throw new NodeStartException(
            "The metadata port cannot be used. "
                + AddressAdvice.cure("peer-listen", cluster.peerListen(), ""),
            refused);
      }
      throw refused;
    }
    forkCheck = new ForkCheck(peers.others().size() + 1);
    closedPorts = new ClosedPorts(peers.others());
    seats = new QuorumReconfiguration(metadata);
    answers = new QuorumAnswers(metadata, founding, seats, randomId);
  }

  private static RatisOptions options(
      NodeConfig.Cluster cluster, DataDirectory directory, @Nullable TlsFiles tls) {
    List<RatisOptions.Peer> founders =
        cluster.members().stream()
            .map(m -> new RatisOptions.Peer(m.nodeId(), m.peer().host(), m.metadataPort()))
            .toList();
    RatisOptions.Peer self =
        founders.stream()
            .filter(peer -> peer.nodeId() == directory.identity().nodeId())
            .findFirst()
            .orElseThrow();
    RatisOptions options =
        RatisOptions.of(
                self, founders, directory.identity().clusterId(), directory.clusterMetadata())
            .withListenHost(cluster.peerListen().host());
    return tls == null
        ? options
        : options.withTls(new RatisOptions.Tls(tls.ownKey(), tls.trustInNodes()));
  }

  /**
   * Stops the node if its Raft server (Apache Ratis) fails, because it then no longer learns of
   * metadata changes.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles the failure
  private static void stopWith(RatisMetadata metadata, FailStop failStop) {
    metadata
        .stopped()
        .whenComplete((nothing, failed) -> {
          if (failed != null) {
            failStop.fail("This node can no longer keep the cluster's metadata", failed);
          }
        });
  }

  /** Starts to take part in the quorum. Call it once the other members can call this node. */
  public void start() {
    founding.start();
    timer.every(TICK_MILLIS, this::tick);
  }

  public MetadataQuorum metadata() {
    return metadata;
  }

  public QuorumAnswers answers() {
    return answers;
  }

  /**
   * Reads this member's files, repairs them, and returns a sentence for each damaged one. Blocks.
   */
  public List<String> check() throws IOException {
    String damage = founding.damageOrNull();
    if (damage != null) {
      return List.of(damage);
    }
    List<String> findings = new ArrayList<>(metadata.check());
    findings.addAll(founding.check());
    return List.copyOf(findings);
  }

  /** Returns sentences while damage or closed ports keep this member from working. */
  public List<String> problems() {
    String damage = founding.damageOrNull();
    return damage == null
        ? closedPorts.problems()
        : List.of(
            "This node's part of the metadata quorum is damaged: "
                + damage
                + ". It is copied anew once a majority of the members runs without this node. If that"
                + " cannot be, keep the data directories: `cairn backup salvage` reads them.");
  }

  /** True if this process began on an empty disk, in a cluster that existed before. */
  public boolean isLate() {
    return founding.isLate();
  }

  /** True if this disk is part of the quorum. */
  public boolean isFounded() {
    return founding.isFounded();
  }

  /** True if the disk is that of a node of this cluster, even while this member does not run. */
  public boolean knows(IsrMember disk) {
    return founding.knows(disk);
  }

  /**
   * Passes the address at which another node answered to the metadata quorum.
   *
   * @param hello that node's answer
   */
  public void onConnected(ProcessId peer, String address, Hello hello) {
    ProcessId before = answered.put(peer.nodeId(), peer);
    if (hello.getMetadataPort() != 0) {
      metadata.onFound(
          new RatisOptions.Peer(
              peer.nodeId(), Address.parse(address).host(), hello.getMetadataPort()));
      if (before != null && !before.equals(peer)) {
        metadata.onRestarted(peer.nodeId());
      }
    }
  }

  private void tick() {
    try {
      randomId.tick();
      seats.maybeForget();
      checkOtherMembers();
    } catch (RuntimeException failed) {
      failStop.fail("The members of the metadata quorum cannot be changed", failed);
    }
  }

  /**
   * Looks for closed ports and forks. Closed ports are reported only while the cluster does not
   * work. Otherwise they are not this node's problem, and the status names the broken links.
   */
  private void checkOtherMembers() {
    int before = controller;
    controller = metadata.controllerOrNone();
    boolean works = controller != NodeMetadata.NONE && !metadata.current().shards().isEmpty();
    if (works) {
      closedPorts.reset();
    } else {
      closedPorts.onRound(metadata.unreachedMembers());
    }
    workingTicks = works && controller == before ? workingTicks + 1 : 0;
    if (workingTicks <= FORK_TICKS) {
      peers.others().forEach(this::ask);
    }
  }

  private void ask(NodeConfig.Member other) {
    int nodeId = other.nodeId();
    peers.askFounding(
        other,
        ANSWER_MILLIS,
        answer -> onAnswer(nodeId, answer),
        () -> closedPorts.onNoAnswer(nodeId));
  }

  private void onAnswer(int nodeId, FoundingAnswer answer) {
    closedPorts.onAnswer(nodeId, answer);
    if (forkCheck.isStranded(metadata.current(), nodeId, answer.getRegisteredVersionsMap())) {
      failStop.fail(
          "The cluster has lost changes of its metadata that this node has",
          new IllegalStateException(ForkCheck.ADVICE));
    }
  }

  /** Closes the connections to the other members. The metadata is closed separately. */
  public void disconnect() {
    founding.close();
  }
}
