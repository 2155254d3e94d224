package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster logic of one node, without I/O. It exchanges {@link Heartbeats}, monitors the network
 * with {@link LinkMonitor}, and acts in the {@link ControllerRole} while it leads the metadata
 * quorum. The node or the simulator passes it events and ticks, and does its I/O. Not thread-safe.
 */
public final class ClusterMember {

  /**
   * The configuration of a process.
   *
   * @param members the configured members of the metadata quorum; empty for a standalone node
   * @param firstStarts the start keys of the shards that this node proposes for a new cluster
   * @param distant the setting {@code cluster.distant}, which says whether this node stays in sync
   *     when its links are slow
   * @param gathersLeaders true to let placement move all leaders to one node under load; false to
   *     keep the leaders spread while this node is the controller
   */
  public record Setup(
      ProcessId self,
      List<Integer> members,
      List<Key> firstStarts,
      Timeouts timeouts,
      LinkReport.Distant distant,
      boolean gathersLeaders) {}

  private final MetadataGossip gossip;
  private final ClusterHost host;
  private final ControllerRole controller;
  private final Heartbeats heartbeats;
  private final @Nullable LinkMonitor links;
  private final IsrProposals isrProposals;
  private ClusterMetadata metadata = ClusterMetadata.empty();
  private long lastTickNanos;

  /** True once this process has announced that it is stopping. */
  private boolean leaving;

  /**
   * @param gossip this node's newest knowledge of the metadata and of who is the controller
   * @param idleDetector tells whether the node is idle, and may slow its timers
   * @param peers the connections to the other nodes; null if the node measures no links
   */
  public ClusterMember(
      Setup setup,
      MetadataGossip gossip,
      IdleDetector idleDetector,
      ClusterHost host,
      @Nullable LinkHost peers) {
    this.gossip = gossip;
    this.host = host;
    controller =
        new ControllerRole(
            setup.self.nodeId(), setup.members, setup.timeouts, setup.gathersLeaders, gossip, host);
    heartbeats = new Heartbeats(setup, controller, gossip, idleDetector, host);
    links =
        peers == null
            ? null
            : new LinkMonitor(setup, controller.standAside(), gossip, idleDetector, host, peers);
    isrProposals = new IsrProposals((batch, then) -> host.propose(batch, result -> then.run()));
    lastTickNanos = host.nanos();
  }

  public ControllerRole controller() {
    return controller;
  }

  /** Returns the state of the cluster's network links. Any thread may call it. */
  public LinkStatus links() {
    return links == null ? LinkStatus.ALONE : links.status();
  }

  /**
   * Advances the time.
   *
   * @param ticks the time that the node meant to sleep. If the clock shows more, it was paused.
   */
  public void tick(int ticks) {
    long nowNanos = host.nanos();
    int elapsed = (int) Math.max(1, (nowNanos - lastTickNanos) / Timeouts.nanos(1));
    lastTickNanos = nowNanos;
    isrProposals.tick();
    if (links != null) {
      links.tick(ticks, metadata);
    }
    if (heartbeats.tick(ticks)) {
      heartbeats.send(leaving, metadata);
    }
    // The id of the controller, if it has just been silent for too long.
    int lost = controller.lostControllerOrNone(elapsed);
    controller.decide(elapsed);
    if (lost != NodeMetadata.NONE) {
      onUnreachable(lost); // its silence is handled like a refused connection
    }
  }

  public void onMetadata(ClusterMetadata newer) {
    metadata = newer;
    controller.onMetadata(newer);
    controller.decide(0);
  }

  public void onHeartbeat(ProcessId from, Heartbeat heartbeat) {
    heartbeats.onHeartbeat(from, heartbeat);
    if (links != null) {
      links.onHeartbeat(from.nodeId());
    }
  }

  /**
   * Counts a replica's message as a sign that its sender is alive, because on a busy connection
   * heartbeats are delayed or dropped. Call it at most once a tick for each process.
   */
  public void onSignOfLife(ProcessId from) {
    controller.onSignOfLife(from);
  }

  public void onLinks(ProcessId from, LinkReport report) {
    if (links != null) {
      links.onReport(from, report, metadata);
    }
  }

  /** The connection to a process broke. */
  public void onLost(ProcessId process) {
    if (metadata.isRegistered(process)) {
      onUnreachable(process.nodeId());
    }
  }

  /** No connection to a node could be made. */
  public void onUnreachable(int nodeId) {
    NodeMetadata node = metadata.nodes().get(nodeId);
    // A controller that has announced its stop no longer counts as alive, but needs a successor.
    if (node != null && (node.alive() || nodeId == gossip.controllerOrNone())) {
      heartbeats.suspect(node.process());
      heartbeats.send(leaving, metadata);
      controller.maybeCampaign();
    }
  }

  /**
   * Proposes the set of in-sync replicas (ISR) that a leader on this node asks for. The proposal is
   * first amended to keep the followers whose lag may be the fault of the leader's own network
   * links.
   *
   * @param change null withdraws the shard's waiting proposal
   */
  public void proposeIsr(int shard, @Nullable AlterIsr change) {
    isrProposals.propose(
        shard, change == null || links == null ? change : links.keepMajorityOrNull(change));
  }

  /** Announces that this process is stopping, so that the controller moves its leaders at once. */
  public void leave() {
    leaving = true;
    heartbeats.send(true, metadata);
  }
}
