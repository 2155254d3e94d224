package io.cairn.node.cluster;

import com.google.protobuf.ByteString;
import io.cairn.node.config.NodeConfig;
import io.cairn.node.data.DataDirectory;
import io.cairn.node.peer.AddressBook;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.quorum.ForkCheck;
import io.cairn.node.quorum.LevelCheck;
import io.cairn.node.shard.IdleTimers;
import io.cairn.node.shard.ReconcilerDriver;
import io.cairn.node.shard.Shards;
import io.cairn.node.thread.FailStop;
import io.cairn.node.thread.NodeThread;
import io.cairn.node.upkeep.PeriodicTasks;
import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.cluster.ClockExchange;
import io.cairn.replication.core.cluster.ClusterClock;
import io.cairn.replication.core.cluster.ClusterMember;
import io.cairn.replication.core.cluster.Heartbeat;
import io.cairn.replication.core.cluster.LinkStatus;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.FeatureLevelUpgrade;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.placement.Placement;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.MetadataCodec;
import io.cairn.replication.metadata.MetadataFormatException;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process as a member of its cluster: registers it, passes each new version of the metadata to
 * the shards, and hands over its shards before it stops. {@link ClusterMember} makes the decisions
 * about other nodes. This class feeds it with ticks, the metadata and <i>reports</i>: the
 * heartbeats and connection events that the network delivers.
 *
 * <p>Everything runs on the cluster's thread; other threads queue their reports for it.
 */
final class Membership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
  private static final long TICK_MILLIS = Shards.TICK_MILLIS;

  private static final long LEVEL_RETRY_MILLIS = 1_000;

  /** The longest time that a stop waits for earlier writes to be committed. */
  private static final long COMMIT_MILLIS = 500;

  /**
   * The parts of the node that the membership needs.
   *
   * @param network null for a standalone node
   */
  record Dependencies(
      NodeQuorum quorum,
      @Nullable PeerNetwork network,
      Shards shards,
      PeriodicTasks upkeep,
      FailStop failStop,
      NodeThread timer,
      PeerRouter router) {}

  private final DataDirectory directory;
  private final ProcessId self;
  private final NodeQuorum quorum;
  private final @Nullable PeerNetwork network;
  private final Shards shards;
  private final PeriodicTasks upkeep;

  /** Slows the ticks down while the node is idle (it <i>rests</i>), until it is disturbed. */
  private final IdleTimers idleTimers;

  private final FailStop failStop;
  private final NodeThread thread;

  /** True if this node is a member of the metadata quorum, or standalone. */
  private final boolean isVoter;

  private final ClusterMember member;

  /** Checksums of the metadata, which the quorum's members compare through their heartbeats. */
  private final MetadataDigests digests = new MetadataDigests();

  /** The cluster's time, which is the median of the nodes' wall clocks. */
  private final ClusterClock clock =
      new ClusterClock(
          System::currentTimeMillis, () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));

  /** Reads the other nodes' clocks for {@link #clock}; null for a standalone node. */
  private final @Nullable ClockExchange clocks;

  private final NodeRegistrar registrar;
  private final AddressBook addresses; // used only by the cluster's thread

  /**
   * The newest metadata that the cluster's thread has yet to handle. Older versions are skipped.
   */
  private final AtomicReference<@Nullable ClusterMetadata> pendingMetadata =
      new AtomicReference<>();

  /** The processes whose shards have sent something since the last tick. */
  private final Set<ProcessId> heardSinceTick = ConcurrentHashMap.newKeySet();

  /** Heartbeats and broken connections, in their order: a heartbeat refutes earlier suspicions. */
  private final Queue<Runnable> reports = new ConcurrentLinkedQueue<>();

  private volatile boolean leaving;

  // Used only by the cluster's thread
  private ClusterMetadata metadata = ClusterMetadata.empty();

  /** Opens, splits and deletes this node's replicas until they match the metadata. */
  private final ReconcilerDriver reconcilerDriver;

  /**
   * @param endpoints addresses of this node: for other nodes (empty if there are none), then for
   *     clients
   * @param firstStarts the start keys of the shards that this node proposes for a new cluster,
   *     which it sends in its {@link Heartbeat}
   */
  Membership(
      NodeConfig config,
      DataDirectory directory,
      List<String> endpoints,
      List<Key> firstStarts,
      Dependencies dependencies) {
    this.directory = directory;
    self = directory.process();
    quorum = dependencies.quorum();
    network = dependencies.network();
    shards = dependencies.shards();
    upkeep = dependencies.upkeep();
    idleTimers = shards.rest();
    failStop = dependencies.failStop();
    thread = dependencies.timer();
    reconcilerDriver = new ReconcilerDriver(shards, self, thread, dependencies.router());
    NodeConfig.Cluster cluster = config.cluster();
    String zone = cluster == null ? "" : cluster.zone();
    List<Integer> members =
        cluster == null
            ? List.of(self.nodeId())
            : cluster.members().stream().map(NodeConfig.Member::nodeId).toList();
    addresses = new AddressBook(self.nodeId(), cluster == null ? List.of() : cluster.members());
    int timeoutTicks = (int) (config.replication().failureTimeoutMillis() / TICK_MILLIS);
    isVoter = members.contains(self.nodeId());
    clocks =
        network == null
            ? null
            : new ClockExchange(clock, self.nodeId(), members, quorum, network::readClock);
    if (clocks != null) {
      dependencies.router().attach(clock);
    }
    registrar =
        new NodeRegistrar(directory, endpoints, zone, timeoutTicks, dependencies, this::register);
    member =
        new ClusterMember(
            new ClusterMember.Setup(
                self,
                cluster == null ? List.of() : members,
                firstStarts,
                Timeouts.of(timeoutTicks),
                cluster == null ? LinkReport.Distant.UNSET : cluster.distant(),
                cluster != null && cluster.gathersLeaders()),
            quorum.gossip(),
            idleTimers,
            new MemberIo(
                self.nodeId(),
                dependencies,
                digests,
                () -> isRegistered() && reconcilerDriver.isDone(),
                this::propose),
            network);
  }

  /**
   * Proposes this process's registration, but only once it has learned the cluster's time, because
   * the shards start their clocks as soon as it is registered.
   */
  private void register(MetadataChange change, Consumer<@Nullable ChangeResult> then) {
    if (clocks == null || clocks.isSettled()) {
      propose(change, then);
    } else {
      then.accept(null);
    }
  }

  /**
   * Returns a sentence if this node's wall clock differs from the others. May be called from any
   * thread.
   */
  List<String> clockProblems() {
    return clock.problems();
  }

  void start() {
    if (isVoter) { // only members apply the changes of the metadata
      quorum.listen(digests::onMetadata);
    }
    if (clocks != null) {
      thread.every(ClockExchange.ASK_EVERY_MILLIS, clocks::askAll);
    }
    quorum.listen(this::queueMetadata);
    thread.execute(this::connect);
    thread.execute(() -> onTick(1));
    idleTimers.every(thread, TICK_MILLIS, Timeouts.HEARTBEAT_TICKS, this::onTick);
  }

  /** Proposes a change for the replica of a shard. May be called from any thread. */
  void propose(int shard, MetadataChange change) {
    thread.execute(() ->
        propose(
            change,
            result -> {
              if (result instanceof ChangeResult.Refused refused) {
                LOG.info("Shard {}: {}", shard, refused.sentence());
              }
            }));
  }

  /**
   * Proposes the in-sync replicas of a shard, batched with other shards' proposals. If this node's
   * own disk is slow, the proposal is first amended to keep the followers whose lag that disk
   * explains ({@code excuseOrNull}). May be called from any thread.
   */
  void proposeIsr(AlterIsr change) {
    thread.execute(
        () -> member.proposeIsr(change.shard(), upkeep.disk().excuseOrNull(change, metadata)));
  }

  /** Any thread may call it. */
  LinkStatus links() {
    return member.links();
  }

  /** True if the cluster has registered this process, as far as this node knows. */
  boolean isRegistered() {
    return registrar.isRegistered();
  }

  /**
   * Returns the controller's last plan; an empty one on other nodes. May be called from any thread.
   */
  Placement.Plan placementPlan() {
    return member.controller().placementPlan();
  }

  /**
   * Returns the time until the feature level is raised automatically, or -1 if no raise is due. May
   * be called from any thread.
   */
  long millisUntilLevelRises() {
    long ticksLeft = member.controller().ticksUntilLevelRises();
    return ticksLeft == FeatureLevelUpgrade.NEVER ? -1 : ticksLeft * TICK_MILLIS;
  }

  // Reports of other nodes

  /** Notes the address that a node reported when it called. */
  void onTold(int nodeId, String address) {
    thread.execute(() -> {
      addresses.onTold(nodeId, address);
      connect();
    });
  }

  private void connect() {
    if (network != null) {
      network.connect(addresses.addresses(metadata));
    }
  }

  /**
   * Queues a heartbeat. While the node is idle, a heartbeat without news, whose sender is healthy
   * and suspects no other process, waits for the next tick, because nothing is decided before that.
   */
  void onHeartbeat(ProcessId from, HeartbeatMessage message) {
    reports.add(() -> {
      // Only the controller attaches metadata, for a node that lags or has a sick disk.
      if (message.agreed() != null) {
        quorum.gossip().onController(from.nodeId());
        onGossip(from, message.agreed());
      }
      checkDigest(from, message.metadata());
      member.onHeartbeat(from, message.heartbeat());
    });
    if (message.heartbeat().hasNews() || message.agreed() != null) {
      idleTimers.disturb();
    }
    if (!idleTimers.isResting()) {
      thread.execute(this::handleReports);
    }
  }

  /** Stops the node if most members of the quorum have other metadata at the same version. */
  private void checkDigest(ProcessId from, MetadataDigests.Digest digest) {
    if (digests.isOutvoted(from.nodeId(), digest, quorum.memberIds())) {
      failStop.fail(
          "This node's metadata differs from that of most others",
          new IllegalStateException(
              "version "
                  + digest.version()
                  + " is not the same here. Perhaps "
                  + ForkCheck.ADVICE
                  + ". If no disk was rolled back, run the same version of Cairn on all nodes, and"
                  + " report this as a bug"));
    }
  }

  /** Queues another node's report about its links, without waking the cluster's thread. */
  void onLinks(ProcessId from, LinkReport report) {
    reports.add(() -> member.onLinks(from, report));
  }

  /** Queues the metadata that another node has passed on to this one. */
  void onRelayed(ProcessId from, ByteString encoded) {
    report(() -> onGossip(from, encoded));
  }

  /**
   * Adopts <i>gossip</i>: agreed metadata that came from another node rather than through Raft. It
   * keeps this node informed while its own Raft server hangs or cannot be reached. An empty value
   * means that this node already has the sender's version.
   */
  private void onGossip(ProcessId from, ByteString encoded) {
    try {
      if (!encoded.isEmpty()) {
        ClusterMetadata told = MetadataCodec.decodeMetadata(encoded.toByteArray());
        quorum.gossip().onMetadata(told);
        queueMetadata(told);
      }
    } catch (MetadataFormatException unknown) {
      LOG.debug("The metadata of node {} cannot be read", from.nodeId(), unknown);
    }
  }

  private void report(Runnable report) {
    reports.add(report);
    thread.execute(this::handleReports);
  }

  private void handleReports() {
    for (Runnable next = reports.poll(); next != null; next = reports.poll()) {
      next.run();
    }
  }

  /**
   * Notes that a replica's message came from this process. That shows that the sender is alive,
   * even if a busy connection delays its heartbeats. The next tick passes it to {@link
   * ClusterMember#onSignOfLife}.
   */
  void onSignOfLife(ProcessId from) {
    heardSinceTick.add(from);
  }

  /** The connection to a process broke. */
  void onLost(ProcessId process) {
    report(() -> member.onLost(process));
  }

  /** No connection to a node could be made. */
  void onUnreachable(int nodeId) {
    report(() -> member.onUnreachable(nodeId));
  }

  // Metadata

  /**
   * Passes metadata from the quorum or from the answer to a proposal to the cluster's thread.
   * Versions may arrive out of order. Only the newest waiting version is kept: a failure causes
   * hundreds of versions a second, and the thread must still send heartbeats. May be called from
   * any thread.
   */
  private void queueMetadata(ClusterMetadata newer) {
    ClusterMetadata waiting =
        pendingMetadata.getAndAccumulate(
            newer,
            (known, other) ->
                known != null && other != null && known.version() > other.version()
                    ? known
                    : other);
    if (waiting == null) {
      thread.execute(() -> onMetadata(Objects.requireNonNull(pendingMetadata.getAndSet(null))));
    }
  }

  private void onMetadata(ClusterMetadata newer) {
    if (newer.version() <= metadata.version()
        || !LevelCheck.passes(newer.level(), failStop)
        || !tryRecordLevel(newer)) {
      return;
    }
    logChanges(metadata, newer);
    metadata = newer;
    if (!registrar.onMetadata(newer)) {
      return;
    }
    connect();
    if (clocks != null) {
      clocks.askNewNodes();
    }
    reconcilerDriver.onMetadata(newer);
    member.onMetadata(newer);
  }

  /**
   * Records the cluster's feature level in the data directory before any file format of that level
   * is written there. An older Cairn version then recognises that it cannot read the directory.
   *
   * @return false if it failed, for example because the disk is full; it is tried again
   */
  private boolean tryRecordLevel(ClusterMetadata newer) {
    try {
      if (newer.level() > directory.identity().level() && upkeep.disk().hangs()) {
        throw new IOException("the disk hangs, and heartbeats must not wait for it");
      }
      directory.raiseLevel(newer.level());
      return true;
    } catch (IOException failed) {
      LOG.warn("The new feature level cannot be noted in the data directory", failed);
      thread.after(LEVEL_RETRY_MILLIS, () -> onMetadata(newer));
      return false;
    }
  }

  /**
   * Called when a shard is reopened after fetching a snapshot. Passes it the metadata, because the
   * cluster may have moved it elsewhere meanwhile.
   */
  void onReopened() {
    thread.execute(reconcilerDriver::advance);
  }

  /** Logs which other nodes have come up or gone down. */
  private void logChanges(ClusterMetadata before, ClusterMetadata after) {
    after
        .nodes()
        .forEach((nodeId, node) -> {
          NodeMetadata old = before.nodes().get(nodeId);
          boolean wasAlive = old != null && old.alive();
          if (nodeId != self.nodeId() && wasAlive != node.alive()) {
            LOG.info("Node {} {}", nodeId, node.alive() ? "is ready" : "has failed or stops");
          }
        });
  }

  // Time

  /**
   * Handles the queued reports, and advances the time.
   *
   * @param ticks the number of ticks for which this call stands; more than 1 while the node is idle
   */
  private void onTick(int ticks) {
    handleReports();
    if (failStop.hasFailed()) {
      return; // the others notice its silence, and it must not register again
    }
    if (!leaving) {
      registrar.tick(metadata.version());
    }
    for (ProcessId sender : List.copyOf(heardSinceTick)) {
      heardSinceTick.remove(sender);
      member.onSignOfLife(sender);
    }
    member.tick(ticks);
  }

  /**
   * @param then receives the answer, or null if there was none, on the cluster's thread
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its callback handles both endings
  private void propose(MetadataChange change, Consumer<@Nullable ChangeResult> then) {
    idleTimers.disturb();
    quorum
        .propose(change)
        .whenComplete((result, failed) -> {
          if (failed != null) {
            LOG.debug("{} got no answer: {}", change, failed.toString());
          } else if (result instanceof ChangeResult.Applied applied) {
            queueMetadata(applied.metadata()); // queued before the callback below
          }
          thread.execute(() -> then.accept(failed == null ? result : null));
        });
  }

  // Stopping

  /**
   * Announces that this process is stopping, and waits until the other nodes no longer need it or
   * the timeout ends. The node must already be refusing new writes. Earlier writes are committed
   * first, because their clients would otherwise get an unknown outcome.
   */
  void leave(long timeoutMillis) throws InterruptedException {
    if (network == null) {
      return; // nobody else can lead
    }
    ShutdownHandover shutdownHandover = new ShutdownHandover(self.nodeId(), shards);
    shutdownHandover.awaitCommitted(Math.min(COMMIT_MILLIS, timeoutMillis));
    leaving = true;
    thread.execute(member::leave);
    shutdownHandover.awaitNotNeeded(timeoutMillis);
  }
}
