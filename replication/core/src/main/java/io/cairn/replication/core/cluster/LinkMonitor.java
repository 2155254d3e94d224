package io.cairn.replication.core.cluster;

import io.cairn.replication.core.Timeouts;
import io.cairn.replication.core.link.LinkReport;
import io.cairn.replication.core.link.LinkReport.Stalls;
import io.cairn.replication.core.link.LinkView;
import io.cairn.replication.core.link.StallMeter;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.IsrChange.AlterIsr;
import io.cairn.replication.core.metadata.NodeMetadata;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.QuorumView;
import io.cairn.replication.core.metadata.StandAsidePolicy;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the network for {@link ClusterMember}. It probes the links from this node to its peers
 * and their client ports, and exchanges {@link LinkReport}s with the other nodes. It passes all
 * reports to {@link StandAsidePolicy}, which decides which nodes are at fault and must <i>stand
 * aside</i> (give up their leaders), and publishes the result as a {@link LinkStatus}.
 *
 * <p>A <i>probe</i> is a small message that the peer echoes. This node's report travels with some
 * of its probes. A node that has been idle for some seconds <i>rests</i>: it probes less often, to
 * save CPU.
 *
 * <p>Not thread-safe, except for {@link #status}.
 */
final class LinkMonitor {

  /** The rate of sent bytes is a moving average over about this time. */
  private static final long RATE_MILLIS = 2_000;

  private final ClusterMember.Setup setup;
  private final int self;
  private final StandAsidePolicy standAside;
  private final MetadataGossip gossip;
  private final QuorumView quorum;
  private final IdleDetector idleDetector;
  private final ClusterHost host;
  private final LinkHost network;
  private final StallMeter stallMeter = new StallMeter();

  /**
   * By node, the process that the metadata still names although the node has restarted. The restart
   * shows in a report from another process of the same node, which has not registered in the
   * metadata yet.
   */
  private final Map<Integer, ProcessId> superseded = new TreeMap<>();

  private LinkReport lastSentReport =
      new LinkReport(List.of(), true, LinkReport.Distant.UNSET, 0, Stalls.NONE);
  private long sentBytesPerSecond;

  /**
   * How long work has recently waited for the threads of this process. It is reported so that the
   * other nodes do not blame the network for these delays.
   */
  private Stalls stalls = Stalls.NONE;

  /** The time in ticks. The fields that end in "At" or "Until" are in the same unit. */
  private long now;

  /** The monotonic clock at the last tick. */
  private long tickedNanos;

  /** The longest delay of a tick since the last probe. */
  private long lateNanos;

  private long probedAt;
  private long reportedAt;
  private long portsCheckedAt;
  private Map<Integer, NodeMetadata> nodes = Map.of();

  /** Until this tick, the node counts as being in contact with the controller. */
  private long hearsControllerUntil;

  private volatile LinkStatus status = LinkStatus.UNKNOWN;

  LinkMonitor(
      ClusterMember.Setup setup,
      StandAsidePolicy standAside,
      MetadataGossip gossip,
      IdleDetector idleDetector,
      ClusterHost host,
      LinkHost network) {
    this.setup = setup;
    self = setup.self().nodeId();
    this.standAside = standAside;
    this.gossip = gossip;
    quorum = gossip.quorum;
    this.idleDetector = idleDetector;
    this.host = host;
    this.network = network;
  }

  /** Any thread may call it. */
  LinkStatus status() {
    return status;
  }

  void onHeartbeat(int nodeId) {
    if (nodeId == gossip.controllerOrNone()) {
      hearsControllerUntil = now + Timeouts.controllerHeardTicks(standAside.timeoutTicks());
    }
  }

  /**
   * Handles another node's report. Ignores it if it comes from a second process while the node's
   * first one is still alive.
   */
  void onReport(ProcessId from, LinkReport report, ClusterMetadata metadata) {
    NodeMetadata node = metadata.nodes().get(from.nodeId());
    if (node == null || node.process().equals(from)) {
      superseded.remove(from.nodeId());
    } else if (node.alive()) {
      return;
    } else {
      superseded.put(from.nodeId(), node.process());
    }
    standAside.view().onReport(from.nodeId(), report);
  }

  /**
   * Amends a local leader's proposal to shrink its in-sync replicas, so that it keeps the followers
   * whose lag may be the fault of this node's own links. Returns null if nothing remains to be
   * changed.
   */
  @Nullable AlterIsr keepMajorityOrNull(AlterIsr change) {
    measure(); // a leader reacts to a broken connection sooner than the next tick
    return standAside.keepMajorityOrNull(change);
  }

  /**
   * Advances the time. Once per heartbeat period, it probes the peers and judges the links anew. A
   * resting node probes only when it sends its report. Links that have lost packets are probed at
   * every tick, to tell a chance loss from a bad cable sooner.
   *
   * @param ticks the time that has passed, without pauses of this process
   */
  void tick(int ticks, ClusterMetadata metadata) {
    long nowNanos = host.nanos();
    long dueNanos = tickedNanos + Timeouts.nanos(ticks);
    lateNanos = now == 0 ? 0 : Math.max(lateNanos, nowNanos - dueNanos);
    tickedNanos = nowNanos;
    now += ticks;
    int elapsed = (int) (now - probedAt);
    if (elapsed < Timeouts.HEARTBEAT_TICKS) {
      network.probeLossyLinks();
      return;
    }
    probedAt = now;
    measureStalls();
    network.tick(elapsed);
    nodes = metadata.nodes();
    maybeCheckClientPorts();
    // Move the average rate towards the bytes that were really sent. Both terms of the difference
    // are in thousandths of a byte.
    long expected = sentBytesPerSecond * elapsed * Timeouts.TICK_MILLIS;
    sentBytesPerSecond += Math.floorDiv(1_000 * network.takeSentBytes() - expected, RATE_MILLIS);

    LinkReport own = measure();
    boolean hasNews = own.hasNewsSince(lastSentReport);
    if (hasNews) {
      idleDetector.disturb();
    }
    if (hasNews || now - reportedAt >= Timeouts.REPORT_TICKS) {
      reportedAt = now;
      lastSentReport = own;
      network.probe(own, !idleDetector.isResting());
    } else if (!idleDetector.isResting()) {
      network.probe(null, true);
    }

    List<Integer> members = members();
    standAside.tick(elapsed, new StandAsidePolicy.Quorum(gossip.controllerOrNone(), members));
    onHeartbeat(self); // the controller is always in contact with itself
    publish(own, members, metadata);
  }

  private void measureStalls() {
    long waitNanos = Math.max(lateNanos, network.takeLoopWaitNanos());
    stalls = stallMeter.onWait(TimeUnit.NANOSECONDS.toMillis(tickedNanos), waitNanos / 1_000);
    long lateMillis = TimeUnit.NANOSECONDS.toMillis(lateNanos);
    if (lateMillis >= (long) standAside.timeoutTicks() * Timeouts.TICK_MILLIS) {
      host.info("This node was paused for " + lateMillis + " ms");
    }
    lateNanos = 0;
  }

  private void maybeCheckClientPorts() {
    if (now - portsCheckedAt
        < (idleDetector.isResting()
            ? Timeouts.CLIENT_PORT_AT_REST_TICKS
            : Timeouts.CLIENT_PORT_TICKS)) {
      return;
    }
    List<LinkReport.Link> reached =
        lastSentReport.links().stream()
            .filter(link -> link.state() != LinkReport.State.UNREACHABLE)
            .toList();
    long roundTripMillis =
        reached.stream().mapToLong(link -> link.roundTripMicros() / 1_000).max().orElse(0);
    if (network.maybeCheckClientPorts(
        reached.stream().map(this::clientAddress).toList(),
        Timeouts.CLIENT_PORT_WAIT_MILLIS + 2 * roundTripMillis)) {
      portsCheckedAt = now;
    }
  }

  /**
   * Returns the peer's address for clients, or an empty string if it is unknown. That includes a
   * peer that has restarted, while the metadata still names its previous process.
   */
  private String clientAddress(LinkReport.Link link) {
    NodeMetadata node = nodes.get(link.peer());
    return node == null || network.isReplaced(node.process()) ? "" : node.clientAddress();
  }

  /** Builds this node's current report, and passes it to the policy's view of the links. */
  private LinkReport measure() {
    LinkView view = standAside.view();
    // A silent metadata (Raft) port counts against a link only if both ends have been voting
    // members of the quorum for long enough to have connected.
    Set<Integer> unreached = view.isVoter(self) ? quorum.unreachedMembers() : Set.of();
    List<LinkReport.Link> links =
        network
            .measurements(
                standAside.timeoutTicks(), peer -> !unreached.contains(peer) || !view.isVoter(peer))
            .stream()
            .map(link ->
                network.isClientPortClosed(clientAddress(link))
                    ? link.withClosedClientPort()
                    : link)
            .toList();
    LinkReport own =
        new LinkReport(links, quorum.isVoting(), setup.distant(), sentBytesPerSecond, stalls);
    view.onReport(self, own);
    return own;
  }

  /** Returns the members of the metadata quorum, or the configured ones while those are unknown. */
  private List<Integer> members() {
    List<Integer> agreed = quorum.memberIds();
    return agreed.isEmpty() ? setup.members() : agreed;
  }

  /** Updates {@link #status}, and logs the nodes that begin or cease to stand aside. */
  private void publish(LinkReport own, List<Integer> members, ClusterMetadata metadata) {
    LinkView view = standAside.view();
    Map<Integer, StandAsidePolicy.Reason> aside = new TreeMap<>();
    for (NodeMetadata node : metadata.nodes().values()) {
      int nodeId = node.nodeId();
      StandAsidePolicy.Reason reason = standAside.reasonOrNull(nodeId);
      StandAsidePolicy.Reason before = status.aside().get(nodeId);
      if (reason != null && runs(node)) {
        aside.put(nodeId, reason);
        if (reason != before) {
          host.warn(
              "Node "
                  + nodeId
                  + " stands aside, because "
                  + describe(reason, view.reports().get(nodeId)));
        }
      } else if (reason == null && before != null) {
        host.info("Node " + nodeId + " may take part again");
      }
    }
    long reached =
        own.links().stream()
            .filter(link -> link.state() != LinkReport.State.UNREACHABLE)
            .filter(link -> members.contains(link.peer()))
            .count();
    boolean reachesMajority = 2 * (reached + (members.contains(self) ? 1 : 0)) > members.size();
    status =
        new LinkStatus(
            view.reports(),
            aside,
            closedToClients(),
            now < hearsControllerUntil,
            reachesMajority,
            tickedNanos);
  }

  /** Returns the nodes whose client port no other node reaches, and logs the new ones. */
  private Set<Integer> closedToClients() {
    Set<Integer> closed = new TreeSet<>(nodes.keySet());
    closed.removeIf(nodeId -> !standAside.isClosedToClients(nodeId));
    for (int nodeId : closed) {
      if (!status.closed().contains(nodeId)) {
        host.info("Node " + nodeId + " leads no shards until other nodes reach its client port");
      }
    }
    return closed;
  }

  /**
   * True if the process that the metadata names for this node still runs, so that operators should
   * hear why it stands aside. The link reports alone do not tell: a process that has ended looks
   * like a partitioned one, and after a restart the new process may report before it has
   * registered.
   */
  private boolean runs(NodeMetadata node) {
    return node.nodeId() == self
        ? node.process().equals(setup.self())
        : standAside.isKnownToRun(node.nodeId())
            && !network.isReplaced(node.process())
            && !node.process().equals(superseded.get(node.nodeId()));
  }

  private static String describeLinks(LinkReport report) {
    return report.links().stream()
        .map(link ->
            "node "
                + link.peer()
                + ": "
                + link.roundTripMicros() / 1_000
                + " ms, "
                + link.losses()
                + " lost")
        .collect(Collectors.joining("; ", " (", ")"));
  }

  private static String describe(StandAsidePolicy.Reason reason, @Nullable LinkReport report) {
    return switch (reason) {
      case BROKEN_LINK -> "one of its links is broken, or was a moment ago";
      case SLOW_LINK ->
          "one of its links is slow or loses packets"
              + (report == null ? "" : describeLinks(report));
      case SICK_DISK -> "its disk is sick";
    };
  }
}
