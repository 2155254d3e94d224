package io.cairn.node.cluster;

import io.cairn.node.kv.commit.Commits;
import io.cairn.node.peer.LinkCodec;
import io.cairn.node.peer.PeerCodec;
import io.cairn.node.peer.PeerNetwork;
import io.cairn.node.quorum.QuorumMember;
import io.cairn.node.shard.Repairer;
import io.cairn.node.shard.ReplicaLinks;
import io.cairn.node.shard.Shard;
import io.cairn.node.shard.Shards;
import io.cairn.node.snapshot.SnapshotFetcher;
import io.cairn.peer.v1.Hello;
import io.cairn.replication.core.Invariant;
import io.cairn.replication.core.cluster.ClusterClock;
import io.cairn.replication.core.host.RepairHost;
import io.cairn.replication.core.host.ReplicaHistory;
import io.cairn.replication.core.link.LinkMeter;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.MergeChange;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.replica.PeerMessage;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes messages and events between this node's replicas and its cluster: the other nodes, the
 * metadata quorum, transactions over several shards, and the copies of stores. Any thread may call
 * it.
 *
 * <p>Replicas exist before the node joins its cluster. So each destination is attached when it is
 * ready. Until then, messages and events for it are dropped.
 *
 * <p>It serves three kinds of caller. The replicas send messages and propose metadata changes
 * ({@link ReplicaLinks}). The repair of a damaged replica asks other nodes for a copy ({@link
 * Repairer.Links}). And the network delivers the messages and connection events of other nodes.
 */
final class PeerRouter implements ReplicaLinks, Repairer.Links, PeerNetwork.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRouter.class);

  private volatile @Nullable PeerNetwork network;

  /** This node's Raft server; stays null if the node is not a member of the metadata quorum. */
  private volatile @Nullable QuorumMember member;

  private volatile @Nullable Shards shards;

  /** Copies stores from other nodes; stays null on a standalone node. */
  private volatile @Nullable SnapshotFetcher fetcher;

  /** Proposes metadata changes, and handles other nodes' heartbeats and failures. */
  private volatile @Nullable Membership membership;

  /** Takes part in transactions over several shards. */
  private volatile @Nullable Commits commits;

  /**
   * The cluster's time, which is the median of the nodes' wall clocks. Until it is attached, this
   * machine's clock stands in for it.
   */
  private volatile @Nullable ClusterClock clock;

  /** The last proposal of each replica here, by shard, so that each is logged once. */
  private final Map<Integer, Object> proposed = new ConcurrentHashMap<>();

  /** Nodes that have sent heartbeats on a connection that is still open. */
  private final Set<Integer> callers = ConcurrentHashMap.newKeySet();

  /**
   * @param peers null for a standalone node
   * @param quorum null if this node is not a member of the metadata quorum
   */
  void attach(@Nullable PeerNetwork peers, @Nullable QuorumMember quorum) {
    network = peers;
    member = quorum;
  }

  void attach(ClusterClock shared) {
    clock = shared;
  }

  @Override
  public long wallMillis() {
    ClusterClock shared = clock;
    return shared == null ? System.currentTimeMillis() : shared.millis();
  }

  @Override
  public long earliestWallMillis() {
    ClusterClock shared = clock;
    return shared == null ? System.currentTimeMillis() : shared.earliestMillis();
  }

  void attach(Shards opened) {
    shards = opened;
  }

  void attach(Commits started) {
    commits = started;
  }

  void attach(SnapshotFetcher started) {
    fetcher = started;
  }

  void attach(Membership started) {
    membership = started;
  }

  /** Ids of the nodes that call this one, and so are running. */
  Set<Integer> callers() {
    return Set.copyOf(callers);
  }

  // Requests of the replicas

  @Override
  public void send(int shard, ProcessId to, PeerMessage message) {
    PeerNetwork peers = network;
    if (peers != null) {
      peers.send(to, PeerCodec.encode(shard, message));
    }
  }

  @Override
  public boolean isCongested(ProcessId to) {
    PeerNetwork peers = network;
    return peers != null && peers.isCongested(to.nodeId());
  }

  /** Sends a message to the replica of another shard, which may be in this process. */
  @Override
  public void sendToShard(int shard, ProcessId to, PeerMessage message) {
    Shards opened = shards;
    Shard here = opened == null ? null : opened.openOrNull(shard);
    if (here != null && here.nodeId() == to.nodeId()) {
      here.onOwnMessage(message);
    } else {
      send(shard, to, message);
    }
  }

  @Override
  public void propose(IsrChange.AlterIsr change) {
    if (isNew(change.shard(), change.isr())) {
      LOG.info("Shard {}: proposes the in-sync replicas {}", change.shard(), change.isr());
    }
    tellMembership(started -> started.proposeIsr(change));
  }

  @Override
  public void resign(IsrChange.Resign change) {
    if (isNew(change.shard(), change)) {
      LOG.warn(
          "Shard {}: the log here lacks committed operations that an in-sync replica has, so the"
              + " data directory is an older copy. This node gives the leadership back: {}",
          change.shard(),
          change);
    }
    proposeToQuorum(change.shard(), change);
  }

  @Override
  public void propose(int shard, MetadataChange change) {
    if (isNew(shard, change)) {
      LOG.info("Shard {}: {}", shard, reasonFor(change));
    }
    proposeToQuorum(shard, change);
  }

  private static String reasonFor(MetadataChange change) {
    if (change instanceof SplitChange.Split) {
      return "its log is at rest, so it can be divided";
    }
    if (change instanceof MergeChange.Merge) {
      return "a neighbour has a copy of its keys, so it can end";
    }
    if (change instanceof MergeChange.PlanMerge merge && merge.plan() == null) {
      return "it has changed or could not be copied, so it is not merged now";
    }
    return "its leader proposes " + change;
  }

  /**
   * True if the proposal differs from the shard's previous one. A replica repeats its proposal
   * while the quorum has no majority, and the repetitions are not logged.
   */
  private boolean isNew(int shard, Object proposal) {
    return !proposal.equals(proposed.put(shard, proposal));
  }

  private void proposeToQuorum(int shard, MetadataChange change) {
    tellMembership(started -> started.propose(shard, change));
  }

  @Override
  public void rebuild(int shard, String reason) {
    LOG.warn("Shard {} has to be copied from another node: {}", shard, reason);
    SnapshotFetcher started = fetcher;
    if (started != null) {
      started.fetch(shard);
    }
  }

  // Requests of the repairs

  @Override
  public void copy(ShardMetadata shard, Consumer<RepairHost.Outcome> then) {
    Invariant.checkPresent(fetcher, "another node leads").fetchForRepair(shard, then);
  }

  /**
   * Asks other nodes which operations they have of a shard. A standalone node, which has nobody to
   * ask, answers from its own metadata.
   */
  @Override
  public void askHistory(int shard, Consumer<@Nullable ReplicaHistory> then) {
    SnapshotFetcher started = fetcher;
    if (started != null) {
      started.fetchHistory(shard, then);
    } else { // a standalone node, whose shard was merged
      then.accept(
          ReplicaHistory.of(Invariant.checkPresent(shards, "shards").table().metadata(), shard));
    }
  }

  @Override
  public void proposeForRepair(IsrChange change) {
    proposeToQuorum(change.shard(), change);
  }

  @Override
  public void ifRunning(ProcessId process, Runnable task) {
    PeerNetwork peers = network;
    if (peers != null) {
      peers.ifRunning(process, task);
    }
  }

  // Events of the other nodes

  void onHeartbeat(ProcessId from, HeartbeatMessage heartbeat) {
    callers.add(from.nodeId());
    tellMembership(started -> started.onHeartbeat(from, heartbeat));
  }

  /**
   * Passes on a message of another node. It belongs to a transaction, is a probe that measures the
   * link, or brings newer metadata. Any other message is for a replica.
   */
  void onMessage(ProcessId from, io.cairn.peer.v1.PeerMessage message) {
    if (message.hasCommit()) {
      Commits started = commits;
      if (started != null) {
        started.onMessage(from.nodeId(), message.getCommit());
      }
      return;
    }
    Membership joined = membership;
    if (message.hasProbe()) {
      tellMeter(from, LinkMeter::onHeard);
      if (joined != null && message.getProbe().hasReport()) {
        joined.onLinks(from, LinkCodec.decode(message.getProbe().getReport()));
      }
      return;
    }
    if (message.hasRelayedMetadata()) {
      if (joined != null) {
        joined.onRelayed(from, message.getRelayedMetadata());
      }
      return;
    }
    if (joined != null) {
      joined.onSignOfLife(from);
    }
    Shards opened = shards;
    Shard shard = opened == null ? null : opened.openOrNull(message.getShard());
    if (shard != null) {
      shard.onMessage(from, PeerCodec.decode(message));
    }
  }

  /** A stream from or to this process has ended. */
  @Override
  public void onDisconnected(ProcessId from) {
    callers.remove(from.nodeId());
    // The link's meter learns of the break first, before a leader here blames its follower for it.
    tellMeter(from, LinkMeter::onInterrupted);
    eachShard(shard -> shard.onDisconnected(from));
    Commits atWork = commits;
    if (atWork != null) {
      atWork.onLost(from.nodeId());
    }
    tellMembership(started -> started.onLost(from));
  }

  /** Passes on the address at which a node that has called this one can be reached. */
  void onHello(Hello caller) {
    tellMembership(started -> started.onTold(caller.getNodeId(), caller.getPeerAddress()));
  }

  @Override
  public void onConnected(ProcessId peer, String address, Hello answer) {
    QuorumMember quorum = member;
    if (quorum != null) {
      quorum.onConnected(peer, address, answer);
    }
    eachShard(shard -> shard.onConnected(peer));
  }

  @Override
  public void onUnreachable(int nodeId) {
    tellMembership(started -> started.onUnreachable(nodeId));
  }

  /** Tells the membership that a shard was reopened, after a copy or an attempt at one. */
  void onReopened() {
    tellMembership(Membership::onReopened);
  }

  private void tellMembership(Consumer<Membership> event) {
    Membership started = membership;
    if (started != null) {
      event.accept(started);
    }
  }

  /** Passes an event to the {@link LinkMeter} that measures the link from this node to the peer. */
  private void tellMeter(ProcessId peer, Consumer<LinkMeter> event) {
    PeerNetwork peers = network;
    if (peers != null) {
      peers.tellMeter(peer.nodeId(), event);
    }
  }

  private void eachShard(Consumer<Shard> action) {
    Shards opened = shards;
    if (opened != null) {
      opened.all().forEach(action);
    }
  }
}
